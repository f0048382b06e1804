// SPDX-License-Identifier: Apache-2.0

// This file keeps executors with large states on the supervisors that hold those states. Anywhere else, such an executor would wait for
// the whole state, because it may not commit while its former primary runs. The rules are:
//
//   - An executor goes to its State.Holder if that has room for it, even if it is slow or blacklisted.
//   - The default scheduler does not deal the executors of such a topology anew in order to even out its workers. Only a rebalance does.
//   - Executors for which no slot is free join the topology's other workers instead.

package scheduler

import (
	"cmp"
	"slices"
)

// hasLargeStates reports whether a placed executor has large states.
func (w *wish) hasLargeStates() bool {
	if len(w.states) == 0 {
		return false
	}
	for k, s := range w.place {
		if s != none && w.state(k).Large {
			return true
		}
	}
	return false
}

// returning lists the executors that are away from a holder that can run them, by the index of its node.
func (p *pass) returning(w *wish) map[int32][]int {
	if len(w.states) == 0 {
		return nil
	}
	away := map[int32][]int{}
	unfit := p.unfitNodes(w)
	for k, s := range w.place {
		n, present := p.index[w.state(k).Holder]
		if !present || slices.Contains(unfit, n) {
			continue
		}
		if s == none || p.slots[s].node != n {
			away[n] = append(away[n], k)
		}
	}
	return away
}

// returnToHolders moves the executors of a wish to their holders. A holder gets a share of the workers that matches its share of the
// large states.
func (p *pass) returnToHolders(w *wish, books account) {
	away := p.returning(w)
	if len(away) == 0 {
		return
	}
	large := 0
	for k := range w.executors {
		if w.state(k).Large {
			large++
		}
	}
	workers := w.workers
	if w.flow != nil {
		workers = w.flow.Workers
	}
	for n := range int32(len(p.nodes)) {
		if len(away[n]) == 0 {
			continue
		}
		share := max(1, workers*len(away[n])/max(large, 1))
		present := p.replicasOn(w, n)
		for _, k := range away[n] {
			own := w.replicaOf(k)
			if present[1-own] {
				continue
			}
			if moveToAny(w, books, k, p.offersOn(w, n, share)) {
				present[own] = true
				w.returned = true
			}
		}
	}
}

// replicasOn reports which replicas of a dataflow the machine of node n has or gets.
func (p *pass) replicasOn(w *wish, n int32) (present [maxReplicas]bool) {
	f := w.flow
	if f == nil {
		return present
	}
	host := p.nodes[n].host
	for r := range present {
		for at := range f.assigned[r] {
			present[r] = present[r] || p.hostOf(f, at) == host
		}
	}
	for k, s := range w.place {
		if s != none && p.hostOf(f, p.slots[s].Slot) == host {
			present[f.stages[k].Replica] = true
		}
	}
	return present
}

// replicaOf returns the replica of a dataflow to which task k belongs, and 0 for other topologies.
func (w *wish) replicaOf(k int) int {
	if w.flow == nil {
		return 0
	}
	return w.flow.stages[k].Replica
}

// offersOn returns the slots of node n that a wish may use, the best first. Free slots come first until it has share workers there.
func (p *pass) offersOn(w *wish, n int32, share int) []slotRef {
	var own, free []slotRef
	for s := p.nodes[n].first; s < p.nodes[n].end; s++ {
		switch {
		case p.givable(s):
			free = append(free, s)
		case slices.Contains(w.used, s) && !p.slots[s].dead:
			own = append(own, s)
		}
	}
	slices.SortStableFunc(own, func(a, b slotRef) int { return cmp.Compare(p.slots[a].count, p.slots[b].count) })
	if len(own) < share {
		return slices.Concat(free, own)
	}
	return slices.Concat(own, free)
}

