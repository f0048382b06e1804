// SPDX-License-Identifier: Apache-2.0

// The migrations that empty a worker on a drained machine.

package migration

import (
	"context"
	"errors"
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// Targets returns the ports of the supervisors to which the workers of a drained machine may go.
func (mg *Migrator) Targets() map[string][]int64 {
	open, now := map[string][]int64{}, mg.Now()
	for node, info := range mg.Model.Supervisors() {
		excluded := mg.Model.IsDrained(node) || mg.Model.StateRoom(node, now).DiskFull
		if mg.Detector.AcceptsWork(node, now) && !excluded {
			open[node] = info.Meta
		}
	}
	return open
}

// Rehearse returns the topologies all as they would be after Evacuate has taken a worker to the supervisors in open, or the reason why it
// could not. It changes nothing but the budget, from which it takes the worker's states.
func (mg *Migrator) Rehearse(
	all []*model.Topology, id string, from model.Slot, open map[string][]int64, budget model.StateBudget,
) ([]*model.Topology, error) {
	p := planner{mg, slices.Clone(all)}
	at := slices.IndexFunc(all, func(t *model.Topology) bool { return t.ID == id })
	first, err := planWithin(budget, p.all[at], open, func(open map[string][]int64) (plan, error) { return p.planWorker(p.all[at], from, open) })
	rest := func(open map[string][]int64) (plan, error) {
		if _, ok := open[first.to.Node]; !ok { // It has no memory left.
			return p.planWithRoom(p.all[at], firstLeft(p.all[at], from), open)
		}
		return p.planRest(p.all[at], first, open)
	}
	for m := first; err == nil; m, err = planWithin(budget, p.all[at], open, rest) {
		p.all[at] = mg.after(p.all[at], m)
		if !p.all[at].HasSlot(from) {
			return p.all, nil
		}
	}
	return nil, err
}

// planWithin plans a migration among ever fewer supervisors, until its states fit into the budget of its target.
func planWithin(budget model.StateBudget, t *model.Topology, open map[string][]int64, among func(map[string][]int64) (plan, error)) (plan, error) {
	left := maps.Clone(open)
	for {
		m, err := among(maps.Clone(left))
		if err != nil && len(left) == len(open) {
			return m, err
		}
		if _, offered := left[m.to.Node]; err != nil || !offered {
			return m, errNoStateRoom
		}
		if budget.Take(t, m.executors, m.to.Node) {
			return m, nil
		}
		delete(left, m.to.Node)
	}
}

// firstLeft returns the first executor that is still on a slot.
func firstLeft(t *model.Topology, from model.Slot) storm.ExecutorID {
	return slices.MinFunc(model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))[from], model.CompareExecutors)
}

// planRest plans the next migration of the executors that the first one of a worker has left behind. They follow it if there is room.
func (p planner) planRest(t *model.Topology, first plan, open map[string][]int64) (plan, error) {
	next := firstLeft(t, first.from)
	if m, err := p.planWithRoom(t, next, map[string][]int64{first.to.Node: {first.to.Port}}); err == nil {
		return m, nil
	}
	return p.planWithRoom(t, next, open)
}

// planWorker plans the first migration of a worker. It prefers machines that are not slow, sick or blacklisted. The worker takes a free slot,
// so that the topology keeps its shape, but the tasks of a dataflow join its other workers if there is none.
func (p planner) planWorker(t *model.Topology, from model.Slot, open map[string][]int64) (m plan, err error) {
	executors := slices.SortedFunc(slices.Values(model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))[from]), model.CompareExecutors)
	if len(executors) == 0 {
		return m, errOutdated
	}
	// An executor that takes its whole worker along decides, if there is one.
	first := executors[max(0, slices.IndexFunc(executors, func(id storm.ExecutorID) bool { return t.Code.User.Bolts[t.Components[id]] == nil }))]
	free, quick := withoutSlotsOf(t, open), map[string][]int64{}
	for node := range open {
		if !p.isLastChoice(node) {
			quick[node] = free[node]
		}
	}
	for _, among := range [...]map[string][]int64{quick, free} {
		if t.IsDataflow() {
			m, err = p.planDataflow(t, executors, among, 0)
		} else {
			m, err = p.planWithRoom(t, first, among)
		}
		if err == nil {
			return m, nil
		}
	}
	if t.IsDataflow() {
		m, err = p.planDataflow(t, executors, maps.Clone(open), 0)
	}
	if errors.Is(err, errNoPlace) && !t.IsDataflow() {
		err = errors.New("no other supervisor has a free slot")
	}
	return m, err
}

// Evacuate migrates all executors of a worker. Bolts on a Go worker go one by one, which loses no tuple. again is true if it has only met
// another migration or a change of the topology, and has announced nothing.
func (mg *Migrator) Evacuate(ctx context.Context, t *model.Topology, from model.Slot) (again bool, _ error) {
	m, err := mg.planner().planWorker(t, from, mg.Targets())
	if m.why, m.drains = "their machine is being drained", true; err == nil {
		err = mg.migrateWorker(ctx, m)
	}
	return errors.Is(err, errBusy) || errors.Is(err, errOutdated), err
}

// migrateWorker runs the first migration of a worker, and then those of the executors that it has left behind.
func (mg *Migrator) migrateWorker(ctx context.Context, first plan) error {
	for m := first; ; {
		if err := mg.migrate(ctx, m); err != nil {
			return err
		}
		t := mg.Model.ByID(first.topology)
		if t == nil || !t.HasSlot(first.from) || first.drains && !mg.Model.IsDrained(first.from.Node) {
			return nil
		}
		var err error
		if m, err = mg.planner().planRest(t, first, mg.Targets()); err != nil {
			return err
		}
		m.why = first.why
		m.drains = first.drains
	}
}
