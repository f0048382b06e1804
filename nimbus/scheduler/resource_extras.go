// SPDX-License-Identifier: Apache-2.0

// This file holds the steps of the resource-aware scheduler that Storm's scheduler does not have.

package scheduler

import (
	"cmp"
	"fmt"
	"iter"
	"math"
	"slices"
)

// obstacle returns a reason why no search can place a topology, or "" if it finds none. These quick checks avoid a long, futile search in
// every pass while the topology waits. If mayEvict is true, other topologies could be evicted, so the checks assume an empty cluster.
func (l *ledger) obstacle(j *job, mayEvict bool) string {
	waiting, heap := make([]float64, len(j.components)), 0.0
	for _, k := range j.waitingItems() {
		waiting[j.items[k].index]++
		heap += j.items[k].heap
	}
	for _, c := range j.components {
		own := c.heap
		for _, r := range c.regions {
			own += r.heap
		}
		if waiting[c.index] > 0 && own > j.maxHeap {
			return fmt.Sprintf("an executor of %s needs %s MB of heap, and topology.worker.max.heap.size.mb is %s", c.name, amountText(own), amountText(j.maxHeap))
		}
	}
	workers, slots := 1, l.root.vacant
	if j.oneExecutor {
		workers = j.unplaced
	} else if heap > 0 {
		workers = max(int(math.Ceil(heap/j.maxHeap)), j.workersForLargest(waiting))
	}
	if q := j.demand.Quota; q.Workers > 0 && (len(j.used)+workers > q.Workers || !mayEvict && l.quotas[q.Name]+workers > q.Workers) {
		return fmt.Sprintf("it needs at least %d more workers, and %s has %d of the %d that it is granted", workers, q.Name, l.quotas[q.Name], q.Workers)
	}
	if mayEvict {
		slots = len(l.slots)
	}
	if workers > slots {
		return fmt.Sprintf("it needs at least %d more workers, and %d slots are free", workers, l.root.vacant)
	}
	for _, c := range j.components {
		room := 0.0
		for i := 0; i < len(l.supervisors) && room < waiting[c.index]; i++ {
			room += l.supervisors[i].roomFor(c, mayEvict)
		}
		if room < waiting[c.index] {
			return fmt.Sprintf("the supervisors have room for at most %.0f of the %.0f waiting executors of %s", room, waiting[c.index], c.name)
		}
	}
	return l.sharedObstacle(j, waiting, mayEvict)
}

// sharedObstacle returns a reason why a topology cannot be placed if each of its components would fit alone, but the supervisors lack room
// for all of them together. Otherwise it returns "". For each requested amount of a resource, it compares the number of executors that
// request at least that amount with the number of these executors that the supervisors can take. waiting holds the number of unplaced
// executors of each component.
func (l *ledger) sharedObstacle(j *job, waiting []float64, mayEvict bool) string {
	probe := &component{need: l.newAmounts()}
	for r := range probe.need {
		for amount, count := range j.atLeast(waiting, func(c *component) float64 { return c.need[r] }) {
			probe.need[r] = amount
			room := 0.0
			for i := 0; i < len(l.supervisors) && room < count; i++ {
				room += l.supervisors[i].roomFor(probe, mayEvict)
			}
			if room < count {
				unit := append([]string{"MB of memory", "% CPU"}, l.generic...)[r]
				return fmt.Sprintf("the supervisors have room for at most %.0f of the %.0f waiting executors that need %s %s or more", room, count, amountText(amount), unit)
			}
		}
		probe.need[r] = 0
	}
	return ""
}

// workersForLargest returns a lower bound for the number of new workers that the topology needs. The bound follows from how many executors
// of each heap size fit into one worker. waiting holds the number of unplaced executors of each component.
func (j *job) workersForLargest(waiting []float64) (workers int) {
	for heap, count := range j.atLeast(waiting, func(c *component) float64 { return c.heap }) {
		workers = max(workers, int(math.Ceil(count/math.Floor(j.maxHeap/heap))))
	}
	return workers
}

// atLeast yields each distinct positive request among the unplaced executors, the largest first, with the number of unplaced executors that
// request at least as much. size returns a component's request, such as its heap, and waiting holds each component's number of unplaced
// executors.
func (j *job) atLeast(waiting []float64, size func(*component) float64) iter.Seq2[float64, float64] {
	return func(yield func(float64, float64) bool) {
		list := slices.DeleteFunc(slices.Clone(j.components), func(c *component) bool { return waiting[c.index] == 0 || size(c) == 0 })
		slices.SortFunc(list, func(a, b *component) int { return cmp.Compare(size(b), size(a)) })
		count := 0.0
		for i, c := range list {
			count += waiting[c.index]
			if (i+1 == len(list) || size(list[i+1]) < size(c)) && !yield(size(c), count) {
				return
			}
		}
	}
}

// roomFor returns an upper bound for the number of a component's executors that a supervisor can take. If empty is true, it assumes that
// the supervisor runs nothing.
func (g *group) roomFor(c *component, empty bool) float64 {
	have := g.free
	if empty {
		have = g.capacity
	} else if g.vacant == 0 {
		return 0
	}
	room := float64(cmp.Or(c.perNode, math.MaxInt32))
	for r, need := range c.need {
		if need > 0 {
			room = min(room, math.Floor(have[r]/need))
		}
	}
	return room
}

