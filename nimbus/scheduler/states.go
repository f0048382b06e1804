// SPDX-License-Identifier: Apache-2.0

// This file places executors that have keyed state. A state is fetched from many peers at once, so the receiver's network link is the
// bottleneck. A supervisor can only receive states of its own layout.

package scheduler

import (
	"cmp"
	"maps"
	"slices"
)

// State describes the keyed states of one executor.
type State struct {
	// Lost is their size in bytes on a supervisor that was lost.
	Lost uint64
	// Layout is that of the supervisors that have them; 0 fits all.
	Layout int
	// Large is true if a copy of them would take long; see holders.go.
	Large bool
	// Holder is the supervisor on which the executor should run because it has these large states, or "".
	Holder string
}

// Spread gives a topology more workers than it asked for, so that its lost states are recovered over more network links. The extra workers
// stay until a rebalance, or until another topology lacks slots.
type Spread struct {
	// Above is the most bytes that one worker should have to fetch, or 0 for no limit.
	Above uint64
	// Most is the maximum number of workers, or 0 for no limit.
	Most int
}

func (plan *topologyPlan) state(e int) State { return plan.states[plan.executors[e]] }

// layouts returns the layouts of a topology's states in ascending order, or just 0 if no state has one.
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

func (n *node) fits(layout int) bool { return layout == 0 || n.layout == 0 || n.layout == layout }

// room counts the free slots for a layout, and the nodes with such slots that are not slow and have nothing to fetch yet.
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

// releaseMisfits frees slots whose supervisor has the wrong layout. A supervisor may get work before it reports its layout.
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

// waiting groups the unplaced executors by layout. Executors without a layout join the first group that has one.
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

// placeStateful is place for a topology with keyed state that may take n more slots. Each layout gets a proportional share, and at least
// one slot.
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

// bySize sorts executors by the bytes they must fetch, largest first, and returns those sizes. If the total is within the Spread's limit,
// all sizes are zero.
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

// surplus returns how many extra slots topology i may take without depriving another topology.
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

// receiversFor returns how many workers, between least and most, should fetch states of these sizes. It adds workers only if that shortens
// the longest fetch by more than an eighth.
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

// deal assigns sizes, sorted in descending order, to n workers. Each goes to the worker with the fewest bytes so far, or, if it is 0, to
// the one with the fewest executors. longest is the largest total.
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

// nextReceivers is nextSlots for workers that fetch state. It prefers the node with the fewest fetches for any topology, and then the one
// with the most free slots. n must not exceed the free slots for the layout.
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

// receivesBefore orders nodes for nextReceivers; slow ones come last there too.
func (n *node) receivesBefore(other *node) bool {
	if n.slow != other.slow {
		return other.slow
	}
	return n.fetches < other.fetches
}
