// SPDX-License-Identifier: Apache-2.0

// What is left on the drained machines, and whether it has somewhere to go.

package drain

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
)

// workerID identifies a worker.
type workerID struct {
	topology string
	slot     model.Slot
}

// failure is why and when the migration of a worker was abandoned.
type failure struct {
	why string
	at  time.Time
	// times counts the failures in a row.
	times int
}

// worker is a worker on a drained machine.
type worker struct {
	workerID
	t    *model.Topology
	host string
	// waits is true while its topology is busy with something that ends by itself. obstacle is why else it cannot move now, or "".
	waits    bool
	obstacle string
}

// survey is one look at the cluster.
type survey struct {
	drains   model.Drains
	holdings *model.Holdings
	hostOf   func(node string) string
	// workers are in the order in which they move.
	workers []worker
}

// survey finds the workers that drains concern, and rehearses their migrations in order, so that no two count on the same room.
func (d *Drainer) survey(ctx context.Context, drains model.Drains, holdings *model.Holdings) *survey {
	s, open := &survey{drains: drains, holdings: holdings, hostOf: d.Model.HostOf}, d.Migration.Targets()
	maps.DeleteFunc(open, func(node string, _ []int64) bool { return drains.Covers(node, s.hostOf(node)) })
	all := d.Model.All()
	for _, t := range all {
		for slot := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
			if host := t.Assignment.NodeHost[slot.Node]; drains.Covers(slot.Node, host) {
				s.workers = append(s.workers, worker{workerID: workerID{t.ID, slot}, t: t, host: host})
			}
		}
	}
	rank := func(w worker) int {
		switch {
		case d.Model.IsLeaving(w.slot.Node) && holdings.Safety.Exposed[w.t.Name()]:
			return 0 // Its state would end with the supervisor.
		case d.Model.IsLeaving(w.slot.Node):
			return 1
		case !w.t.IsDataflow():
			return 2
		default:
			return 3 // A dataflow can do without a free slot.
		}
	}
	slices.SortFunc(s.workers, func(a, b worker) int {
		return cmp.Or(cmp.Compare(rank(a), rank(b)), cmp.Compare(drains[a.slot.Node].Since, drains[b.slot.Node].Since),
			cmp.Compare(a.slot.Node, b.slot.Node), cmp.Compare(a.slot.Port, b.slot.Port))
	})
	budget := d.budgetFor(ctx, s.workers, open)
	for i := range s.workers {
		all = d.judge(&s.workers[i], all, open, budget)
	}
	return s
}

// budgetFor returns the sizes of the states on the workers' supervisors, and the room of the supervisors in open.
func (d *Drainer) budgetFor(ctx context.Context, workers []worker, open map[string][]int64) model.StateBudget {
	budget := model.StateBudget{Sizes: map[stateapi.Name]uint64{}, Free: map[string]uint64{}}
	for node := range open {
		budget.Free[node] = d.Model.StateRoom(node, d.Now()).Free
	}
	read := map[string]bool{}
	for _, w := range workers {
		if !read[w.slot.Node] {
			read[w.slot.Node] = true
			maps.Copy(budget.Sizes, d.Replication.SizesOn(ctx, w.slot.Node))
		}
	}
	return budget
}

// judge finds out whether a worker can move now. If so, it takes its states from the budget. It returns the topologies all as they would
// be afterwards.
func (d *Drainer) judge(w *worker, all []*model.Topology, open map[string][]int64, budget model.StateBudget) []*model.Topology {
	t := w.t
	switch status := t.Base.Status; {
	case status == storm.TopologyStatus_KILLED, status == storm.TopologyStatus_REBALANCING:
		w.waits = true
	case !t.Readable():
		w.obstacle = "the topology's blobs are not readable"
	case d.Model.Supervisors()[w.slot.Node] == nil || !d.Detector.AcceptsWork(w.slot.Node, d.Now()):
		w.obstacle = "its supervisor is unreachable"
	default:
		left := budget.Clone()
		after, err := d.Migration.Rehearse(all, t.ID, w.slot, open, left)
		if err != nil {
			w.obstacle = err.Error()
			return all
		}
		all = after
		maps.Copy(budget.Free, left.Free)
		w.waits = t.Held || d.Model.VersionsOf(t).Pending() != nil
		d.mu.Lock()
		defer d.mu.Unlock()
		f := d.failed[w.workerID]
		if d.Model.IsLeaving(w.slot.Node) && f.times < maxQuickTries {
			w.waits = w.waits || d.Now().Sub(f.at) < retrySoonAfter
		} else if d.Now().Sub(f.at) < retryAfter {
			w.obstacle = f.why
		}
	}
	return all
}

// maxObstacles limits the obstacles of workers that are listed for one machine.
const maxObstacles = 10

// progress describes the drain of one host or supervisor.
func (s *survey) progress(name string) machines.Drain {
	order := s.drains[name]
	p := machines.Drain{Host: name, Since: order.Since, By: order.By}
	blockedWorkers, blockedStates := 0, 0
	for _, w := range s.workers {
		if w.slot.Node != name && w.host != name {
			continue
		}
		if p.Workers++; w.obstacle == "" {
			continue
		}
		if blockedWorkers++; blockedWorkers <= maxObstacles {
			p.Obstacles = append(p.Obstacles, fmt.Sprintf("the worker of %s on port %d cannot move: %s", w.t.Name(), w.slot.Port, w.obstacle))
		}
	}
	others, needed := 0, 0
	for _, node := range s.holdings.Hosts {
		if !s.drains.Covers(node, s.hostOf(node)) {
			others++
		}
	}
	for node, h := range s.holdings.ByNode {
		if node == "" || node != name && s.hostOf(node) != name {
			continue
		}
		p.States += h.Used
		p.Idle += h.Idle
		for replicas, states := range h.Movable {
			if others > replicas { // They are on their way to the other hosts.
				p.States += states
				p.Idle -= states
			}
		}
		for replicas, states := range h.Replicas {
			if replicas > 0 && others <= replicas {
				blockedStates, needed = blockedStates+states, max(needed, replicas+1)
			}
		}
	}
	if blockedStates > 0 {
		p.Obstacles = append(p.Obstacles, fmt.Sprintf("its keyed states need %d supervisors for their primaries and replicas, but only %d with room would remain",
			needed, others))
	}
	// The primaries of a worker that cannot move stay with it, so only the workers count then.
	p.Stuck = blockedWorkers == p.Workers && (blockedWorkers > 0 || blockedStates > 0 && blockedStates == p.States)
	p.Done = order.Done && p.Workers+p.States == 0
	return p
}

// stuck returns the operators' drains that cannot go on.
func (s *survey) stuck() (all []problems.Drain) {
	for _, name := range slices.Sorted(maps.Keys(s.drains)) {
		if p := s.progress(name); p.Stuck && !s.drains[name].Handover {
			all = append(all, problems.Drain{Host: name, Obstacles: p.Obstacles})
		}
	}
	return all
}
