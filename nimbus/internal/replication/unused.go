// SPDX-License-Identifier: Apache-2.0

// This file finds the states of an earlier submit that a topology would leave behind.

package replication

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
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

// noteRenamedFields adds to the bolts that have field state those that an update renames, under their new names. A worker looks for fields
// that auto no longer selects only if its bolt is listed. recorded has the states of all topologies.
func noteRenamedFields(c *model.Code, renamed map[string]string, recorded map[stateapi.Name][]int32) {
	for _, old := range slices.Sorted(maps.Keys(renamed)) {
		state := stateapi.Name{Topology: c.Conf.String(config.TopologyName, ""), Owner: c.Submitter(), Component: old + fieldstate.Suffix}
		if len(recorded[state]) > 0 {
			stored, _ := c.Conf[config.GustStateFieldsStored].([]any)
			c.Conf[config.GustStateFieldsStored] = append(stored, renamed[old])
		}
	}
}

// unusedStates returns a warning for each of a topology's states that no task would open. tasks has the number of tasks of each component,
// and bolts the recorded bolt of some states.
func unusedStates(
	conf config.Conf, topo *storm.StormTopology, tasks map[string]int32, states []string, bolts map[string]string, retain time.Duration,
) (warnings []any) {
	fate := "It stays stored"
	if retain > 0 {
		fate = fmt.Sprintf("It is deleted %s after its last use (%s)", inWords(retain), config.GustStateRetainSecs)
	}
	for _, state := range slices.Compact(slices.Sorted(slices.Values(states))) {
		component := componentWithBolt(state, bolts[state], func(component string) bool { return tasks[component] > 0 })
		if why := continuity.WhyUnused(conf, topo, component, tasks[component] > 0, state); why != "" && len(warnings) < maxUnused {
			warnings = append(warnings, fmt.Sprintf("the state %q is left behind: %s. %s. To go on with it, kill the topology and submit it as before, or roll an update back. "+
				"It then has a gap, because it lacks this version's input", state, why, fate))
		}
	}
	return warnings
}

// continuedStates returns one warning if the tasks will restore fields or Trident state of an earlier submit.
func continuedStates(conf config.Conf, topo *storm.StormTopology, tasks map[string]int32, known []statestore.StateComponent, owner string) []any {
	name := conf.String(config.TopologyName, "")
	var continued []string
	for _, line := range known {
		bolt := stateapi.ComponentOf(line.Component, func(id string) bool { return tasks[id] > 0 })
		implicit := line.Component == bolt+fieldstate.Suffix || strings.HasPrefix(line.Component, bolt+fieldstate.TridentInfix)
		if line.Topology == name && line.Owner == owner && implicit && line.Tasks == tasks[bolt] && continuity.WhyUnused(conf, topo, bolt, true, line.Component) == "" {
			continued = append(continued, line.Component)
		}
	}
	if continued == nil {
		return nil
	}
	continued = slices.Compact(slices.Sorted(slices.Values(continued)))
	return []any{fmt.Sprintf("it continues the state %.200q of an earlier submit. To start empty, kill it, run gust state rm %s --all-machines, "+
		"and submit it again", continued[:min(len(continued), maxUnused)], termtext.ShellWord(name))}
}

// hasTask reports whether t, which may be nil, has a task for a state, even one without a slot. It also does if that cannot be told, because
// the topology's blobs are unreadable or an update holds it.
func hasTask(t *model.Topology, d *stateapi.Definition) bool {
	if t == nil || t.StateOwner() != d.Owner {
		return false
	}
	if !t.Readable() || t.Held {
		return true
	}
	_, here := t.ExecutorOfState(d.Name)
	if !here {
		return false
	}
	return t.IsDataflow() || continuity.WhyUnused(t.Code.Conf, t.Code.System, t.ComponentOfState(d.Component), true, d.Component) == ""
}

// IsUnused reports whether t has the bolt of a state, but does not open that state.
func IsUnused(t *model.Topology, state string) bool {
	bolt := t.ComponentOfState(state)
	return t.TaskCount(bolt) > 0 && continuity.WhyUnused(t.Code.Conf, t.Code.System, bolt, true, state) != ""
}

// excuseUnused returns the states without the missing replicas of those that the topology has left behind, which are not its problem.
func excuseUnused(conf config.Conf, topo *storm.StormTopology, states []problems.State) []problems.State {
	if topo == nil || conf.String(config.GustTopologyWorkerEngine, "") == topology.DataflowEngine {
		return states
	}
	exists := func(id string) bool { return topo.Bolts[id] != nil || topo.Spouts[id] != nil }
	states = slices.Clone(states)
	for i := range states {
		s := &states[i]
		component := stateapi.ComponentOf(s.Component, exists)
		if s.Bare+s.Short > 0 && continuity.WhyUnused(conf, topo, component, exists(component), s.Component) != "" {
			s.Bare, s.Short = 0, 0
		}
	}
	return states
}

// inWords writes a duration in the largest unit that divides it.
func inWords(d time.Duration) string {
	const day = 24 * time.Hour
	switch {
	case d%day == 0:
		return termtext.Plural(int(d/day), "day")
	case d%time.Hour == 0:
		return termtext.Plural(int(d/time.Hour), "hour")
	case d%time.Minute == 0:
		return termtext.Plural(int(d/time.Minute), "minute")
	}
	return d.String()
}

// otherProviders returns a warning for each stateful Java bolt that has a state here, but would get one of Storm's instead.
func otherProviders(c *model.Code, states []string) (warnings []any) {
	for _, state := range slices.Compact(slices.Sorted(slices.Values(states))) {
		if continuity.HasStormsProvider(c, state) && len(warnings) < maxUnused {
			warnings = append(warnings, fmt.Sprintf("the state %q is left behind, because %s is not gust's. "+
				"If a later version uses it again, it has a gap", state, config.TopologyStateProvider))
		}
	}
	return warnings
}
