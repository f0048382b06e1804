// SPDX-License-Identifier: Apache-2.0

// This file checks and combines the values of gust.kafka.spouts.

package kafkaspout

import (
	"bytes"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// all is the key of the properties for every Kafka spout.
const all = "*"

// In returns the sorted ids of the spouts whose serialized form has the configuration of Storm's Kafka spout. That includes its subclasses,
// and spouts that hold one in a field.
func In(user *storm.StormTopology) (ids []string) {
	for id, spout := range user.Spouts {
		if spout != nil && spout.SpoutObject != nil && bytes.Contains(spout.SpoutObject.SerializedJava, []byte("org.apache.storm.kafka.spout.KafkaSpoutConfig")) {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Check refuses settings that would not take effect in a topology with the given Kafka spouts. Its errors show no value.
func Check(settings config.Conf, spouts []string) error {
	for _, id := range settings.Keys() {
		switch {
		case len(spouts) == 0:
			return fmt.Errorf("the topology has no spout with a serialized KafkaSpoutConfig; remove %s, and let the spout read its settings from the conf",
				config.GustKafkaSpouts)
		case id != all && !slices.Contains(spouts, id):
			return fmt.Errorf("%s names %q, but takes %q or one of the Kafka spouts %q, each with a map of properties", config.GustKafkaSpouts, id, all, spouts)
		}
		if err := checkProperties(settings[id]); err != nil {
			return fmt.Errorf("%s, %s: %w", config.GustKafkaSpouts, id, err)
		}
	}
	return nil
}

func checkProperties(value any) error {
	properties, isMap := value.(map[string]any)
	if !isMap {
		return fmt.Errorf("it takes a map of properties, such as {%q: %q}", "bootstrap.servers", "kafka:9092")
	}
	for _, name := range slices.Sorted(maps.Keys(properties)) {
		_, nested := properties[name].(map[string]any)
		switch {
		case name == "enable.auto.commit":
			return fmt.Errorf("the spout commits its offsets itself, and Storm does not allow %s; remove it", name)
		case nested || properties[name] == nil:
			return fmt.Errorf("%s needs a text, a number, a boolean or a list", name)
		}
	}
	return nil
}

// Merge combines settings property by property. Later ones win, also those for all spouts over earlier ones for a single spout. The
// arguments stay unchanged.
func Merge(levels ...config.Conf) map[string]any {
	merged := config.Conf{}
	for _, settings := range levels {
		for id := range merged {
			merged[id] = map[string]any(config.Merge(merged.Map(id), settings.Map(all)))
		}
		for id := range settings {
			merged[id] = map[string]any(config.Merge(merged.Map(id), settings.Map(id)))
		}
	}
	return merged
}

// Only returns the settings that apply to any of the given spouts.
func Only(settings config.Conf, spouts []string) config.Conf {
	kept := config.Conf{}
	for id, properties := range settings {
		general := id == all && len(spouts) > 0
		if general || slices.Contains(spouts, id) {
			kept[id] = properties
		}
	}
	return kept
}
