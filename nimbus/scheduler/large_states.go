// SPDX-License-Identifier: Apache-2.0

// This file keeps executors with large states on the supervisor that stores those states, which is the states' primary (State.Holder). On
// any other supervisor the executor would wait until the whole state is copied, because it may not commit while its former primary runs.
// The rules are:
//
//   - An executor goes to the primary if the primary has room for it, even if the primary is slow or blacklisted.
//   - The default scheduler does not redistribute a topology with large states in order to even out its workers. Only a rebalance does.
//   - Executors for which no slot is free join the topology's other workers instead.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// hasLargeStates reports whether a placed executor has large states.
func (plan *topologyPlan) hasLargeStates() bool {
	if len(plan.states) == 0 {
		return false
	}
	for k, s := range plan.place {
		if s != none && plan.state(k).Large {
			return true
		}
	}
	return false
}

// displacedExecutors returns the executors that are not on the primary of their large states, grouped by the primary's node index. It
// leaves out primaries that are absent or cannot run the plan's engine.
func (p *pass) displacedExecutors(plan *topologyPlan) map[int32][]int {
	if len(plan.states) == 0 {
		return nil
	}
	displaced := map[int32][]int{}
	unfit := p.unfitNodes(plan)
	for k, s := range plan.place {
		n, present := p.index[plan.state(k).Holder]
		if !present || slices.Contains(unfit, n) {
			continue
		}
		if s == none || p.slots[s].node != n {
			displaced[n] = append(displaced[n], k)
		}
	}
	return displaced
}

// returnToPrimaries moves executors back to the primaries of their large states, but only to the nodes listed in primaries, and never to a
// machine that a dataflow's other replica uses. Each primary gets a share of the topology's workers that matches its share of the executors
// with large states.
func (p *pass) returnToPrimaries(plan *topologyPlan, usage usageTracker, primaries []int32) {
	displaced := p.displacedExecutors(plan)
	large := 0
	for k := range plan.executors {
		if plan.state(k).Large {
			large++
		}
	}
	workers := plan.workers
	if plan.flow != nil {
		workers = plan.flow.Workers
	}
	for _, n := range primaries {
		share := max(1, workers*len(displaced[n])/max(large, 1))
		present := p.replicasOn(plan, n)
		for _, k := range displaced[n] {
			own := plan.replicaOf(k)
			if present[1-own] {
				continue
			}
			if moveToAny(plan, usage, k, p.candidateSlots(plan, n, share)) {
				present[own] = true
				plan.returned = true
			}
		}
	}
}

// replicasOn reports, for each replica of a dataflow, whether the replica has a task on the machine of node n, either in the current
// assignment or in the plan. For other topologies, all results are false.
func (p *pass) replicasOn(plan *topologyPlan, n int32) (present [maxReplicas]bool) {
	f := plan.flow
	if f == nil {
		return present
	}
	host := p.nodes[n].host
	for r := range present {
		for at := range f.assigned[r] {
			present[r] = present[r] || p.hostOf(f, at) == host
		}
	}
	for k, s := range plan.place {
		if s != none && p.hostOf(f, p.slots[s].Slot) == host {
			present[f.stages[k].Replica] = true
		}
	}
	return present
}

// replicaOf returns the replica of a dataflow to which task k belongs, and 0 for other topologies.
func (plan *topologyPlan) replicaOf(k int) int {
	if plan.flow == nil {
		return 0
	}
	return plan.flow.stages[k].Replica
}

// candidateSlots returns the slots of node n for an executor that returns to its large states there, the best first. share is the number of
// workers that the plan should have on the node. Below that number, free slots come first. Otherwise the plan's own workers come first,
// beginning with the emptiest.
func (p *pass) candidateSlots(plan *topologyPlan, n int32, share int) []slotRef {
	var own, free []slotRef
	for s := p.nodes[n].first; s < p.nodes[n].end; s++ {
		switch {
		case p.assignable(s):
			free = append(free, s)
		case slices.Contains(plan.used, s) && !p.slots[s].dead:
			own = append(own, s)
		}
	}
	slices.SortStableFunc(own, p.byExecutors)
	if len(own) < share {
		return slices.Concat(free, own)
	}
	return slices.Concat(own, free)
}

