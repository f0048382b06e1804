// SPDX-License-Identifier: Apache-2.0

// This file prints conf values as Storm's commands do, and reads the values that they take and the conf of a running topology.

package stormcli

import (
	"context"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/thrift/storm"
)

// ConfValue formats a value as "storm localconfvalue" does. The elements of a list are separated by spaces, so that a shell can
// iterate over them. Everything else is in Java's notation.
func ConfValue(value any) string {
	list, ok := value.([]any)
	if !ok {
		return config.JavaText(value)
	}
	texts := make([]string, len(list))
	for i, element := range list {
		texts[i] = config.JavaText(element)
	}
	return strings.Join(texts, " ")
}

// TopologyConf asks Nimbus for the conf of the topology with an id.
func TopologyConf(ctx context.Context, nimbus storm.Nimbus, id string) (config.Conf, error) {
	text, err := nimbus.GetTopologyConf(ctx, id)
	if err != nil {
		return nil, err
	}
	return config.ParseJSON([]byte(text))
}

// RebalanceConf returns the changes to a topology's conf that "storm rebalance" asks for: the JSON objects of -t, and over them the
// values of -c. Storm sends every value of -c. Those that tell the command where the cluster is, which may include passwords, are
// left out here.
func RebalanceConf(objects []string, overrides config.Conf) (config.Conf, error) {
	changes := config.Conf{}
	for _, object := range objects {
		conf, err := config.ParseJSON([]byte(object))
		if err != nil {
			return nil, fmt.Errorf("--topology-conf takes a JSON object: %w", err)
		}
		maps.Copy(changes, conf)
	}
	for key, value := range overrides {
		if prefix, _, _ := strings.Cut(key, "."); !slices.Contains([]string{"nimbus", "supervisor", "storm"}, prefix) {
			changes[key] = value
		}
	}
	return changes, nil
}

// Credentials reads the text of a credentials file: Java properties as in Storm, or a JSON object.
func Credentials(text string) (map[string]string, error) {
	if !strings.HasPrefix(strings.TrimSpace(text), "{") {
		return javacompat.Properties(text)
	}
	credentials := map[string]string{}
	if err := json.Unmarshal([]byte(text), &credentials); err != nil {
		return nil, fmt.Errorf("want a JSON object of strings: %w", err)
	}
	return credentials, nil
}
