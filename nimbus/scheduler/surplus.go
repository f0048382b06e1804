// SPDX-License-Identifier: Apache-2.0

// This file takes back the workers that a Spread has added, when another topology needs their slots.

package scheduler

import (
	"cmp"
	"slices"
)

// reclaimSurplus frees as many extra slots as the other topologies lack. Their executors join their topology's remaining workers.
func (p *pass) reclaimSurplus() {
	short := -p.free
	for i := range p.topologies {
		short += p.topologies[i].lacking()
	}
	if short <= 0 || p.heldBack() { // A slot whose worker has died is free again in the next pass.
		return
	}
	for i := range p.topologies {
		for ; short > 0 && p.hasSurplus(&p.topologies[i]); short-- {
			p.mergeWorker(int32(i))
		}
	}
}

// hasSurplus reports whether a topology with keyed state has more workers than it asked for, and is not being recovered or drained.
func (p *pass) hasSurplus(w *wish) bool {
	unsettled := func(s slotRef) bool { return p.slots[s].node < 0 || p.nodes[p.slots[s].node].barred }
	return w.stateful && w.requested > 0 && len(w.used) > w.requested && w.unplaced == 0 &&
		!slices.ContainsFunc(w.used, unsettled) && len(w.layouts()) == 1
}

// mergeWorker moves the executors of a topology's smallest worker to its next smallest, so that only one other worker restarts. A worker
// on a slow node is the first to go and the last to grow.
func (p *pass) mergeWorker(i int32) {
	w := &p.topologies[i]
	slow := func(s slotRef) bool { return p.nodes[p.slots[s].node].slow }
	bySize := func(a, b slotRef) int {
		return cmp.Or(cmp.Compare(p.slots[a].count, p.slots[b].count), cmp.Compare(b, a))
	}
	from := slices.MinFunc(w.used, func(a, b slotRef) int { return cmp.Or(falseFirst(slow(b), slow(a)), bySize(a, b)) })
	p.release(w, map[slotRef]bool{from: true})
	to := slices.MinFunc(w.used, func(a, b slotRef) int { return cmp.Or(falseFirst(slow(a), slow(b)), bySize(a, b)) })
	for e, s := range w.place {
		if s == none {
			p.take(i, e, to)
		}
	}
	w.workers = len(w.used)
	w.had = len(w.used)
}
