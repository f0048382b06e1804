// SPDX-License-Identifier: Apache-2.0

// This file arranges the supervisors by rack and host, and ranks them for an executor as Storm's NodeSorterHostProximity does.

package scheduler

import (
	"cmp"
	"container/heap"
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/javacompat"
)

// defaultRack is Storm's name for the rack of a host that has none.
const defaultRack = "/default-rack"

// group is the cluster, a rack, a host or a supervisor. Its amounts and counts are the sums of its children's.
type group struct {
	name     string
	parent   *group
	children []*group // by name
	// position is its index in parent.children.
	position int32
	// free is never negative, even if running workers exceed a supervisor's capacity.
	capacity, free amounts
	vacant         int

	// The next fields are for supervisors only. balance is like free, but may be negative. fetching is in bytes.
	node          *node
	index         int32
	balance       amounts
	fetching      int64
	vacantAtFirst int
	standbyJVMs   bool

	// The next fields belong to the current search. executors counts those of its topology. known is true if the group is in
	// search.own, and listed if it is a supervisor that has a fixed place before or after the ranked ones.
	executors     int32
	known, listed bool
	// rankedIn is the stamp of the last ranking of its parent in which it had executors.
	rankedIn int32
	ranking  ranking
}

// ranking is the order of a group's children. It is worked out only as far as it is needed, because most executors fit where their
// topology already runs, and sorting a thousand hosts for each of them would take most of a pass.
type ranking struct {
	stamp int32
	// whole is what the group had free when the ranking began.
	whole   amounts
	sorted  []*group
	pending candidates
	// complete is true if the children without executors of the topology have been added to pending.
	complete bool
	// After a backtrack, pending is an unordered list whose first begun entries have executors; see walkWithRoom.
	begun int
	roomy candidates
}

// candidate is a group with its sort keys. Higher keys come first.
type candidate struct {
	group               *group
	executors, position int32
	first, second       float64
}

// candidates implements heap.Interface.
type candidates []candidate

func (c *candidates) Len() int      { return len(*c) }
func (c *candidates) Swap(i, j int) { (*c)[i], (*c)[j] = (*c)[j], (*c)[i] }

func (c *candidates) Less(i, j int) bool {
	a, b := &(*c)[i], &(*c)[j]
	switch {
	case a.executors != b.executors:
		return a.executors > b.executors
	case a.first != b.first:
		return a.first > b.first
	case a.second != b.second:
		return a.second > b.second
	}
	return a.position < b.position
}

func (c *candidates) Push(x any) {
	if next, ok := x.(candidate); ok {
		*c = append(*c, next)
	}
}

// Pop returns only the group, which needs no allocation.
func (c *candidates) Pop() any {
	last := (*c)[len(*c)-1].group
	*c = (*c)[:len(*c)-1]
	return last
}

// offered returns the index in amounts of an entry of Supervisor.Resources, or firstGeneric for any generic resource, or -1.
func offered(name string) int {
	switch name {
	case "memory.mb", config.SupervisorMemoryCapacityMb:
		return memory
	case "cpu.pcore.percent", config.SupervisorCpuCapacity:
		return cpu
	case "onheap.memory.mb", "offheap.memory.mb":
		return -1
	}
	return firstGeneric
}

// readSupervisors builds the tree of groups, with all resources free.
func (l *ledger) readSupervisors(list []Supervisor) {
	names := map[string]bool{}
	for i := range list {
		for name := range list[i].Resources {
			if offered(name) == firstGeneric {
				names[name] = true
			}
		}
	}
	l.generic = slices.Sorted(maps.Keys(names))
	l.root, l.hosts, l.supervisors = l.newGroup("", nil), make(map[string]*group, len(list)), make([]*group, len(list))
	byIndex := make([]*Supervisor, len(list))
	for i := range list {
		byIndex[l.index[list[i].ID]] = &list[i]
	}
	racks := map[string]*group{}
	for i, s := range byIndex {
		if l.hosts[s.Host] == nil {
			rack := cmp.Or(s.Rack, defaultRack)
			if racks[rack] == nil {
				racks[rack] = l.newGroup(rack, l.root)
			}
			l.hosts[s.Host] = l.newGroup(s.Host, racks[rack])
		}
		l.supervisors[i] = l.newSupervisor(s, int32(i))
	}
	l.root.sortChildren()
	for _, barred := range [...]bool{false, true} {
		for _, n := range l.supervisors {
			if n.node.barred == barred && (barred || n.node.slow) {
				l.lastResort = append(l.lastResort, n)
			}
		}
	}
}

func (l *ledger) newGroup(name string, parent *group) *group {
	g := &group{name: name, parent: parent, capacity: l.newAmounts(), free: l.newAmounts()}
	if parent != nil {
		parent.children = append(parent.children, g)
	}
	return g
}

