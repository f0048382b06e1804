// SPDX-License-Identifier: Apache-2.0

// Tasks that change sites: decided here or heard of, stored, and brought into the assignment by the next pass.

package nimbus

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// slideAsked makes the next placement of a topology. The other sites follow when they hear of it.
func (n *Nimbus) slideAsked(ctx context.Context, r span.Slide) (none span.Slid, _ error) {
	if err := n.assertLeader(); err != nil {
		return none, err
	}
	n.ordering.Lock()
	defer n.ordering.Unlock()
	t := cmp.Or(n.model.byID(r.Topology), n.bySiteName(r.Topology))
	if t == nil || !t.readable() {
		return none, unknownName(r.Topology)
	}
	if t.span == nil {
		return none, invalid(`Topology %s does not span sites; submit it with gust.topology.sites, if only with {"*": %q}`, t.name(), n.cfg.Site.Name)
	}
	if err := n.addCopies(ctx, t, &r); err != nil {
		return none, err
	}
	next, err := t.span.Slide(t.span.here, r)
	if err != nil {
		return none, invalid("Topology %s: %v", t.name(), err)
	}
	if r.To == t.span.here {
		err = n.checkGrowth(t, next.Final())
	} else {
		err = n.checkTarget(ctx, t, r.To, next.Final())
	}
	if err == nil && !r.DryRun {
		err = n.place(ctx, t.id, next)
	}
	return span.Slid{ID: t.id, Placement: next}, err
}

// checkTarget refuses a placement that another site would, for all that it has told. Only the home's topologies count against its quota there,
// so the home can do the sum of checkQuota itself.
func (n *Nimbus) checkTarget(ctx context.Context, t *topologyState, site string, p span.Placement) error {
	report, err := n.cluster.SiteReport(ctx)
	if err != nil {
		return err
	}
	if report.Stale || !report.Terms[site].Run {
		return invalid("Site %s is no peer, is away, or does not let site %s run topologies; see gust site ls", site, t.span.here)
	}
	parts := map[string]span.Part{}
	for _, part := range report.Parts {
		if part.Site == site {
			parts[part.Topology] = part
		}
	}
	own, old := parts[t.id], t.span.Plan.Placement
	if own.Refused != "" && own.Placement != old.Version() {
		return invalid("Site %s refuses its share of topology %s: %q", site, t.name(), own.Refused)
	}
	all := t.workersIn(site, p, own)
	if own.Placement != "" && all <= t.workersIn(site, old, own) {
		return nil
	}
	for _, other := range n.model.all() {
		if other.span == nil || other.span.Home != t.span.Home || other.id == t.id || !other.readable() {
			continue
		}
		if at, part := other.span.Plan.Placement, parts[other.id]; at.Has(site) && (part.Placement != "" || part.Refused == "") {
			all += other.workersIn(site, at, part)
		}
	}
	return withinQuota(t.span.Home, site, all, report.Terms[site].Workers)
}

// workersIn is how many another site counts for its part under a placement. It admits a share as submitted, and catches up with rebalances afterwards.
func (t *topologyState) workersIn(site string, p span.Placement, part span.Part) int {
	asked := span.Workers(t.code.conf, site)
	if r := t.span.Order.Rebalance; r != nil && part.Placement != "" && part.Refused == "" {
		asked = cmp.Or(r.GetNumWorkers(), asked)
	}
	return t.seenFrom(site, p, asked).leastWorkers()
}

// seenFrom is a topology as a site would have it under a placement.
func (t *topologyState) seenFrom(site string, p span.Placement, workers int32) *topologyState {
	s, base := *t.span, *t.base
	s.here, s.Plan.Placement, base.NumWorkers = site, p, workers
	there := &topologyState{id: t.id, span: &s, base: &base}
	there.setCode(t.code)
	return there
}

// checkGrowth holds a placement against this site's quota if it takes another worker here, for tasks of a second engine.
func (n *Nimbus) checkGrowth(t *topologyState, p span.Placement) error {
	if next := t.seenFrom(t.span.here, p, t.base.NumWorkers); next.leastWorkers() > t.leastWorkers() {
		return n.checkQuota(next, t.base.NumWorkers)
	}
	return nil
}

// follow takes on a peer's placement, if that counts.
func (n *Nimbus) follow(ctx context.Context, step span.Step) error {
	n.ordering.Lock()
	defer n.ordering.Unlock()
	if t := n.model.byID(step.ID); t != nil && t.span != nil {
		if next, ok := t.span.Follow(t.span.here, step.Peer, step.Placement); ok {
			return n.place(ctx, t.id, next)
		}
	}
	return nil
}

// place stores a placement. The caller holds ordering.
func (n *Nimbus) place(ctx context.Context, id string, p span.Placement) error {
	n.changing.Lock()
	defer n.changing.Unlock()
	t := n.model.byID(id)
	if t == nil || !t.readable() {
		return unknownID(id)
	}
	next := *t.span
	next.Plan.Placement = p
	nameStates(&next.Span, t.code.conf)
	if err := next.Plan.Check(sites.CheckName); err != nil {
		return asInvalid(err)
	}
	if err := n.checkGrowth(t, p); err != nil {
		return err
	}
	if err := n.allotPorts(&next); err != nil {
		return err
	}
	batch := n.cluster.Batch()
	batch.SetSpan(&next.Span)
	if err := batch.Commit(ctx); err != nil {
		return err
	}
	n.model.update(id, func(t topologyState) topologyState {
		t.span = &next
		t.setCode(t.code)
		t.outdated = t.assignment != nil
		return t
	})
	n.events.note(cluster.Event{Kind: cluster.TasksSlid, Topology: id, Why: p.Why})
	n.schedule()
	n.stirStates() // see leftFor
	return nil
}

// compareWithPlacement sets outdated from what is stored, so a Nimbus that died between a placement and its assignment leaves nothing half done.
func (t *topologyState) compareWithPlacement() {
	if t.span != nil && t.assignment != nil {
		t.outdated = !maps.Equal(slotMap(t.whole), slotMap(t.withOtherSites(t.assignment)))
	}
}

// reshaped says whether a new placement has changed this site's own executors, which are then placed afresh.
func (t *topologyState) reshaped() bool {
	return t.outdated && (len(t.executors) != len(t.assignment.ExecutorNodePort) ||
		slices.ContainsFunc(t.executors, func(id storm.ExecutorID) bool { return t.assignment.ExecutorNodePort[id] == nil }))
}

// workAsked tells what the bolts of all topologies do here.
func (n *Nimbus) workAsked(ctx context.Context, _ struct{}) ([]span.Work, error) {
	if err := n.assertLeader(); err != nil {
		return nil, err
	}
	all := []span.Work{}
	for _, t := range n.model.all() {
		if t.assignment == nil || !t.readable() {
			continue
		}
		now, err := n.statsOf(ctx, t)
		if err != nil {
			return nil, err
		}
		for _, e := range now.Executors { // those of a component follow each other
			sum := e.Counts.Sum(stats.TenMinutes, false)
			if sum.Executed == 0 {
				continue
			}
			if last := len(all) - 1; last < 0 || all[last].Topology != t.id || all[last].Component != e.Component {
				all = append(all, span.Work{Topology: t.id, Component: e.Component})
			}
			w, secs := &all[len(all)-1], float64(max(e.RecentSecs(), 1))
			w.Cores, w.In, w.Out = w.Cores+sum.ExecuteMillis/1000/secs, w.In+float64(sum.Executed)/secs, w.Out+float64(sum.Transferred)/secs
		}
	}
	return all, nil
}
