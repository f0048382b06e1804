// SPDX-License-Identifier: Apache-2.0

// This file finds the states of an earlier submit that a topology would leave behind.

package replication

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
)

// maxUnused bounds the warnings, which become part of the topology's conf.
const maxUnused = 20

// boltsWithFields returns the bolts that have field state. With auto, only their workers can know whether they still use it.
func boltsWithFields(states []string) (bolts []any) {
	for _, state := range slices.Compact(slices.Sorted(slices.Values(states))) {
		if bolt, ok := strings.CutSuffix(state, fieldstate.Suffix); ok {
			bolts = append(bolts, bolt)
		}
	}
	return bolts
}

// unusedStates returns a warning for each of a topology's states that no task would open. tasks has the number of tasks of each component.
func unusedStates(conf config.Conf, topo *storm.StormTopology, tasks map[string]int32, states []string, retain time.Duration) (warnings []any) {
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	fate := "It stays stored"
	if retain > 0 {
		fate = fmt.Sprintf("It is deleted %.0f s after its last use (%s)", retain.Seconds(), config.GustStateRetainSecs)
	}
	for _, state := range slices.Compact(slices.Sorted(slices.Values(states))) {
		component := stateapi.ComponentOf(state, func(component string) bool { return tasks[component] > 0 })
		var why string
		switch {
		case strings.HasPrefix(state, "$") || len(warnings) == maxUnused:
			continue
		case tasks[component] == 0:
			why = fmt.Sprintf("the topology has no component %q any more, and a renamed one starts with empty state", component)
		case state == component+fieldstate.Suffix && !fields.Covers(component):
			why = fmt.Sprintf("%s does not name the bolt %q, which starts from zero", config.GustStateFields, component)
		case strings.HasPrefix(state, component+fieldstate.TridentInfix) && !conf.Bool(config.GustStateTrident, false):
			why = config.GustStateTrident + " is not set, so Trident starts with empty state"
		case strings.HasPrefix(state, component+fieldstate.TridentInfix) && !hasTridentState(topo, component, state):
			why = fmt.Sprintf("the bolt %q no longer has it, and a state that Trident has given another number starts empty", component)
		default:
			continue
		}
		warnings = append(warnings, fmt.Sprintf("the state %q is left behind: %s. %s. To go on with it, kill the topology and submit it as before", state, why, fate))
	}
	return warnings
}

// hasTridentState reports whether a serialized bolt has a MemoryMapState and the id of a state. Java writes a string after its length.
func hasTridentState(topo *storm.StormTopology, component, state string) bool {
	bolt := topo.Bolts[component]
	if bolt == nil {
		return false
	}
	id, _, _ := strings.Cut(strings.TrimPrefix(state, component+fieldstate.TridentInfix), "-")
	serialized := bolt.BoltObject.SerializedJava
	return bytes.Contains(serialized, []byte("MemoryMapState$Factory")) && bytes.Contains(serialized, append([]byte{0, byte(len(id))}, id...))
}
