// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file works out which parts of the supervisor's conf its workers get.

import (
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// authYAML is the file in the conf directory that only daemons read.
const authYAML = "storm-cluster-auth.yaml"

// namedConfFile returns the absolute path of the file that --config or $STORM_CONF_FILE put in the place of storm.yaml, or "".
func namedConfFile(src config.Sources) (string, error) {
	if len(src.Files) == 0 {
		return "", nil
	}
	first := src.Files[0]
	if src.ConfDir != "" && (first == filepath.Join(src.ConfDir, "storm.yaml") || first == filepath.Join(src.ConfDir, authYAML)) {
		return "", nil
	}
	return absoluteOrEmpty(first)
}

func absoluteOrEmpty(path string) (string, error) {
	if path == "" {
		return "", nil
	}
	absolute, err := filepath.Abs(path)
	if err != nil {
		return "", fmt.Errorf("resolve %s for workers: %w", path, err)
	}
	return absolute, nil
}

// privateKeys returns the keys of the supervisor's conf that a Java worker does not read, in order.
func privateKeys(src config.Sources) []string {
	var keys []string
	own := workerStores(src)
	for key, from := range src.Of {
		if from == "override" && config.IsSecret(key) || filepath.Base(from) == authYAML && !own.Has(key) {
			keys = append(keys, key)
		}
	}
	slices.Sort(keys)
	return keys
}

// workerStores returns the settings for TLS to Nimbus that storm.yaml has for workers, where storm-cluster-auth.yaml has others for the
// daemons. A Java worker reads only the first file, and a Go worker must use the same stores.
func workerStores(src config.Sources) config.Conf {
	stores := maps.Clone(src.Shadowed)
	maps.DeleteFunc(stores, func(key string, _ any) bool { return !strings.HasPrefix(key, "nimbus.thrift.tls.client.") })
	return stores
}
