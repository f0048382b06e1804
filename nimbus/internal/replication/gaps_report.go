// SPDX-License-Identifier: Apache-2.0

// Telling operators of gaps, in problems, events and warnings.

package replication

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// gapped sums up gaps by withoutTask.
type gapped map[stateapi.Name]*componentGaps

type componentGaps struct {
	tasks int
	gaps  []replica.InputGap
}

func (all gapped) add(name stateapi.Name, gaps []replica.InputGap) {
	if len(gaps) == 0 {
		return
	}
	key := withoutTask(name)
	if all[key] == nil {
		all[key] = &componentGaps{}
	}
	all[key].tasks++
	all[key].gaps = replica.JoinGaps(all[key].gaps, gaps)
}

func (all gapped) names() []stateapi.Name {
	return slices.SortedFunc(maps.Keys(all), func(a, b stateapi.Name) int { return cmp.Compare(a.Key(), b.Key()) })
}

// gaps returns, by withoutTask, the components whose states have closed gaps. A state that was left behind has only an open gap, and is
// no problem.
func (s *recordSet) gaps() map[stateapi.Name]problems.State {
	all := gapped{}
	for name, k := range s.records {
		if k.Exists() {
			all.add(name, k.ClosedGaps())
		}
	}
	states := map[stateapi.Name]problems.State{}
	for name, c := range all {
		state := problems.State{Component: name.Component, Gapped: c.tasks}
		for _, g := range c.gaps {
			state.Gaps = append(state.Gaps, g.String())
			state.GapsSince = max(state.GapsSince, g.Until)
		}
		states[name] = state
	}
	return states
}

// reportGaps makes events for the gaps that the stored steps have closed or that an operator has accepted, and for the states that an
// update has added.
func (rc *Controller) reportGaps(steps []statestore.Update) {
	closed := gapped{}
	accepted := gapped{}
	for _, step := range steps {
		if !step.New.Exists() {
			continue
		}
		var before []replica.InputGap
		if step.Old.Exists() {
			before = step.Old.ClosedGaps()
		}
		closed.add(step.New.Def.Name, gapsNotIn(step.New.ClosedGaps(), before))
		if slices.ContainsFunc(step.Answers, func(r statestore.Report) bool { return r.Accepts != 0 }) {
			accepted.add(step.New.Def.Name, gapsNotIn(before, step.New.Gaps))
		}
		rc.reportNewState(step)
	}
	rc.addGapEvents(cluster.StateGap, closed, "the keyed state of %s of %q in topology %s may lack %s")
	rc.addGapEvents(cluster.StateGapAccepted, accepted, "an operator has accepted that the keyed state of %s of %q in topology %s may lack %s")
}

func gapsNotIn(gaps, others []replica.InputGap) []replica.InputGap {
	return slices.DeleteFunc(slices.Clone(gaps), func(g replica.InputGap) bool { return slices.Contains(others, g) })
}

func (rc *Controller) addGapEvents(kind cluster.EventKind, all gapped, format string) {
	for _, name := range all.names() {
		for _, g := range all[name].gaps {
			rc.addEvent(kind, name.Topology, fmt.Sprintf(format, countTasks(all[name].tasks), name.Component, name.Topology, g))
		}
	}
}

// reportNewState makes an event when a component of an updated topology opens its first state. An update cannot warn of that for a bolt in
// Go or Python, or for a bolt whose fields are chosen automatically.
func (rc *Controller) reportNewState(step statestore.Update) {
	def := step.New.Def
	isNew := !step.Old.Exists() && len(step.Old.Discarded) == 0 && step.New.Config.Epoch == step.New.Config.Begun
	if !isNew || def.Task != 0 || !step.New.CanHaveGaps() {
		return
	}
	if t := rc.Model.ByName(def.Topology); t != nil && step.New.Fetch == "" && rc.isUpdate(t) {
		rc.addEvent(cluster.StateBegun, def.Topology, fmt.Sprintf(
			"the keyed state %q of topology %s is new, and lacks the input that earlier versions have consumed", def.Component, def.Topology,
		))
	}
}

// noteNewBolts warns of the Java bolts that an update gives their first state. notePositions warns of those that a Kafka spout feeds.
func noteNewBolts(c *model.Code, s succession) {
	if s.running == nil {
		return
	}
	feeds := kafkaspout.Feeds(c.Conf, c.User)
	added := slices.DeleteFunc(kafkaspout.StatefulBolts(c.Conf, c.User), func(bolt string) bool {
		isFed := slices.ContainsFunc(feeds, func(f kafkaspout.Feed) bool { return slices.Contains(f.Bolts, bolt) && s.feedsStoredState(f) })
		hadState := slices.Contains(kafkaspout.StatefulBolts(s.running.Conf, s.running.User), bolt)
		return isFed || hadState || kafkaspout.Rereads(c.Conf, c.User, bolt)
	})
	added = s.emptyBolts(c.Conf, kafkaspout.Feed{Bolts: added})
	if len(added) > 0 {
		warnings, _ := c.Conf[config.GustStateWarnings].([]any)
		c.Conf[config.GustStateWarnings] = append(warnings, fmt.Sprintf("the state of %.200q is new, and lacks the earlier input", added[:min(len(added), maxUnused)]))
	}
}

// missed returns the open gaps of the states that a version has left out.
func (s *recordSet) missed() gapped {
	all := gapped{}
	for name, k := range s.records {
		all.add(name, k.WithoutGaps(func(g replica.InputGap) bool { return !g.IsOpen() || g.Cause != replica.GapUnused }).Gaps)
	}
	return all
}

// noteMissed warns of the states that c brings back after a version has run without them.
func noteMissed(c *model.Code, missed gapped, dropped []string) {
	name := c.Conf.String(config.TopologyName, "")
	warnings, _ := c.Conf[config.GustStateWarnings].([]any)
	for _, state := range missed.names() {
		bolt := stateapi.ComponentOf(state.Component, func(id string) bool { return c.User.Bolts[id] != nil })
		isOwn := state.Topology == name && state.Owner == c.Submitter()
		isUsed := continuity.WhyUnused(c.Conf, c.User, bolt, c.User.Bolts[bolt] != nil, state.Component) == "" && !continuity.HasStormsProvider(c, bolt)
		_, _, isCopy := stateapi.ParsePrior(state.Component)
		if isOwn && isUsed && !isCopy && !slices.Contains(dropped, bolt) {
			warnings = append(warnings, fmt.Sprintf("the state %.200q comes back with a gap: it may lack %s. The problem state-gap has the remedies",
				state.Component, missed[state].gaps[0]))
			c.Conf[config.GustStateWarnings] = warnings
		}
	}
}
