// SPDX-License-Identifier: Apache-2.0

// This file spreads executors over slots, as DefaultScheduler and EvenScheduler do.

package scheduler

import "slices"

// needsWork reports whether a plan has fewer slots than it may have, or has an executor without a slot.
func (plan *topologyPlan) needsWork() bool { return plan.workers > len(plan.used) || plan.unplaced > 0 }

// lacking returns how many more slots the plan could use, given its number of workers and of executors.
func (plan *topologyPlan) lacking() int {
	return max(0, min(plan.workers, len(plan.executors))-len(plan.used))
}

// balance runs Storm's DefaultScheduler. For each plan that lacks a worker or has an unplaced executor, it frees the plan's unevenly filled
// slots, and then places the unplaced executors of all plans. A later plan may therefore be complete before its own turn, and then keeps
// its slots.
func (p *pass) balance() {
	var turns []int32
	for i := range p.plans {
		if p.plans[i].needsWork() {
			turns = append(turns, int32(i))
		}
	}
	for _, i := range turns {
		p.freeBadSlots(i)
		p.placeAll()
	}
}

// placeAll gives free slots to the unplaced executors of each plan in turn, and stops when no slot is free.
func (p *pass) placeAll() {
	for i := range p.plans {
		if p.free == 0 {
			return
		}
		if p.plans[i].needsWork() {
			p.place(int32(i))
		}
	}
}

// place spreads the unplaced executors of plan i round robin over as many new slots as the plan may still take. Dataflows and topologies
// with keyed state follow their own rules.
func (p *pass) place(i int32) {
	plan := &p.plans[i]
	if plan.flow != nil {
		p.placeDataflow(i)
		return
	}
	defer p.hideUnfit(plan)()
	n := min(plan.workers, p.takeable(i)+len(plan.used)) - len(plan.used)
	if plan.stateful && plan.unplaced > 0 {
		p.placeStateful(i, n)
		return
	}
	if n <= 0 || plan.unplaced == 0 {
		return
	}
	targets := p.nextSlots(min(n, plan.unplaced))
	k := 0
	for e := range plan.place {
		if plan.place[e] != none {
			continue
		}
		p.take(i, e, targets[k%len(targets)])
		k++
	}
	p.markUsed(targets)
}

// markUsed subtracts newly assigned slots from the counts of free slots of their nodes and of the cluster.
func (p *pass) markUsed(targets []slotRef) {
	for _, s := range targets {
		p.nodes[p.slots[s].node].free--
	}
	p.free -= len(targets)
}

// nextSlots returns n free slots, where n is at most p.free. It orders the nodes by most free slots and then by id, and takes the lowest
// free port of each node, then the second lowest of each node, and so on. Slow nodes are used last.
func (p *pass) nextSlots(n int) []slotRef {
	order := p.bySpace()
	out := make([]slotRef, 0, n)
	for _, slow := range [...]bool{false, true} {
		for round := range p.nodes[order[0]].free {
			for _, i := range order {
				nd := &p.nodes[i]
				if nd.free <= round {
					break // The nodes are sorted by most free slots, so all later nodes have run out of free slots too.
				}
				if nd.slow != slow {
					continue
				}
				if out = append(out, p.freeSlot(nd, round)); len(out) == n {
					return out
				}
			}
		}
	}
	return out
}

// freeSlot returns a free slot of node n, counting from the lowest port: the first if skip is 0, the second if skip is 1, and so on. It
// returns none if the node has too few.
func (p *pass) freeSlot(n *node, skip int32) slotRef {
	for s := n.first; s < n.end; s++ {
		if !p.assignable(s) {
			continue
		}
		if skip == 0 {
			return s
		}
		skip--
	}
	return none
}

// bySpace returns the indices of the nodes, sorted by most free slots and then by id. It uses a counting sort for speed, because it runs
// once for each topology. The result is valid until the next call.
func (p *pass) bySpace() []int32 {
	maxFree := int32(0)
	for i := range p.nodes {
		maxFree = max(maxFree, p.nodes[i].free)
	}
	start := make([]int32, maxFree+2)
	for i := range p.nodes {
		start[maxFree-p.nodes[i].free+1]++
	}
	for k := 1; k < len(start); k++ {
		start[k] += start[k-1]
	}
	if p.order == nil {
		p.order = make([]int32, len(p.nodes))
	}
	for i := range p.nodes {
		k := maxFree - p.nodes[i].free
		p.order[start[k]] = int32(i)
		start[k]++
	}
	return p.order
}

// freeBadSlots frees the slots of plan i that have too many or too few executors for an even split over all slots that the plan can get, so
// that their executors are placed again. It leaves dataflows alone, and plans whose states are large or differ in layout. It also leaves a
// plan alone that is complete and can get no more slots, or that only replaces dead workers after migrations or a recovery.
func (p *pass) freeBadSlots(i int32) {
	plan := &p.plans[i]
	if plan.flow != nil || plan.hasLargeStates() {
		return
	}
	defer p.hideUnfit(plan)()
	usable := 0
	for _, s := range plan.used {
		if n := p.slots[s].node; n >= 0 && !p.nodes[n].barred && !p.slots[s].dead {
			usable++
		}
	}
	takeable := p.takeable(i)
	if len(plan.states) > 0 {
		layouts := plan.layouts()
		if len(layouts) > 1 {
			return // An even split may be impossible, because executors whose states differ in layout cannot share a slot.
		}
		slots, _ := p.room(layouts[0])
		takeable = min(takeable, slots)
	}
	total := min(plan.workers, usable+takeable)
	complete := total <= len(plan.used) && plan.unplaced == 0
	if total <= 0 || complete {
		return
	}
	if total == plan.previousSlots && total > len(plan.used) {
		return // Only the dead workers are replaced, so that the live workers keep the executors that migrated to them.
	}
	small := int32(len(plan.executors) / total)
	bigLeft := len(plan.executors) % total
	smallLeft := total - bigLeft
	drop := make(map[slotRef]bool)
	for _, s := range p.inHashOrder(plan) {
		switch {
		case p.slots[s].count == small && smallLeft > 0:
			smallLeft--
		case p.slots[s].count == small+1 && bigLeft > 0:
			bigLeft--
		default:
			drop[s] = true
		}
	}
	p.release(plan, drop)
}

// release frees the slots in drop, which must belong to the plan. The executors on these slots become unplaced.
func (p *pass) release(plan *topologyPlan, drop map[slotRef]bool) {
	if len(drop) == 0 {
		return
	}
	for e, s := range plan.place {
		if s != none && drop[s] {
			plan.place[e] = none
			plan.unplaced++
		}
	}
	plan.used = slices.DeleteFunc(plan.used, func(s slotRef) bool { return drop[s] })
	for s := range drop {
		p.slots[s].owner, p.slots[s].count = -1, 0
		if n := p.slots[s].node; n >= 0 {
			p.recount(&p.nodes[n])
		}
	}
}