// moveToAny moves executor k to the first slot in targets on which it fits, and reports whether it found a slot. If not, the executor stays
// where it was.
func moveToAny(plan *topologyPlan, usage usageTracker, k int, targets []slotRef) bool {
	to := plan.place[k]
	if to != none {
		usage.unassign(k)
	}
	at := slices.IndexFunc(targets, func(s slotRef) bool { return usage.fits(k, s) })
	if at >= 0 {
		to = targets[at]
	}
	if to != none {
		usage.assign(k, to)
	}
	return at >= 0
}

// regroup moves the executors of plan i back to the primaries of their large states under the default scheduler. That scheduler limits the
// number of workers, so regroup also frees the slots that these executors have left, and the other executors of those slots are placed
// again.
func (p *pass) regroup(i int32) {
	plan := &p.plans[i]
	p.returnWithinLimit(plan, slotUsage{p, i}, func(left map[slotRef]bool) { p.release(plan, left) })
}

// returnWithinLimit moves executors back to the primaries of their large states without exceeding the topology's limit of workers
// (Spread.Most). If returning to all primaries at once would exceed the limit, it tries each primary separately. The callback vacate gets
// the slots that the returned executors have left and that other executors still occupy. It may empty these slots before the workers are
// counted against the limit.
func (p *pass) returnWithinLimit(plan *topologyPlan, usage usageTracker, vacate func(left map[slotRef]bool)) {
	primaries := slices.Sorted(maps.Keys(p.displacedExecutors(plan)))
	if len(primaries) == 0 {
		return
	}
	if p.tryReturn(plan, usage, primaries, vacate) || len(primaries) == 1 {
		return
	}
	for primary := range slices.Chunk(primaries, 1) {
		p.tryReturn(plan, usage, primary, vacate)
	}
}

// tryReturn moves executors back to the primaries of their large states, for the nodes listed in primaries, and lets vacate empty the slots
// that the executors have left. If the topology then has more workers than before and exceeds its limit of workers, tryReturn puts every
// executor back on its previous slot and returns false.
func (p *pass) tryReturn(plan *topologyPlan, usage usageTracker, primaries []int32, vacate func(left map[slotRef]bool)) bool {
	before := slices.Clone(plan.place)
	returned := plan.returned
	limit := max(plan.spread.Most, p.plannedWorkers(plan))
	p.returnToPrimaries(plan, usage, primaries)
	vacate(p.leftBehind(plan, before))
	if plan.spread.Most == 0 || p.plannedWorkers(plan) <= limit {
		return true
	}
	for k, s := range plan.place {
		if s != none {
			usage.unassign(k)
		}
	}
	for k, s := range before {
		if s != none {
			usage.assign(k, s)
		}
	}
	plan.returned = returned
	return false
}

// mergeAboveLimit reduces a topology's workers if it has more than its limit (Spread.Most). left holds the slots that executors have just
// left in order to return to the primaries of their large states. The executors that remain on these slots join the topology's other
// workers where they fit. A dataflow's tasks join only workers of their own replica.
func (p *pass) mergeAboveLimit(plan *topologyPlan, usage usageTracker, left map[slotRef]bool) {
	if plan.spread.Most == 0 || p.plannedWorkers(plan) <= plan.spread.Most {
		return
	}
	var others [maxReplicas][]slotRef
	for k, s := range plan.place {
		if s == none || left[s] || p.slots[s].node < 0 || p.slots[s].dead {
			continue
		}
		if own := &others[plan.replicaOf(k)]; !slices.Contains(*own, s) {
			*own = append(*own, s)
		}
	}
	for k, s := range plan.place {
		if left[s] {
			targets := others[plan.replicaOf(k)]
			slices.SortStableFunc(targets, p.byExecutors)
			moveToAny(plan, usage, k, targets)
		}
	}
}

