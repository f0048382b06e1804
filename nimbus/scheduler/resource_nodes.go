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

// defaultRack is the rack name that Storm gives to a host without a known rack.
const defaultRack = "/default-rack"

// group is a node in the tree of the cluster, its racks, their hosts and their supervisors. The resources and counts of a group are the
// sums over its children.
type group struct {
	name     string
	parent   *group
	children []*group // sorted by name
	// position is the group's index in parent.children.
	position int32
	// capacity is the group's total resources, and free is the unused part. free is never negative, even if running workers exceed a
	// supervisor's capacity.
	capacity, free amounts
	vacant         int

	// The next fields are set for supervisors only. balance is the capacity minus all charges, and unlike free it may be negative. fetching
	// is the number of bytes of lost state that the supervisor must fetch. vacantAtFirst is the number of vacant slots before any
	// placement, and is set only for the supervisors in ledger.lastResort.
	node          *node
	index         int32
	balance       amounts
	fetching      int64
	vacantAtFirst int
	standbyJVMs   bool

	// The next fields belong to the current search. executors counts the searched topology's executors in the group. known is true if the
	// group is in search.own. listed is true for a supervisor in search.favored or search.shunned, which the ranking skips.
	executors     int32
	known, listed bool
	// rankedIn equals the current ranking's stamp if beginRanking has already added this group, so that completeRanking does not add it
	// again.
	rankedIn int32
	ranking  ranking
}

// ranking is the order in which a search tries a group's children. The order is computed only as far as it is needed, because most
// executors fit where their topology already runs, and sorting a thousand hosts for each executor would take most of a pass.
type ranking struct {
	stamp int32
	// whole is a copy of the group's free resources from when the ranking began.
	whole   amounts
	sorted  []*group
	pending candidates
	// complete is true if the children without executors of the topology have been added to pending.
	complete bool
	// begun is the number of children that had executors of the topology when the ranking began. Once the search has backtracked, pending
	// is an unordered list that starts with these children, and roomy is the heap in which walkWithRoom sorts them.
	begun int
	roomy candidates
}

// candidate is a group with the keys by which it is ranked. Higher values of executors, first and second come first, and the lower position
// breaks a tie.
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

// Pop removes the last candidate and returns only its group, because a pointer becomes an interface value without an allocation.
func (c *candidates) Pop() any {
	last := (*c)[len(*c)-1].group
	*c = (*c)[:len(*c)-1]
	return last
}

// offered maps a key of Supervisor.Resources to its index in amounts. It returns firstGeneric for every generic resource, and -1 for a key
// that the scheduler ignores.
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

// charge subtracts an amount of one resource from a supervisor, and from its host, its rack and the cluster. A negative amount is a refund.
func (g *group) charge(resource int, amount float64) {
	g.balance[resource] -= amount
	change := max(g.balance[resource], 0) - g.free[resource]
	for above := g; above != nil; above = above.parent {
		above.free[resource] += change
	}
}

// walk calls visit for the supervisors below g, the best first, until visit returns true. It reports whether visit did so.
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

// walkWithRoom visits the children of g in the same order as walk, but sorts only the children that have the resources for the current
// executor. This saves time in a search that backtracks, which ranks again at each step while nearly all supervisors are full.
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

// beginRanking starts the ranking of a group's children with the children that already run executors of the topology, because they come
// first. The other children can be ranked later with the same result, as nothing is placed on them before they are reached.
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

// completeRanking adds the children that beginRanking has left out to the group's ranking. It skips the children without a vacant slot,
// because they could take no executor.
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

// rankNext appends the next best child to the sorted part of the group's ranking. It returns false if no child is left.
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

// candidate computes the sort keys of a group from its share of each resource that is free in its parent (whole). The keys are the average
// share and the smallest share. A generic resource that the executor does not need counts against the group, which saves machines with rare
// resources for the executors that need them.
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
