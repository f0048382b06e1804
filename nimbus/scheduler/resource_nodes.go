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

// group is the whole cluster, a rack, a host or a supervisor. The groups form a tree with these four levels, and the resources and counts
// of a group are the sums over its children.
type group struct {
	name     string
	parent   *group
	children []*group // the racks, hosts or supervisors directly below the group, sorted by name
	// position is the group's index among its siblings, which are sorted by name. It breaks ties when they are ranked.
	position int32
	// capacity is the group's total resources, and free is the unused part. free is never negative, even if running workers exceed a
	// supervisor's capacity.
	capacity, free amounts
	vacant         int

	// The next fields are set only if the group is a supervisor. balance is its capacity minus all charges, and is negative if it is
	// overcommitted. fetching is the number of bytes of lost state that it must fetch. vacantAtFirst is set only for a slow or blacklisted
	// supervisor: it is the number of vacant slots before any placement, which shows whether the pass has used the supervisor.
	node          *node
	index         int32
	balance       amounts
	fetching      int64
	vacantAtFirst int
	standbyJVMs   bool

	// The next fields belong to the current search.
	// executors counts the searched topology's executors in this supervisor, host or rack. Groups with more executors are tried first.
	// known is true once the search has listed the group among the groups whose count of executors it resets at its end.
	// listed is true for a favored, unfavored, slow or blacklisted supervisor, which is tried before or after the ranked supervisors.
	executors     int32
	known, listed bool
	// rankedIn keeps a group from being ranked twice. A ranking begins with the groups that already run executors of the topology, and
	// stores its number in their rankedIn. When it adds the remaining groups later, it skips the groups that have its number.
	rankedIn int32
	ranking  ranking
}

// ranking is the order in which a search tries the racks of the cluster, the hosts of a rack, or the supervisors of a host. The order is
// computed only as far as it is needed, because most executors fit where their topology already runs, and sorting a thousand hosts for each
// executor would take most of a pass.
type ranking struct {
	stamp int32
	// whole is a copy of the parent group's free resources from when the ranking began. Each child is ranked by its share of these
	// resources.
	whole   amounts
	sorted  []*group
	pending candidates
	// complete is true once the ranking also includes the children that run no executor of the topology. These children are added only when
	// the children with executors have no room.
	complete bool
	// begun is the number of children that had executors of the topology when the ranking began. These children are tried first.
	// roomy is a reused heap for a search that has backtracked. That search saves time by leaving pending unsorted, with the children
	// counted in begun at its start. It sorts only the children that have room for the current executor, by copying them to roomy.
	begun int
	roomy candidates
}

// candidate is a rack, host or supervisor with the keys by which a search ranks it among its siblings. The keys are compared in this order:
// more executors of the topology, a higher value of the field first, a higher value of the field second, and the earlier name (position).
// first is normally the average of the group's percentage shares of its parent's free resources, and second is the smallest of these
// shares.
type candidate struct {
	group               *group
	executors, position int32
	first, second       float64
}

// candidates is a heap (heap.Interface) of racks, hosts or supervisors, with the one that a search should try next on top.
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

// Pop implements heap.Interface. It removes the last entry and returns only the entry's *group, because a pointer becomes an interface
// value without an allocation.
func (c *candidates) Pop() any {
	last := (*c)[len(*c)-1].group
	*c = (*c)[:len(*c)-1]
	return last
}

// offered maps the name of a resource that a supervisor offers to its index in a list of amounts: memory, cpu, or firstGeneric for every
// generic resource. It returns -1 for a name that the scheduler ignores.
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

// readSupervisors builds the tree of racks, hosts and supervisors, with all resources free. It also lists the slow and the blacklisted
// supervisors, which a search tries last.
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

// walk calls visit for the supervisors in g, which is a supervisor, host, rack or the cluster, the best first, until visit returns true. It
// reports whether visit did so. It skips the favored, unfavored, slow and blacklisted supervisors, which the search tries separately.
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

// walkWithRoom calls visit for the supervisors in the host, rack or cluster g, the best first, until visit returns true, and reports
// whether it did. It sorts and enters only the children of g that have the resources for the current executor. This saves time in a search
// that backtracks, which ranks again at each step while nearly all supervisors are full.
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

// beginRanking starts to rank the racks, hosts or supervisors directly below g. It takes only the children of g that already run executors
// of the topology, because these children come first. The other children can be ranked later with the same result, because nothing is
// placed on them before the search reaches them.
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

// completeRanking adds the racks, hosts or supervisors directly below g that ran no executor of the topology when g's ranking began. It
// skips those without a vacant slot, because they could take no executor.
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

// rankNext extends the order in which a search tries the racks, hosts or supervisors directly below g by the best one that is not in the
// order yet. It returns false if none is left.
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

// candidate computes the keys by which the rack, host or supervisor g is ranked: the average and the smallest of its shares of whole, the
// free resources of its parent. Storm's old default strategy swaps the two keys, and its old generic strategy uses only the average. A
// generic resource that the executor does not need counts against g, which saves machines with rare resources for the executors that need
// them.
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
