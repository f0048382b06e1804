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
	"maps"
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

// returnToHolders moves the executors of a wish to those of their holders that are listed. A holder gets a share of the workers that
// matches its share of the large states.
func (p *pass) returnToHolders(w *wish, books account, holders []int32) {
	away := p.returning(w)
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
	for _, n := range holders {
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
	slices.SortStableFunc(own, p.byExecutors)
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

// regroup is returnWithinLimit for the default scheduler, which counts workers. It ends the workers that the executors have left behind.
func (p *pass) regroup(i int32) {
	w := &p.topologies[i]
	p.returnWithinLimit(w, slotAccount{p, i}, func(left map[slotRef]bool) { p.release(w, left) })
}

// returnWithinLimit is returnToHolders within the site's limit of workers. If the returns to all holders together exceed it, each holder
// is tried alone. vacate gets the result of leftBehind before the workers are counted.
func (p *pass) returnWithinLimit(w *wish, books account, vacate func(left map[slotRef]bool)) {
	holders := slices.Sorted(maps.Keys(p.returning(w)))
	if len(holders) == 0 {
		return
	}
	if p.tryReturn(w, books, holders, vacate) || len(holders) == 1 {
		return
	}
	for one := range slices.Chunk(holders, 1) {
		p.tryReturn(w, books, one, vacate)
	}
}

// tryReturn moves executors to some holders, and reports whether that stays within the limit. If not, it restores all places.
func (p *pass) tryReturn(w *wish, books account, holders []int32, vacate func(left map[slotRef]bool)) bool {
	before := slices.Clone(w.place)
	returned := w.returned
	limit := max(w.spread.Most, p.plannedWorkers(w))
	p.returnToHolders(w, books, holders)
	vacate(p.leftBehind(w, before))
	if w.spread.Most == 0 || p.plannedWorkers(w) <= limit {
		return true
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
	return false
}

// mergeAboveLimit moves the executors on some slots to the other workers of their replica, if the topology has too many workers.
func (p *pass) mergeAboveLimit(w *wish, books account, left map[slotRef]bool) {
	if w.spread.Most == 0 || p.plannedWorkers(w) <= w.spread.Most {
		return
	}
	var others [maxReplicas][]slotRef
	for k, s := range w.place {
		if s == none || left[s] || p.slots[s].node < 0 || p.slots[s].dead {
			continue
		}
		if own := &others[w.replicaOf(k)]; !slices.Contains(*own, s) {
			*own = append(*own, s)
		}
	}
	for k, s := range w.place {
		if left[s] {
			offers := others[w.replicaOf(k)]
			slices.SortStableFunc(offers, p.byExecutors)
			moveToAny(w, books, k, offers)
		}
	}
}

// byExecutors orders slots by the number of their executors.
func (p *pass) byExecutors(a, b slotRef) int { return cmp.Compare(p.slots[a].count, p.slots[b].count) }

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