func (l *ledger) newSupervisor(s *Supervisor, index int32) *group {
	n := l.newGroup(s.ID, l.hosts[s.Host])
	n.node, n.index, n.balance = &l.nodes[index], index, l.newAmounts()
	for name, amount := range s.Resources {
		r := offered(name)
		if r == firstGeneric {
			k, _ := slices.BinarySearch(l.generic, name)
			r += k
		}
		if r >= 0 {
			n.balance[r] = max(n.balance[r], roundUp(amount))
		}
	}
	for g := n; g != nil; g = g.parent {
		g.capacity.add(n.balance, 1)
		g.free.add(n.balance, 1)
	}
	return n
}

func (g *group) sortChildren() {
	slices.SortFunc(g.children, func(a, b *group) int { return javacompat.Compare(a.name, b.name) })
	for i, child := range g.children {
		child.position = int32(i)
		child.sortChildren()
	}
}

// charge takes an amount of one resource from a supervisor. A negative amount gives it back.
func (g *group) charge(resource int, amount float64) {
	g.balance[resource] -= amount
	change := max(g.balance[resource], 0) - g.free[resource]
	for above := g; above != nil; above = above.parent {
		above.free[resource] += change
	}
}

// walk calls visit for the supervisors below g, best first, until it returns true.
func (s *search) walk(g *group, visit func(*group) bool) bool {
	switch {
	case g.node != nil:
		return !g.listed && visit(g)
	case len(g.children) == 1:
		return s.walk(g.children[0], visit)
	case g.ranking.stamp != s.rankings:
		s.beginRanking(g)
	}
	if s.backtracks > 0 {
		return s.walkWithRoom(g, visit)
	}
	r := &g.ranking
	for i := 0; i < len(r.sorted) || s.rankNext(g); i++ {
		if s.walk(r.sorted[i], visit) {
			return true
		}
	}
	return false
}

// walkWithRoom visits the children of g in the same order as walk, but sorts only those that have the resources for the current executor.
// A search that backtracks ranks again for each state, and nearly all supervisors are full by then.
func (s *search) walkWithRoom(g *group, visit func(*group) bool) bool {
	r, it := &g.ranking, &s.job.items[s.sequence[s.at]]
	among := func(list candidates) bool {
		r.roomy = r.roomy[:0]
		for i := range list {
			if s.hasRoom(list[i].group, it) {
				r.roomy = append(r.roomy, list[i])
			}
		}
		heap.Init(&r.roomy)
		for len(r.roomy) > 0 {
			if next, ok := heap.Pop(&r.roomy).(*group); ok && s.walk(next, visit) {
				return true
			}
		}
		return false
	}
	if among(r.pending[:r.begun]) {
		return true
	}
	if !r.complete {
		s.completeRanking(g)
	}
	return among(r.pending[r.begun:])
}

// beginRanking starts the ranking of a group's children with those that have executors of the topology, because they come first. The
// others can be ranked later with the same result, as nothing is placed on them before they are reached.
func (s *search) beginRanking(g *group) {
	r := &g.ranking
	*r = ranking{stamp: s.rankings, whole: append(r.whole[:0], g.free...), sorted: r.sorted[:0], pending: r.pending[:0], roomy: r.roomy}
	for _, child := range s.own {
		if child.parent == g && child.executors > 0 {
			child.rankedIn = s.rankings
			r.pending = append(r.pending, s.candidate(child, r.whole))
		}
	}
	r.begun = len(r.pending)
	if s.backtracks == 0 {
		heap.Init(&r.pending)
	}
}

// completeRanking adds the remaining children. Those without a vacant slot could take nothing, so it leaves them out.
func (s *search) completeRanking(g *group) {
	r := &g.ranking
	for _, child := range g.children {
		if child.rankedIn != s.rankings && child.vacant > 0 {
			r.pending = append(r.pending, s.candidate(child, r.whole))
		}
	}
	r.complete = true
	if s.backtracks == 0 {
		heap.Init(&r.pending)
	}
}

// rankNext appends the next best child to the group's ranking, and reports whether there was one.
func (s *search) rankNext(g *group) bool {
	r := &g.ranking
	if len(r.pending) == 0 && !r.complete {
		s.completeRanking(g)
	}
	if len(r.pending) == 0 {
		return false
	}
	next, ok := heap.Pop(&r.pending).(*group)
	r.sorted = append(r.sorted, next)
	return ok
}

// candidate computes the sort keys of a group: the average and the smallest of its shares in the free resources of its parent. A generic
// resource that the executor does not need counts against the group, which saves rare machines for those who need them.
func (s *search) candidate(g *group, whole amounts) candidate {
	sum, least, counted := 0.0, 1.0, 0.0
	for r, all := range whole {
		if all == 0 {
			continue
		}
		share := g.free[r] / all
		if r >= firstGeneric && s.rankedFor != nil && s.rankedFor.need[r] == 0 {
			share = -share
		}
		sum, counted = sum+share, counted+1
		if share < least {
			least = share
		}
	}
	c := candidate{group: g, executors: g.executors, position: g.position, first: sum * 100 / max(counted, 1), second: least * 100}
	switch s.job.strategy {
	case oldDefaultStrategy:
		c.first, c.second = c.second, c.first
	case oldGenericStrategy:
		c.second = 0
	}
	return c
}
