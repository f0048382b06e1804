// SPDX-License-Identifier: Apache-2.0

package container

// This file reads the version of a Storm home.

import (
	"fmt"
	"path/filepath"
	"strings"

	"github.com/gust-stream/gust/config"
)

// HomeVersion reads the version of the Storm home from the name of its storm-client jar.
func HomeVersion(home string) (string, error) {
	jars, err := glob(config.WorkerLibs(home), "storm-client-*.jar")
	if err != nil || len(jars) != 1 {
		return "", fmt.Errorf("storm home %s: lib-worker and lib-common hold %d storm-client jars, not one", home, len(jars))
	}
	name := strings.TrimSuffix(filepath.Base(jars[0]), ".jar")
	return strings.TrimPrefix(name, "storm-client-"), nil
}

// glob returns the files that match a pattern in each of the directories.
func glob(dirs []string, pattern string) ([]string, error) {
	var all []string
	for _, dir := range dirs {
		files, err := filepath.Glob(filepath.Join(dir, pattern))
		if err != nil {
			return nil, err
		}
		all = append(all, files...)
	}
	return all, nil
}
