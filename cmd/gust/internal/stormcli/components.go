// SPDX-License-Identifier: Apache-2.0

// This file words the warnings about the confs of components, for "gust submit" and "storm jar" alike.

package stormcli

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

// ComponentWarnings returns those of [topology.ComponentWarnings], and names the keys that count only in whole, the topology's conf.
func ComponentWarnings(whole config.Conf, t *storm.StormTopology) []string {
	objects := map[string]*storm.ComponentObject{}
	for id, spout := range t.Spouts {
		objects[id] = spout.SpoutObject
	}
	for id, bolt := range t.Bolts {
		objects[id] = bolt.BoltObject
	}
	warnings := topology.ComponentWarnings(t)
	for _, id := range slices.Sorted(maps.Keys(objects)) {
		child, _ := engine.ReadChild(objects[id]) // Only the keys of child processes depend on it.
		own := topology.ComponentConf(t, id)
		_, ignored := child.Conf(whole, own)
		for _, key := range append(ignored, ignoredStateKeys(whole, own)...) {
			warnings = append(warnings, fmt.Sprintf("component %s: %s has no effect there; set it for the whole topology", id, key))
		}
	}
	return warnings
}

// ignoredStateKeys returns the settings of keyed state that Nimbus reads only from whole, and to which own gives another value.
func ignoredStateKeys(whole, own config.Conf) []string {
	keys := []string{config.GustStateCopies, config.GustStateErasure, config.GustStateStandby, config.GustStateRegrouped}
	return slices.DeleteFunc(keys, func(key string) bool { return !own.Has(key) || reflect.DeepEqual(own[key], whole[key]) })
}
