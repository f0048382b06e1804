// SPDX-License-Identifier: Apache-2.0

// Gathering the input of package continuity, and writing its verdict into a new version's conf.

package replication

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/internal/kafkaspout"
	"github.com/gust-stream/gust/internal/state/basis"
	"github.com/gust-stream/gust/internal/state/discovery"
	"github.com/gust-stream/gust/nimbus/internal/continuity"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

// Arrival says how a version comes to this site.
type Arrival struct {
	Kind update.Kind
	// Replaces is true if the version converts the states before it starts.
	Replaces bool
	// Admitted, CannotEmpty and IsRebalance are those of continuity.Input.
	Admitted, CannotEmpty, IsRebalance bool
	// Analyse analyses the version's code, and asks about some settings of each bolt.
	Analyse func(ctx context.Context, c *model.Code, settings map[string][]string) (*discovery.Report, error)
}

// basisOf returns the SetRecord.Basis of a state. It stays as it is unless a task of a running topology uses the state.
func (s *recordSet) basisOf(w replica.SetRecord) string {
	t, bolt := s.userOf(w)
	if t == nil || leavesToStorm(t, bolt, w.Def.Component) {
		return w.Basis
	}
	return t.Code.Bases[bolt].Text
}

// compare judges a version against the states of its name and owner. known has their numbers of tasks.
func (rc *Controller) compare(ctx context.Context, c *model.Code, known []statestore.StateComponent, renamed map[string]string, a Arrival) (
	continuity.Verdict, error,
) {
	name := c.Conf.String(config.TopologyName, "")
	in := continuity.Input{Kind: a.Kind, Next: c, Renamed: renamed, Converts: a.Replaces, Admitted: a.Admitted, CannotEmpty: a.CannotEmpty, IsRebalance: a.IsRebalance}
	var running *model.Topology
	for _, t := range rc.Model.All() {
		switch {
		case !t.Readable() || t.Base.Status == storm.TopologyStatus_KILLED:
		case t.Name() != name:
			in.Others = append(in.Others, continuity.NeighboursOf(t.Code)...)
		case t.StateOwner() == c.Submitter():
			running = t
			in.Accepted = basis.Lasting(t.Code.Conf.Strings(config.GustUpdateAccepted))
		}
	}
	records, err := rc.States.RecordsOf(ctx, name, c.Submitter())
	if err != nil {
		return continuity.Verdict{}, fmt.Errorf("read the records of the topology's keyed state: %w", err)
	}
	in.States = rc.statesFor(in, running, records, known)
	asksOfCommits := c.Conf[config.GustKafkaPositionPrompt] == nil && kafkaspout.FeedsState(c.Conf, c.User)
	asksOfFields := c.Conf[config.GustStateFields] != nil && !a.Admitted
	changed := in.ChangedSettings()
	if asksOfSettings := len(changed) > 0 && a.Kind != update.Reverted; asksOfSettings || asksOfCommits || asksOfFields {
		if in.Report, err = a.Analyse(ctx, c, changed); err != nil {
			return continuity.Verdict{}, err
		}
	}
	v, err := continuity.Compare(in)
	if err != nil {
		return v, err
	}
	if asksOfCommits {
		c.Conf[config.GustKafkaPositionPrompt] = in.PromptCommits()
	}
	isDecided := a.Admitted && c.Conf[config.GustStateStableHash] != nil
	if bolts := in.StableHash(); len(bolts) > 0 && !isDecided {
		c.Conf.SetStrings(config.GustStateStableHash, bolts)
	}
	c.SetUnproven(in.Unproven(c.Conf.Strings(config.GustStateStableHash), v))
	if asksOfFields {
		v.Warnings = append(v.Warnings, in.Report.SpoutWarnings()...)
	}
	recordAccepted(c, v.Accepted)
	return v, nil
}

