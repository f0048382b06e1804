// SPDX-License-Identifier: Apache-2.0

// This file places executors that have keyed state. A state is fetched from many peers at once, so the receiver's network link is the
// bottleneck. A supervisor can only receive states of its own layout, which is its version of the replication protocol.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// State describes the keyed states of one executor.
type State struct {
	// Lost is the size in bytes of the executor's states that were on a lost supervisor, and that its new supervisor must fetch.
	Lost uint64
	// Layout is the Supervisor.Layout of the supervisors that store the states. 0 means that any supervisor can host the states.
	Layout int
	// Large is true if copying the states to another supervisor would take long, so that the scheduler avoids moving the executor.
	Large bool
	// Holder is the id of the primary that stores the large states, and on which the executor should therefore run. It is "" if the
	// executor is tied to no supervisor.
	Holder string
}

// Spread gives a topology more workers than it asked for, so that its lost states are recovered over more network links. The extra workers
// stay until a rebalance, or until another topology lacks slots.
type Spread struct {
	// Above is the maximum number of bytes that one worker should have to fetch. 0 sets no limit, so no workers are added.
	Above uint64
	// Most is the maximum number of the topology's workers, including the extra workers, or 0 for no limit.
	Most int
}

func (plan *topologyPlan) state(e int) State { return plan.states[plan.executors[e]] }

// layouts returns the distinct layouts of a plan's states in ascending order. If any supervisor can host all the states, the only entry is
// 0.
func (plan *topologyPlan) layouts() []int {
	var all []int
	for e := range plan.executors {
		if l := plan.state(e).Layout; l != 0 && !slices.Contains(all, l) {
			all = append(all, l)
		}
	}
	if all == nil {
		return []int{0}
	}
	slices.Sort(all)
	return all
}

// fits reports whether the node can host a keyed state with the given layout.
func (n *node) fits(layout int) bool { return layout == 0 || n.layout == 0 || n.layout == layout }

// room returns the number of free slots on the nodes that can host states of a layout. idle counts the nodes with such a slot that are not
// slow and have no state to fetch yet, and so could speed up a recovery.
func (p *pass) room(layout int) (slots, idle int) {
	for i := range p.nodes {
		if n := &p.nodes[i]; n.free > 0 && n.fits(layout) {
			slots += int(n.free)
			if n.fetches == 0 && !n.slow {
				idle++
			}
		}
	}
	return slots, idle
}

// releaseMisfits frees the plan's slots whose supervisor cannot host the layout of an executor's state. This happens because a supervisor
// may get work before it has reported its layout.
func (p *pass) releaseMisfits(plan *topologyPlan) {
	if len(plan.states) == 0 {
		return
	}
	drop := map[slotRef]bool{}
	for e, s := range plan.place {
		if s != none && p.slots[s].node >= 0 && !p.nodes[p.slots[s].node].fits(plan.state(e).Layout) {
			drop[s] = true
		}
	}
	p.release(plan, drop)
}

// waiting returns the indices of the unplaced executors, grouped by the layout of their states. Executors without a layout join the group
// of the first unplaced executor that has a layout.
func (plan *topologyPlan) waiting() map[int][]int {
	first := 0
	for e, s := range plan.place {
		if s == none {
			first = cmp.Or(first, plan.state(e).Layout)
		}
	}
	groups := map[int][]int{}
	for e, s := range plan.place {
		if s == none {
			layout := cmp.Or(plan.state(e).Layout, first)
			groups[layout] = append(groups[layout], e)
		}
	}
	return groups
}

// placeStateful places the unplaced executors of plan i, which has keyed state and may take n more slots. The executors of each layout get
// a share of the n slots in proportion to their number, and at least one slot. Executors with much lost state may get extra slots, so that
// more supervisors fetch it in parallel.
func (p *pass) placeStateful(i int32, n int) {
	plan := &p.plans[i]
	groups := plan.waiting()
	left := plan.unplaced
	mayExceedWorkers := plan.workers > 0 && len(plan.layouts()) > 1
	if n <= 0 && !mayExceedWorkers {
		return
	}
	for _, layout := range slices.Sorted(maps.Keys(groups)) {
		group := groups[layout]
		slots, idle := p.room(layout)
		share := max(1, n*len(group)/left)
		n, left = n-share, left-len(group)
		if share = min(share, slots, len(group)); share == 0 {
			continue
		}
		sizes := plan.bySize(group)
		if sizes[0] > 0 {
			share = receiversFor(sizes, plan.spread.Above, share, min(idle, share+p.surplus(i)))
		}
		targets := p.nextReceivers(share, layout)
		to, _ := deal(sizes, share)
		for k, e := range group {
			p.take(i, e, targets[to[k]])
		}
		p.markUsed(targets)
	}
}