// byExecutors orders slots by the number of their executors.
func (p *pass) byExecutors(a, b slotRef) int { return cmp.Compare(p.slots[a].count, p.slots[b].count) }

// plannedWorkers returns how many workers the plan's topology has or may still open, summed over all its engines.
func (p *pass) plannedWorkers(plan *topologyPlan) (sum int) {
	if plan.flow != nil {
		return plan.plannedForReplicas()
	}
	for k := range p.plans {
		if o := &p.plans[k]; o.last == plan.last {
			sum += len(o.used) + o.lacking()
		}
	}
	return sum
}

// plannedForReplicas returns how many workers a dataflow has or may still open. It counts each replica separately, because a replica takes
// its share of the workers even if the other replica has more than its share.
func (plan *topologyPlan) plannedForReplicas() (sum int) {
	for r := range plan.flow.replicas {
		own := map[slotRef]bool{}
		waiting := 0
		for k, s := range plan.place {
			switch {
			case plan.flow.stages[k].Replica != r:
			case s == none:
				waiting++
			default:
				own[s] = true
			}
		}
		sum += max(len(own), min(plan.flow.wanted(r), len(own)+waiting))
	}
	return sum
}

// leftBehind returns the workers that may be dissolved after executors have returned to their large states: the slots that have lost an
// executor since the placement in before, and still have others. It leaves out a slot whose supervisor is the primary of a remaining
// executor's large states, because that worker must stay.
func (p *pass) leftBehind(plan *topologyPlan, before []slotRef) map[slotRef]bool {
	left := map[slotRef]bool{}
	for k, s := range before {
		if s != none && s != plan.place[k] && p.slots[s].count > 0 {
			left[s] = true
		}
	}
	for k, s := range plan.place {
		if s != none && plan.state(k).Holder == p.slots[s].Node {
			delete(left, s)
		}
	}
	return left
}

// joinWorkers adds the unplaced executors of a topology with large states to the topology's existing workers. It leaves the executors
// unplaced if the topology lacks a worker and a withheld slot will become free in the next pass.
func (p *pass) joinWorkers(i int32) {
	plan := &p.plans[i]
	if plan.flow != nil || plan.unplaced == 0 || !plan.hasLargeStates() {
		return
	}
	if plan.lacking() > 0 && p.heldBack() {
		return
	}
	fetching := map[slotRef]uint64{}
	for k, s := range plan.place {
		if s != none {
			continue
		}
		state := plan.state(k)
		usable := slices.DeleteFunc(slices.Clone(plan.used), func(s slotRef) bool {
			return p.slots[s].node < 0 || p.slots[s].dead || !p.nodes[p.slots[s].node].fits(state.Layout)
		})
		if len(usable) == 0 {
			continue
		}
		to := slices.MinFunc(usable, func(a, b slotRef) int {
			x := &p.nodes[p.slots[a].node]
			y := &p.nodes[p.slots[b].node]
			return cmp.Or(falseFirst(x.barred, y.barred), falseFirst(x.slow, y.slow), cmp.Compare(fetching[a], fetching[b]),
				cmp.Compare(p.slots[a].count, p.slots[b].count), cmp.Compare(a, b))
		})
		fetching[to] += state.Lost
		p.take(i, k, to)
	}
}

// awaitsOwnWorker reports whether a topology with large states has unplaced executors that can join one of its workers in the next pass.
// This pass withholds that worker's slot, because some of the worker's executors have died.
func (p *pass) awaitsOwnWorker(plan topologyPlan) bool {
	hidden := func(s slotRef) bool { return p.slots[s].dead }
	return plan.flow == nil && plan.unplaced > 0 && slices.ContainsFunc(plan.used, hidden) && plan.hasLargeStates()
}
