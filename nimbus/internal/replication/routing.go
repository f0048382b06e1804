// SPDX-License-Identifier: Apache-2.0

// Remembering how the input of a state's bolt was grouped, and refusing a submit that would send its keys to other tasks.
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
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// routingOf returns the SetRecord.Routing of a state. It stays as it is unless a task of a running topology uses the state.
func (s *recordSet) routingOf(w replica.SetRecord) string {
	if s.sides == nil || w.Left != "" || w.Def.Encoder == stateapi.DataflowEncoder {
		return w.Routing
	}
	t := s.sides.find(w.Def.Topology)
	if t == nil || t.Held || t.Code == nil || t.Code.Submitter() != w.Def.Owner {
		return w.Routing
	}
	bolt := t.ComponentOfState(w.Def.Component)
	running := t.Code.Routings[bolt].Text
	if running == "" || running == w.Routing || len(bolt) < len(w.Bolt) || whyUnused(t.Code.Conf, t.Code.User, bolt, true, w.Def.Component) != "" {
		return w.Routing
	}
	return running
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

// checkRoutings compares a topology with the states that it continues. An update has checks of its own, because it can move their entries.
func checkRoutings(c *model.Code, known *snapshot, dropped []string, replaces bool) error {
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
		case taskCountOf(c, bolt) < 2, whyUnused(c.Conf, c.User, bolt, true, state.Component) != "":
		case unchecked:
			warnings = append(warnings, fmt.Sprintf("bolt %s continues keyed state whose grouping is not recorded; "+
				"its keys find their state only if its input is grouped as before", bolt))
		case change == nil, stored.stale && !c.Conf.Bool(config.GustStateTakeStale, false):
		case slices.Contains(c.Conf.Strings(config.GustStateRegrouped), bolt):
			warnings = append(warnings, fmt.Sprintf("bolt %s: %v, and its keyed state stays on its tasks, because %s names it", bolt, change, config.GustStateRegrouped))
		case !replaces:
			return routingChanged(c, bolt, change)
		}
	}
	for _, bolt := range slices.Sorted(maps.Keys(c.Routings)) {
		_, hasState := known.tasks[stateapi.Name{Topology: name, Owner: c.Submitter(), Component: bolt}]
		declaresState := boltContains(c, bolt, "org.apache.storm.topology.StatefulBoltExecutor") && !boltContains(c, bolt, "WindowedBoltExecutor")
		stateful := hasState || declaresState
		if stateful && c.Routings[bolt].Inputs.OnlyShuffled() && taskCountOf(c, bolt) > 1 {
			warnings = append(warnings, routing.ShuffledWarning(bolt))
		}
	}
	for _, warning := range slices.Compact(warnings[:min(len(warnings), maxUnused)]) {
		earlier, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(earlier, warning)
	}
	return nil
}

func boltContains(c *model.Code, bolt, class string) bool {
	object := c.User.Bolts[bolt].BoltObject
	return object != nil && bytes.Contains(object.SerializedJava, []byte(class))
}

func taskCountOf(c *model.Code, bolt string) (tasks int) {
	for _, component := range c.Tasks {
		if component == bolt {
			tasks++
		}
	}
	return tasks
}

func routingChanged(c *model.Code, bolt string, change *routing.Change) error {
	name := termtext.ShellWord(c.Conf.String(config.TopologyName, ""))
	word := termtext.ShellWord(bolt)
	keep := "to keep the state, submit it with the former grouping"
	if change.Movable {
		keep = fmt.Sprintf("to move the entries, first run: gust state rescale %s %s=%d --fields %s",
			name, word, taskCountOf(c, bolt), termtext.ShellWord(strings.Join(change.Next.Fields, ",")))
	}
	return apierr.Invalid("Component %s has keyed state, and %v, so its keys would go to tasks that do not have their state; "+
		"%s; to leave the entries on their tasks, add -c %s=%s", bolt, change, keep, config.GustStateRegrouped, word)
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
