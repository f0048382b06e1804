// SPDX-License-Identifier: Apache-2.0

// This file holds the ledger. Every new placement is checked by ledger.fits and charged by ledger.assign, so no other code can exceed a
// limit.

package scheduler

import (
	"math"
	"slices"

	"github.com/gust-stream/gust/topology"
)

// amounts holds one amount for each resource: memory in MB, CPU in percent of a core, and then the cluster's generic resources, sorted by
// name.
type amounts []float64

// The index of each resource in amounts. The generic resources begin at firstGeneric.
const (
	memory = iota
	cpu
	firstGeneric
)

func (a amounts) add(other amounts, sign float64) {
	for r, amount := range other {
		a[r] += sign * amount
	}
}

// grain is the number of steps into which one unit of a resource is divided. Requests are rounded down to a whole step, and capacities are
// rounded up. Sums of the rounded numbers are exact, so undoing a placement restores the previous amounts, and ten requests of 0.1 fit into
// 1.
const grain = 1 << 20

// maxAmount caps every request and capacity, so that their sums cannot become infinite.
const maxAmount = 1e18

func roundDown(amount float64) float64 {
	if !(amount > 0) { // A NaN amount also takes this branch, and counts as 0.
		return 0
	}
	return math.Floor(min(amount, maxAmount)*grain) / grain
}

func roundUp(amount float64) float64 {
	if !(amount > 0) {
		return 0
	}
	return math.Ceil(min(amount, maxAmount)*grain) / grain
}

// worker records the resources that the executors on one slot use.
type worker struct {
	// node is the slot's supervisor, which is charged for the worker's resources, or nil if the supervisor is absent.
	node *group
	// heap is the worker's on-heap memory, including shared memory. cpu is the sum of its executors' requests, which may be less than the
	// minimum that a worker is charged (Resources.MinWorkerCPU).
	heap, cpu float64
	// first is the executor that was put on the slot first; later executors must match its engine and state layout.
	// openedIn is the value of ledger.searches when the slot got its first executor. A search may add executors only to the workers that it
	// has opened itself, and recognizes them by this number.
	first    *item
	openedIn int32
	// evicted is true if a worker was evicted from the slot. A search tries a supervisor's other slots first, so that the evicted worker
	// may be able to return.
	evicted bool
}

// ledger is the working state of the resource-aware scheduler. It updates the slots and plans of its pass, but not the pass's counts of
// free slots.
type ledger struct {
	*pass
	cfg Resources
	// generic lists the names of the generic resources that supervisors offer, sorted.
	generic []string
	// root is the top of the tree of groups, and stands for the whole cluster. hosts holds the hosts' groups by name. supervisors holds the
	// supervisors' groups at the indices of pass.nodes, and workers holds each slot's resource use at the indices of pass.slots.
	root        *group
	hosts       map[string]*group
	supervisors []*group
	workers     []worker
	// lastResort lists the supervisors that a search tries last: first the slow supervisors, and then the blacklisted supervisors.
	lastResort []*group
	jobs       []job
	// quotas counts the placed workers under each quota, by the quota's name, so that no new worker exceeds the quota.
	quotas map[string]int
	// searches counts the searches that have begun, and rankings counts how often a search has begun to rank the supervisors anew. Each
	// worker stores the number of the search that opened it, and each cached ranking stores its own number. An older number marks a worker
	// from an earlier search or an outdated ranking, so that neither has to be cleared.
	searches, rankings int32
	// visits counts how often a search has tried a supervisor for an executor, which measures the work of a pass.
	visits int
	// lastFit is the index of the supervisor that last had room in the check whether an executor fits anywhere. The next check begins
	// there, because that supervisor probably still has room.
	lastFit int
}

// newLedger creates the ledger, and charges the supervisors for their reserved resources and for the executors that keep their slots.
func newLedger(p *pass, in Input) *ledger {
	l := &ledger{pass: p, cfg: in.Resources, jobs: make([]job, len(in.Topologies)), quotas: map[string]int{}}
	l.cfg.MinWorkerCPU = roundDown(l.cfg.MinWorkerCPU)
	l.readSupervisors(in.Supervisors)
	for i := range in.Supervisors {
		s := &in.Supervisors[i]
		n := l.supervisors[p.index[s.ID]]
		n.standbyJVMs = s.StandbyJVMs
		for _, request := range s.Reserved {
			l.hold(n, request)
		}
	}
	for i := range in.Topologies {
		l.readJob(i, &in.Topologies[i])
	}
	l.workers = make([]worker, len(p.slots))
	for s := range p.slots {
		at := &p.slots[s]
		at.owner, at.count = -1, 0
		if n, ok := p.index[at.Node]; ok {
			l.workers[s].node = l.supervisors[n]
		}
		l.countVacant(slotRef(s), 1)
	}
	for i := range l.jobs {
		j := &l.jobs[i]
		kept := j.place
		j.place, j.used, j.unplaced = slices.Repeat([]slotRef{none}, len(kept)), nil, len(kept)
		l.assignAll(j, kept)
		for at, request := range j.demand.Held {
			if n, ok := p.index[at.Node]; ok {
				l.hold(l.supervisors[n], request)
			}
		}
	}
	for _, n := range l.lastResort {
		n.vacantAtFirst = n.vacant
	}
	return l
}

