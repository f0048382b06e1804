// SPDX-License-Identifier: Apache-2.0

// This file takes back the extra workers that a topology got for recovering lost states, when another topology needs their slots.

package scheduler

import (
	"cmp"
	"slices"
)

// reclaimSurplus frees the workers that topologies with keyed state have beyond their request, as far as other topologies lack slots. The
// executors of a freed worker join another worker of their topology.
func (p *pass) reclaimSurplus() {
	short := -p.free
	for i := range p.plans {
		short += p.plans[i].lacking()
	}
	// No worker is taken back while a slot is withheld, because that slot is free in the next pass and may end the shortage.
	if short <= 0 || p.heldBack() {
		return
	}
	for i := range p.plans {
		for ; short > 0 && p.hasSurplus(&p.plans[i]); short-- {
			p.mergeWorker(int32(i))
		}
	}
}

// hasSurplus reports whether a plan with keyed state can give up a worker. The plan must have more workers than it asked for, and a slot
// for each executor. It keeps all workers if one is on an absent or blacklisted supervisor, or if its states differ in layout.
func (p *pass) hasSurplus(plan *topologyPlan) bool {
	unsettled := func(s slotRef) bool { return p.slots[s].node < 0 || p.nodes[p.slots[s].node].barred }
	return plan.stateful && plan.requested > 0 && len(plan.used) > plan.requested && plan.unplaced == 0 &&
		!slices.ContainsFunc(plan.used, unsettled) && len(plan.layouts()) == 1
}

// mergeWorker frees the smallest worker of plan i, and moves all its executors to the next smallest worker, so that only one other worker
// restarts. A worker on a slow node is the first choice to be freed, and the last choice to receive the executors.
func (p *pass) mergeWorker(i int32) {
	plan := &p.plans[i]
	slow := func(s slotRef) bool { return p.nodes[p.slots[s].node].slow }
	bySize := func(a, b slotRef) int {
		return cmp.Or(cmp.Compare(p.slots[a].count, p.slots[b].count), cmp.Compare(b, a))
	}
	from := slices.MinFunc(plan.used, func(a, b slotRef) int { return cmp.Or(falseFirst(slow(b), slow(a)), bySize(a, b)) })
	p.release(plan, map[slotRef]bool{from: true})
	to := slices.MinFunc(plan.used, func(a, b slotRef) int { return cmp.Or(falseFirst(slow(a), slow(b)), bySize(a, b)) })
	for e, s := range plan.place {
		if s == none {
			p.take(i, e, to)
		}
	}
	plan.workers = len(plan.used)
	plan.previousSlots = len(plan.used)
}