// recordAccepted adds the lasting differences that earlier versions have accepted to a conf, and so to the records of its states.
func recordAccepted(c *model.Code, accepted []string) {
	given := c.Conf.Strings(config.GustUpdateAccepted)
	if all := slices.Compact(slices.Sorted(slices.Values(slices.Concat(given, accepted)))); len(all) > len(given) {
		c.Conf.SetStrings(config.GustUpdateAccepted, all)
		c.Bases = model.BasesOf(c.Conf, c.User)
	}
}

// statesFor describes the states to the comparison. What a running version uses counts as built by that version, whatever its record says yet.
func (rc *Controller) statesFor(in continuity.Input, running *model.Topology, records []replica.SetRecord, known []statestore.StateComponent) []continuity.State {
	snapshot := rc.currentSnapshot()
	scope := stateapi.Name{Topology: in.Next.Conf.String(config.TopologyName, ""), Owner: in.Next.Submitter()}
	exists := func(id string) bool {
		runs := running != nil && running.TaskCount(id) > 0
		return in.Next.TaskCount(id) > 0 || in.Renamed[id] != "" || runs
	}
	states := map[string]*continuity.State{}
	stateOf := func(name, bolt string, tasks int32) *continuity.State {
		if states[name] == nil {
			scope.Component = name
			states[name] = &continuity.State{Name: name, Bolt: componentWithBolt(name, cmp.Or(bolt, snapshot.bolts[scope]), exists)}
			if stored := snapshot.routings[scope]; !stored.stale || in.Next.Conf.Bool(config.GustStateTakeStale, false) {
				states[name].Routing = routing.Parse(stored.text)
			}
		}
		states[name].Tasks = append(states[name].Tasks, tasks)
		return states[name]
	}
	for _, w := range records {
		s := stateOf(w.Def.Component, w.Bolt, w.Def.Tasks)
		isLeft := slices.ContainsFunc(w.Gaps, func(g replica.InputGap) bool { return g.IsOpen() && g.Cause == replica.GapUnused })
		isCurrent := !isLeft && w.Left == ""
		s.InUse = s.InUse || isCurrent
		s.Basis = cmp.Or(basis.Parse(w.Basis), s.Basis)
		if running == nil {
			continue
		}
		s.InUse = opensIn(running, s.Bolt, w.Def.Component)
		if s.InUse {
			s.Basis = new(running.Code.Bases[s.Bolt].Basis)
		}
	}
	for _, line := range known {
		if line.Topology == scope.Topology && line.Owner == scope.Owner {
			stateOf(line.Component, "", line.Tasks)
		}
	}
	var sorted []continuity.State
	for _, name := range slices.Sorted(maps.Keys(states)) {
		sorted = append(sorted, *states[name])
	}
	return sorted
}

// leavesToStorm reports whether a state is a bolt's KeyValueState, and that bolt has one of Storm's providers.
func leavesToStorm(t *model.Topology, bolt, state string) bool {
	return state == bolt && continuity.HasStormsProvider(t.Code, bolt)
}

func opensIn(t *model.Topology, bolt, state string) bool {
	return t.TaskCount(bolt) > 0 && !leavesToStorm(t, bolt, state) && continuity.WhyUnused(t.Code.Conf, t.Code.User, bolt, true, state) == ""
}

// CheckOverrides refuses the conf of a rebalance if the states of its topology would no longer fit.
func (rc *Controller) CheckOverrides(ctx context.Context, t *model.Topology, merged config.Conf, a Arrival) error {
	next := *t.Code
	next.Conf = maps.Clone(merged)
	next.Bases = model.BasesOf(merged, next.User)
	sameTrident := merged.Bool(config.GustStateTrident, false) == t.Code.Conf.Bool(config.GustStateTrident, false)
	isSame := sameTrident && maps.EqualFunc(next.Bases, t.Code.Bases, func(a, b model.Basis) bool { return a.Text == b.Text })
	if t.IsDataflow() || isSame {
		return nil
	}
	_, err := rc.compare(ctx, &next, nil, nil, a)
	return err
}