// hold charges supervisor n for resources that this pass cannot free: its reserved resources, or a worker of a topology whose requests are
// unknown.
func (l *ledger) hold(n *group, request topology.Request) {
	held, _ := l.amountsOf(request)
	for r, amount := range held {
		n.charge(r, amount)
	}
}

// standbyJVM is the memory of a warm standby JVM in MB.
const standbyJVM = 110

// unrequested returns the memory in MB that an executor would use on slot s in addition to its request. That is the keyed state that it
// must recover, and a warm standby JVM if it opens a Java worker that gets a standby.
func (l *ledger) unrequested(j *job, it *item, s slotRef) float64 {
	mem := float64(it.state.Lost >> 20)
	if l.slots[s].count == 0 && it.engine == "" && j.flow == nil && (j.standbyJVMs || l.workers[s].node.standbyJVMs) {
		mem += standbyJVM
	}
	return mem
}

func (l *ledger) newAmounts() amounts { return make(amounts, firstGeneric+len(l.generic)) }

// countVacant adds change to the number of vacant slots of the supervisor of slot s, and of its host, its rack and the cluster. It ignores
// a slot that no supervisor offers, or that is withheld because of a dead executor.
func (l *ledger) countVacant(s slotRef, change int) {
	if l.slots[s].node < 0 || l.slots[s].dead {
		return
	}
	for g := l.workers[s].node; g != nil; g = g.parent {
		g.vacant += change
	}
}

// cost returns what one more executor of a component on slot s adds to its worker's heap, and to the supervisor's memory and CPU.
func (l *ledger) cost(j *job, c *component, s slotRef) (heap, mem, cores float64) {
	w := &l.workers[s]
	heap, mem = c.heap, c.need[memory]
	for _, r := range c.regions {
		if j.tallies[tally{regionInWorker, s, r.index}] == 0 {
			heap, mem = heap+r.heap, mem+r.heap+r.offHeap
		}
		if w.node != nil && j.tallies[tally{regionOnNode, w.node.index, r.index}] == 0 {
			mem += r.offHeapOnNode
		}
	}
	cores = max(w.cpu+c.need[cpu], l.cfg.MinWorkerCPU)
	if l.slots[s].count > 0 {
		cores -= max(w.cpu, l.cfg.MinWorkerCPU)
	}
	return heap, mem, cores
}

// mayHold reports whether supervisor n seems to have the free resources for an executor, and can host the layout of its state. If not, none
// of the supervisor's slots needs to be checked.
func (l *ledger) mayHold(n *group, it *item) bool {
	return l.hasRoom(n, it) && n.node.fits(it.state.Layout)
}

// hasRoom reports whether the free resources of n, a supervisor, host or rack, may cover an executor. If not, no supervisor in n can take
// the executor. The CPU check is lenient, because a worker that is charged the minimum CPU may have some of it to spare.
func (l *ledger) hasRoom(n *group, it *item) bool {
	if it.need[memory] > n.free[memory] || it.need[cpu]-l.cfg.MinWorkerCPU > n.free[cpu] || it.unoffered != nil {
		return false
	}
	for r := firstGeneric; r < len(it.need); r++ {
		if it.need[r] > n.free[r] {
			return false
		}
	}
	return true
}

// fits reports whether an executor may be put on slot s, given the topology's quota and constraints, the worker's heap limit and the
// supervisor's free resources. The slot must be unused or belong to the same topology.
func (l *ledger) fits(j *job, it *item, s slotRef) bool {
	w := &l.workers[s]
	if l.slots[s].count == 0 {
		if q := j.demand.Quota; q.Workers > 0 && l.quotas[q.Name] >= q.Workers {
			return false
		}
	} else if !j.mayJoin(it, w.first, s) {
		return false
	}
	heap, mem, cores := l.cost(j, it.component, s)
	if w.heap+heap > j.maxHeap {
		return false
	}
	n := w.node
	if n == nil {
		return true
	}
	if it.perNode > 0 && int(j.tallies[tally{componentOnNode, n.index, it.index}]) >= it.perNode {
		return false
	}
	return mem+l.unrequested(j, it, s) <= n.free[memory] && cores <= n.free[cpu] && l.mayHold(n, it)
}