// bySize sorts the executors whose indices are in group by the bytes of lost state that they must fetch, largest first, and returns the
// sizes in that order. If one worker may fetch the total (Spread.Above), sizes do not matter, so bySize keeps the order and returns only
// zeros.
func (plan *topologyPlan) bySize(group []int) []uint64 {
	sizes, sum := make([]uint64, len(group)), uint64(0)
	for _, e := range group {
		sum += plan.state(e).Lost
	}
	if plan.spread.Above == 0 || sum <= plan.spread.Above {
		return sizes
	}
	slices.SortStableFunc(group, func(a, b int) int { return cmp.Compare(plan.state(b).Lost, plan.state(a).Lost) })
	for k, e := range group {
		sizes[k] = plan.state(e).Lost
	}
	return sizes
}

// surplus returns how many extra slots plan i may take to recover lost states faster, without exceeding the topology's limit of workers
// (Spread.Most) or taking slots that any plan still needs.
func (p *pass) surplus(i int32) int {
	plan := &p.plans[i]
	free, own := p.free, 0
	for k := range p.plans {
		o := &p.plans[k]
		free -= o.lacking()
		if o.last == plan.last {
			own += len(o.used) + o.lacking()
		}
	}
	if plan.spread.Most > 0 {
		free = min(free, plan.spread.Most-own)
	}
	return free
}

// receiversFor returns how many workers, between least and most, should fetch lost states of the given sizes, which are in descending
// order. enough is the number of bytes that one worker may fetch. Workers are added only while some worker would fetch more, and only if
// that shortens the longest fetch by more than an eighth.
func receiversFor(sizes []uint64, enough uint64, least, most int) int {
	best := least
	_, longest := deal(sizes, best)
	for n := least + 1; n <= min(most, len(sizes)) && longest > max(enough, sizes[0]); n++ {
		if _, l := deal(sizes, n); l < longest-longest/8 {
			best, longest = n, l
		}
	}
	return best
}

// deal distributes executors over n workers, given the sizes of their states in descending order. Each executor goes to the worker with the
// fewest bytes so far, or, if its size is 0, to the worker with the fewest executors. to holds each executor's worker, and longest is the
// largest number of bytes that a worker gets.
func deal(sizes []uint64, n int) (to []int, longest uint64) {
	bytes, counts := make([]uint64, n), make([]uint64, n)
	to = make([]int, len(sizes))
	for k, size := range sizes {
		by := bytes
		if size == 0 {
			by = counts
		}
		to[k] = slices.Index(by, slices.Min(by))
		bytes[to[k]] += size
		counts[to[k]]++
	}
	return to, slices.Max(bytes)
}

// nextReceivers returns n free slots for workers that must fetch states of a layout. It prefers nodes that are not slow, then the node to
// which this pass has given the fewest such workers of any topology, and then the node with the most free slots. n must not exceed the
// number of free slots for the layout.
func (p *pass) nextReceivers(n, layout int) []slotRef {
	order := p.bySpace()
	given := make([]int32, len(p.nodes))
	out := make([]slotRef, n)
	for k := range out {
		best := int32(-1)
		for _, i := range order {
			if given[i] < p.nodes[i].free && p.nodes[i].fits(layout) && (best < 0 || p.nodes[i].receivesBefore(&p.nodes[best])) {
				best = i
			}
		}
		out[k] = p.freeSlot(&p.nodes[best], given[best])
		given[best]++
		p.nodes[best].fetches++
	}
	return out
}

// receivesBefore reports whether n is a better node than other for a worker that must fetch state. A node that is not slow is better than a
// slow node, and otherwise the node to which this pass has given fewer such workers is better.
func (n *node) receivesBefore(other *node) bool {
	if n.slow != other.slow {
		return other.slow
	}
	return n.fetches < other.fetches
}
