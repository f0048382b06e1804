// SPDX-License-Identifier: Apache-2.0

// Remembering how the input of a state's bolt was grouped.
//
// A record follows the version that runs. An update converts the states while its version is held, and the load gives them their routing.

package replication

import (
	"bytes"
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// userOf returns the running topology and the bolt that use a state of a bolt, or nil.
func (s *recordSet) userOf(w replica.SetRecord) (*model.Topology, string) {
	if s.sides == nil || w.Left != "" || w.Def.Encoder == stateapi.DataflowEncoder {
		return nil, ""
	}
	t := s.sides.find(w.Def.Topology)
	if t == nil || t.Held || t.Code == nil || t.Code.Submitter() != w.Def.Owner {
		return nil, ""
	}
	bolt := t.ComponentOfState(w.Def.Component)
	if t.Code.Routings[bolt].Text == "" || len(bolt) < len(w.Bolt) || continuity.WhyUnused(t.Code.Conf, t.Code.User, bolt, true, w.Def.Component) != "" {
		return nil, ""
	}
	return t, bolt
}

// routingOf returns the SetRecord.Routing of a state. It stays as it is unless a task of a running topology uses the state.
func (s *recordSet) routingOf(w replica.SetRecord) string {
	if t, bolt := s.userOf(w); t != nil {
		return t.Code.Routings[bolt].Text
	}
	return w.Routing
}

type stateRouting struct {
	text string
	// stale says that all its tasks have gone to other sites, from which they would bring newer states.
	stale bool
}

// routings returns the known routings of the states that have several tasks, indexed by withoutTask. That of a stale state is the last choice.
func (s *recordSet) routings() map[stateapi.Name]stateRouting {
	all := map[stateapi.Name]stateRouting{}
	for name, k := range s.records {
		if k.Routing == "" || k.Def.Tasks <= 1 {
			continue
		}
		if known, found := all[withoutTask(name)]; !found || known.stale {
			all[withoutTask(name)] = stateRouting{k.Routing, k.Left != ""}
		}
	}
	return all
}

// noteRoutings warns of the groupings that cannot be checked, that the user has let change, or that do not suit keyed state.
func noteRoutings(c *model.Code, known *snapshot, dropped []string, replaces bool) {
	name := c.Conf.String(config.TopologyName, "")
	var warnings []string
	states := slices.SortedFunc(maps.Keys(known.tasks), func(a, b stateapi.Name) int { return cmp.Compare(a.Component, b.Component) })
	for _, state := range states {
		bolt := componentWithBolt(state.Component, known.bolts[state], func(id string) bool { return c.User.Bolts[id] != nil })
		if state.Topology != name || state.Owner != c.Submitter() || slices.Contains(dropped, bolt) {
			continue
		}
		stored, recorded := known.routings[state]
		inputs := c.Routings[bolt].Inputs
		change := routing.Compare(routing.Parse(stored.text), inputs)
		unchecked := !recorded && !replaces && inputs.Keyed() && slices.Max(known.tasks[state]) > 1
		switch {
		case c.TaskCount(bolt) < 2, continuity.WhyUnused(c.Conf, c.User, bolt, true, state.Component) != "":
		case unchecked:
			warnings = append(warnings, fmt.Sprintf("bolt %s continues keyed state whose grouping is not recorded; "+
				"its keys find their state only if its input is grouped as before", bolt))
		case change == nil, stored.stale && !c.Conf.Bool(config.GustStateTakeStale, false):
		case slices.Contains(c.Conf.Strings(config.GustStateRegrouped), bolt):
			warnings = append(warnings, fmt.Sprintf("bolt %s: %v, and its keyed state stays on its tasks, because %s names it", bolt, change, config.GustStateRegrouped))
		}
	}
	for _, bolt := range slices.Sorted(maps.Keys(c.Routings)) {
		_, hasState := known.tasks[stateapi.Name{Topology: name, Owner: c.Submitter(), Component: bolt}]
		declaresState := boltContains(c, bolt, "org.apache.storm.topology.StatefulBoltExecutor") && !boltContains(c, bolt, "WindowedBoltExecutor")
		stateful := hasState || declaresState
		if stateful && c.Routings[bolt].Inputs.OnlyShuffled() && c.TaskCount(bolt) > 1 {
			warnings = append(warnings, routing.ShuffledWarning(bolt))
		}
	}
	for _, warning := range slices.Compact(warnings[:min(len(warnings), maxUnused)]) {
		earlier, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(earlier, warning)
	}
}

func boltContains(c *model.Code, bolt, class string) bool {
	object := c.User.Bolts[bolt].BoltObject
	return object != nil && bytes.Contains(object.SerializedJava, []byte(class))
}

// reportShuffled warns when a bolt opens its first state, because a submit does not show which bolts in Go or Python have one.
func (rc *Controller) reportShuffled(steps []statestore.Update) {
	for _, step := range steps {
		def := step.New.Def
		first := def.Task == 1 && step.Old.Routing == "" && step.New.Routing != ""
		if !first || !routing.Parse(step.New.Routing).OnlyShuffled() {
			continue
		}
		t := rc.Model.ByName(def.Topology)
		if t == nil || t.TaskCount(def.Component) == 0 || strings.HasPrefix(def.Component, "$") { // An additional state is not the user's choice.
			continue
		}
		if warning := routing.ShuffledWarning(def.Component); !slices.Contains(t.Code.Conf.Strings(config.GustStateWarnings), warning) {
			rc.addEvent(cluster.ConfWarning, def.Topology, warning)
		}
	}
}