// bestSearch searches for a placement, and reports whether it found one. If the topology has lost more keyed state than one supervisor
// should fetch (Spread.Above), it first tries to divide the state among several supervisors, and doubles the bytes allowed per supervisor
// after each failure. Otherwise, or if all these tries fail, it runs Storm's search.
func (l *ledger) bestSearch(j *job) (*search, bool) {
	sequence := j.executorOrder()
	lost := int64(0)
	for _, k := range sequence {
		lost += int64(j.items[k].state.Lost)
	}
	if share := int64(j.spread.Above); share > 0 && share < lost {
		most := len(j.used) + l.root.vacant
		// Extra workers for fetching lost state must not take slots that other topologies' unplaced executors may need.
		for i := range l.jobs {
			if &l.jobs[i] != j {
				most -= l.jobs[i].unplaced
			}
		}
		for most = min(most, cmp.Or(j.spread.Most, most)); share < lost && most > 0; share *= 2 {
			s, ok := l.runSearch(j, sequence, approach{greedy: true, maxFetch: share, maxWorkers: most})
			if ok {
				return s, true
			}
			s.undo()
		}
	}
	return l.runSearch(j, sequence, approach{})
}

// restore returns an evicted or rebalanced topology to its previous slots if it still fits there, so that its workers keep running. This is
// worthwhile because Storm's algorithm often evicts more topologies than turn out to be necessary.
func (l *ledger) restore(j *job) {
	if j.unplaced == 0 && slices.Contains(j.before, none) {
		return
	}
	now := l.unassignAll(j)
	for k, s := range j.before {
		if s == none {
			continue
		}
		if owner := l.slots[s].owner; owner != -1 && owner != j.index || !l.fits(j, &j.items[k], s) {
			l.unassignAll(j)
			l.assignAll(j, now)
			return
		}
		l.assign(j, k, s)
	}
	j.evictedBy = ""
	if j.unplaced == 0 {
		j.status = ""
	}
}

// repack tries once more to place a topology, this time with the largest executors first. That often succeeds where Storm's order, which
// follows the streams, has left only gaps that are too small.
func (l *ledger) repack(j *job) {
	if !l.newBudget(j).covered() {
		return
	}
	size := make([]float64, len(j.components))
	for _, c := range j.components {
		for r, need := range c.need {
			if need > 0 {
				size[c.index] = max(size[c.index], need/l.root.free[r])
			}
		}
	}
	sequence := j.waitingItems()
	slices.SortStableFunc(sequence, func(a, b int) int { return cmp.Compare(size[j.items[b].index], size[j.items[a].index]) })
	s, ok := l.runSearch(j, sequence, approach{greedy: true, repacking: true})
	if !ok {
		s.undo()
		return
	}
	j.status = s.success()
}

// Room tells where executors can migrate without exceeding a limit of the resource-aware scheduler. It is not safe for concurrent use.
type Room struct{ l *ledger }

// NewRoom returns a Room for the resources that the current assignments leave free. It fails on the same inputs as Schedule.
func NewRoom(in Input) (*Room, error) {
	p, err := newResourcePass(in)
	if err != nil {
		return nil, err
	}
	return &Room{newLedger(p, in)}, nil
}

// Takes reports whether the given running executors of topology id may all move to a slot. The slot must be vacant or have a worker of the
// same topology. The call reserves nothing.
func (r *Room) Takes(id string, executors []Executor, to Slot) bool {
	l := r.l
	i := slices.IndexFunc(l.inputs, func(a inputTopology) bool { return a.id == id })
	n, present := l.index[to.Node]
	if i < 0 || !present {
		return false
	}
	j, node := &l.jobs[i], &l.nodes[n]
	at := slices.IndexFunc(l.slots[node.first:node.end], func(s slot) bool { return s.Port == to.Port && (s.owner == -1 || s.owner == j.index) })
	if at < 0 {
		return false
	}
	target, from := node.first+slotRef(at), map[int]slotRef{}
	for _, e := range executors {
		if k, ok := slices.BinarySearchFunc(j.executors, e, compareExecutors); ok && j.place[k] != none {
			from[k] = j.place[k]
			l.unassign(j, k)
		}
	}
	fits := len(from) == len(executors)
	for k := range from {
		fits = fits && l.fits(j, &j.items[k], target)
		l.assign(j, k, target)
	}
	fits = fits && l.staysIsolated(j, l.supervisors[n])
	for k, s := range from {
		l.unassign(j, k)
		l.assign(j, k, s)
	}
	return fits
}

// staysIsolated reports whether a topology that now also runs on supervisor n obeys the round-robin strategy: the topology is within its
// limit of machines, and n runs no other topology. It is always true for other strategies.
func (l *ledger) staysIsolated(j *job, n *group) bool {
	if j.strategy != roundRobinStrategy {
		return true
	}
	nodes := map[string]bool{}
	for _, s := range j.used {
		nodes[l.slots[s].Node] = true
	}
	return len(nodes) <= j.machines && l.exclusive(j, n)
}
