// SPDX-License-Identifier: Apache-2.0

// This file holds the inputs of the resource-aware scheduler, and the steps of its pass.

package scheduler

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Resources holds the cluster's settings for the resource-aware scheduler. ResourcesFrom reads them from a conf.
type Resources struct {
	// MinWorkerCPU is the least CPU that a worker is charged, in percent of a core.
	MinWorkerCPU float64
	// Priority is the class name of the strategy that orders the topologies, or "" for the default one.
	Priority string
	// Pools holds the resources that are guaranteed to each user.
	Pools Pools
	// Allowed lists the class names of the strategies that topologies may use. nil allows every strategy.
	Allowed []string
	// Attempts is the maximum number of attempts to place a topology, with more evictions after each failure. 0 stands for Storm's default.
	Attempts int
	// MaxStates limits how many placements of executors one search may try. With 0, only the topology's own limit applies.
	MaxStates int
	// NoEviction keeps all running topologies in place, whatever their priority.
	NoEviction bool
	// Clock returns the time that has passed since an arbitrary fixed moment. If Clock is nil, a search has no time limit and reports 0 ms.
	Clock func() time.Duration
}

// Demand describes a topology to the resource-aware scheduler. The scheduler never modifies a Demand, and reads its requests only in a pass
// that has an executor to place or move.
type Demand struct {
	// Owner is the user whose pool the topology counts against.
	Owner string
	// Launched is the time of the submit, in seconds.
	Launched int64
	// Conf is the topology's conf as Nimbus saved it at the submit.
	Conf config.Conf
	// User is the topology as the user submitted it, without system components such as ackers. If User is nil, the topology is neither
	// placed nor evicted, and Held gives the resources that each of its workers occupies.
	User *storm.StormTopology
	Held map[Slot]topology.Request
	// Tasks holds the component of each task. Requests holds the resources that one executor of each component asks for.
	Tasks    topology.Tasks
	Requests topology.Requests
	// Quota limits the total number of workers of this topology and all other topologies whose quota has the same name.
	Quota Quota
	// Status is the topology's scheduling status from the previous pass, or "". A pass that has nothing new to report repeats it.
	Status string
}

// Quota limits the total number of workers of all topologies with the same Name. The zero value sets no limit.
type Quota struct {
	Name    string
	Workers int
}

// running is the prefix of the status of a topology that the resource-aware scheduler's search has placed.
const running = errcode.PlacedByStrategy

// scheduleResources runs one pass of the resource-aware scheduler. It builds the ledger only if an executor must be placed or moved.
func scheduleResources(in Input) (Output, error) {
	p, err := newResourcePass(in)
	if err != nil {
		return Output{}, fmt.Errorf("schedule %d topologies: %w", len(in.Topologies), err)
	}
	out := Output{Topologies: make([]Outcome, len(p.inputs)), Blacklist: in.Blacklist.observe(in.Now, in.Limits, p)}
	waits := func(plan topologyPlan) bool { return plan.waits() }
	var l *ledger
	returns := func(plan topologyPlan) bool { return len(p.displacedExecutors(&plan)) > 0 }
	if slices.ContainsFunc(p.plans, waits) || slices.ContainsFunc(p.plans, returns) {
		p.hideBlacklisted(out.Blacklist)
		l = newLedger(p, in)
		l.placeWaiting()
		out.Blacklist, out.Released = l.releaseUsed(out.Blacklist)
		out.Again = p.heldBack() && slices.ContainsFunc(p.plans, waits)
	}
	for i := range p.inputs {
		o := p.outcome(&p.inputs[i])
		if p.plans[i].flow == nil {
			o.Status = fullyScheduled
		}
		if d := in.Topologies[i].Demand; d != nil && errcode.IsPlacedByStrategy(d.Status) {
			o.Status = d.Status
		}
		if l != nil {
			l.jobs[i].report(&o, in.Topologies[i].Demand)
		}
		out.Topologies[i] = o
	}
	return out, nil
}

// newResourcePass reads the input so that each topology has exactly one plan, at the topology's own index. It ignores Workers and Engines,
// because the number of workers follows from the resources, and the ledger keeps engines apart.
func newResourcePass(in Input) (*pass, error) {
	in.Topologies = slices.Clone(in.Topologies)
	for i := range in.Topologies {
		in.Topologies[i].Workers, in.Topologies[i].Engines = 0, nil
	}
	return newPass(in)
}

// placeWaiting places the executors that have no slot, and moves executors with large states back to their primaries. It first serves the
// topologies by priority, with the same placements and evictions as Storm. It then uses the leftover resources to return evicted topologies
// to their slots and to retry the waiting ones, which can add to Storm's result but never take from it.
func (l *ledger) placeWaiting() {
	ranked := l.byPriority()
	for _, j := range ranked {
		l.returnIfComplete(j)
	}
	for i, j := range ranked {
		if j.waits() {
			l.schedule(j, ranked[i+1:])
		}
	}
	for _, j := range ranked {
		if j.evictedBy != "" || j.before != nil && j.unplaced > 0 {
			l.restore(j)
		}
	}
	for _, j := range ranked {
		if j.unplaced > 0 && !j.hopeless {
			l.repack(j)
		}
	}
	for _, j := range ranked {
		l.returnIfComplete(j)
	}
}

// returnIfComplete moves a topology's executors back to the primaries of their large states, unless its requests are unknown or it still
// needs a search for unplaced executors. A search uses only vacant slots, so it would fail if a returned executor had taken the last slot.
func (l *ledger) returnIfComplete(j *job) {
	needsSearch := j.flow == nil && j.unplaced > 0
	if j.fixed || needsSearch {
		return
	}
	usage := resourceUsage{l, j}
	l.returnWithinLimit(j.topologyPlan, usage, func(left map[slotRef]bool) { l.mergeAboveLimit(j.topologyPlan, usage, left) })
}

// releaseUsed takes the supervisors that have received a worker in this pass off the blacklist, and returns their sorted ids. Blacklisted
// supervisors are tried last, so no other supervisor had room.
func (l *ledger) releaseUsed(b Blacklist) (next Blacklist, released []string) {
	next = b
	for _, n := range l.lastResort {
		if !n.node.barred || n.vacant >= n.vacantAtFirst {
			continue
		}
		if released == nil {
			next = maps.Clone(b)
		}
		r := next[n.name]
		r.Until, r.Faults = 0, nil
		next[n.name] = r
		released = append(released, n.name)
	}
	slices.Sort(released)
	return next, released
}

// report adds to a topology's outcome the status, the error code of a shortage, and the topology that has evicted it, as far as this pass
// has set them.
func (j *job) report(o *Outcome, d *Demand) {
	if o.Changed {
		o.EvictedBy = j.evictedBy
	}
	if j.status != "" {
		o.Status = j.status
	}
	if j.unplaced > 0 {
		o.Lack = j.lack
	}
	if j.unplaced > 0 && d != nil && errcode.WithoutSearchTime(d.Status) == errcode.WithoutSearchTime(o.Status) {
		o.Status = d.Status // Keep the old status if only the duration of the failed search differs.
	}
}