// mayJoin reports whether an executor may join the existing worker on slot s, given the engines, the state layouts and the topology's
// constraints. first is the worker's first executor.
func (j *job) mayJoin(it, first *item, s slotRef) bool {
	if j.oneExecutor || j.oneComponent && it.component != first.component || it.engine != first.engine {
		return false
	}
	if a, b := it.state.Layout, first.state.Layout; a != 0 && b != 0 && a != b {
		return false
	}
	for _, other := range it.apart {
		if j.tallies[tally{componentInWorker, s, other.index}] > 0 {
			return false
		}
	}
	return true
}

// assign puts executor k on slot s and charges its resources, without checking that it fits.
func (l *ledger) assign(j *job, k int, s slotRef) {
	it, w := &j.items[k], &l.workers[s]
	if l.slots[s].count == 0 {
		w.first, w.openedIn = it, l.searches
		l.countWorker(j, s, 1)
	}
	l.book(j, it, s, 1)
	w.cpu += it.need[cpu]
	l.countExecutor(j, it, s, 1)
	l.take(j.index, k, s)
}

// unassign takes executor k off its slot and refunds its resources. It updates the counters first, so that the refund of shared memory and
// of a worker's minimum CPU is computed exactly as the charge was.
func (l *ledger) unassign(j *job, k int) {
	it, s := &j.items[k], j.place[k]
	j.place[k] = none
	j.unplaced++
	l.slots[s].count--
	l.countExecutor(j, it, s, -1)
	l.workers[s].cpu -= it.need[cpu]
	l.book(j, it, s, -1)
	if l.slots[s].count == 0 {
		l.slots[s].owner = -1
		at := slices.Index(j.used, s)
		j.used = slices.Delete(j.used, at, at+1)
		l.countWorker(j, s, -1)
	}
}

// assignAll puts each executor k on slots[k], unless that entry is none.
func (l *ledger) assignAll(j *job, slots []slotRef) {
	for k, s := range slots {
		if s != none {
			l.assign(j, k, s)
		}
	}
}

// unassignAll takes all executors of a topology off their slots, and returns the slot that each executor had.
func (l *ledger) unassignAll(j *job) []slotRef {
	slots := slices.Clone(j.place)
	for k, s := range slots {
		if s != none {
			l.unassign(j, k)
		}
	}
	return slots
}

func (l *ledger) countWorker(j *job, s slotRef, change int) {
	l.countVacant(s, -change)
	if q := j.demand.Quota; q.Workers > 0 {
		l.quotas[q.Name] += change
	}
}

// book charges the resources of an executor on slot s to its worker, its topology and its supervisor if sign is 1, and refunds them if sign
// is -1.
func (l *ledger) book(j *job, it *item, s slotRef, sign float64) {
	w := &l.workers[s]
	heap, mem, cores := l.cost(j, it.component, s)
	w.heap += sign * heap
	j.memory += sign * mem
	j.placed.add(it.need, sign)
	if w.node == nil || j.fixed {
		return
	}
	w.node.charge(memory, sign*(mem+l.unrequested(j, it, s)))
	w.node.charge(cpu, sign*cores)
	for r := firstGeneric; r < len(it.need); r++ {
		w.node.charge(r, sign*it.need[r])
	}
}

// countExecutor updates the counts of executors by which constraints are checked and shared memory is charged once, and the bytes of lost
// state that the supervisor must fetch. change is 1 if the executor is added to slot s, and -1 if it is removed.
func (l *ledger) countExecutor(j *job, it *item, s slotRef, change int32) {
	n := l.workers[s].node
	if len(it.apart) > 0 {
		j.tallies[tally{componentInWorker, s, it.index}] += change
	}
	for _, r := range it.regions {
		j.tallies[tally{regionInWorker, s, r.index}] += change
	}
	if n == nil {
		return
	}
	n.fetching += int64(change) * int64(it.state.Lost)
	if it.perNode > 0 {
		j.tallies[tally{componentOnNode, n.index, it.index}] += change
	}
	for _, r := range it.regions {
		j.tallies[tally{regionOnNode, n.index, r.index}] += change
	}
}