// moveToAny moves executor k to the first of some slots on which it fits, and reports whether there was one.
func moveToAny(w *wish, books account, k int, offers []slotRef) bool {
	to := w.place[k]
	if to != none {
		books.lift(k)
	}
	at := slices.IndexFunc(offers, func(s slotRef) bool { return books.fits(k, s) })
	if at >= 0 {
		to = offers[at]
	}
	if to != none {
		books.put(k, to)
	}
	return at >= 0
}

// regroup is returnToHolders for the default scheduler, which counts workers. It also ends the workers that the executors have left,
// unless these hold large states.
func (p *pass) regroup(i int32) {
	w := &p.topologies[i]
	if len(p.returning(w)) == 0 {
		return
	}
	books := slotAccount{p, i}
	p.withinLimit(w, books, func(before []slotRef) {
		p.returnToHolders(w, books)
		p.release(w, p.leftBehind(w, before))
	})
}

// withinLimit calls move with the present places, and restores those if it takes the topology beyond the site's limit of workers.
func (p *pass) withinLimit(w *wish, books account, move func(before []slotRef)) {
	before := slices.Clone(w.place)
	returned := w.returned
	limit := max(w.spread.Most, p.plannedWorkers(w))
	move(before)
	if w.spread.Most == 0 || p.plannedWorkers(w) <= limit {
		return
	}
	for k, s := range w.place {
		if s != none {
			books.lift(k)
		}
	}
	for k, s := range before {
		if s != none {
			books.put(k, s)
		}
	}
	w.returned = returned
}

// plannedWorkers counts the workers that the topology of a wish has or may still take, on all its engines.
func (p *pass) plannedWorkers(w *wish) (sum int) {
	if w.flow != nil {
		return w.plannedForReplicas()
	}
	for k := range p.topologies {
		if o := &p.topologies[k]; o.last == w.last {
			sum += len(o.used) + o.lacking()
		}
	}
	return sum
}

// plannedForReplicas is plannedWorkers for a dataflow, in which a replica takes its share even if the other has more than its own.
func (w *wish) plannedForReplicas() (sum int) {
	for r := range w.flow.replicas {
		own := map[slotRef]bool{}
		waiting := 0
		for k, s := range w.place {
			switch {
			case w.flow.stages[k].Replica != r:
			case s == none:
				waiting++
			default:
				own[s] = true
			}
		}
		sum += max(len(own), min(w.flow.wanted(r), len(own)+waiting))
	}
	return sum
}

// leftBehind returns the slots that have lost an executor since before, and now have only such that are not with their holders.
func (p *pass) leftBehind(w *wish, before []slotRef) map[slotRef]bool {
	left := map[slotRef]bool{}
	for k, s := range before {
		if s != none && s != w.place[k] && p.slots[s].count > 0 {
			left[s] = true
		}
	}
	for k, s := range w.place {
		if s != none && w.state(k).Holder == p.slots[s].Node {
			delete(left, s)
		}
	}
	return left
}

// joinWorkers gives the waiting executors of a topology with large states to its workers. It leaves them waiting if the topology lacks
// a worker, and the next pass will have more free slots.
func (p *pass) joinWorkers(i int32) {
	w := &p.topologies[i]
	if w.flow != nil || w.unplaced == 0 || !w.hasLargeStates() {
		return
	}
	if w.lacking() > 0 && p.heldBack() {
		return
	}
	fetching := map[slotRef]uint64{}
	for k, s := range w.place {
		if s != none {
			continue
		}
		state := w.state(k)
		usable := slices.DeleteFunc(slices.Clone(w.used), func(s slotRef) bool {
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

// awaitsOwnWorker reports whether joinWorkers has left executors waiting that can join a worker in the next pass. In this one, its slot
// is hidden because some of its executors have died.
func (p *pass) awaitsOwnWorker(w wish) bool {
	hidden := func(s slotRef) bool { return p.slots[s].dead }
	return w.flow == nil && w.unplaced > 0 && slices.ContainsFunc(w.used, hidden) && w.hasLargeStates()
}
