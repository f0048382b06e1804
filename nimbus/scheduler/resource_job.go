// SPDX-License-Identifier: Apache-2.0

// This file converts a topology's Demand into the form in which the resource-aware scheduler works on it.

package scheduler

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/topology"
)

// component holds the resource requests and constraints that apply to each executor of one spout or bolt.
type component struct {
	name  string
	index int32
	// need is one executor's request, without shared memory. heap is the on-heap part of the requested memory.
	need amounts
	heap float64
	// unoffered holds the component's requests for generic resources that no supervisor offers. With any entry, its executors fit nowhere.
	unoffered map[string]float64
	regions   []*region
	// apart lists the components that must not share a worker with this component.
	// perNode limits this component's executors on one supervisor. 0 sets no limit.
	apart   []*component
	perNode int
}

// region is a block of shared memory that several components use. Its parts heap and offHeap are charged once for each worker that runs any
// of these components, and offHeapOnNode once for each such supervisor.
type region struct {
	index                        int32
	heap, offHeap, offHeapOnNode float64
}

// item is one executor as the resource-aware scheduler sees it: its component's requests, its engine and its keyed state.
type item struct {
	*component
	engine Engine
	state  State
}

// job is a topology during a pass of the resource-aware scheduler. items[k] describes executor k of its plan.
type job struct {
	*topologyPlan
	// standbyJVMs is true if the topology's conf asks for warm standby JVMs, whose memory is then charged for each of its Java workers.
	standbyJVMs bool

	rules
	id     string
	index  int32
	demand *Demand
	// fixed is true if the topology's requests are unknown (Demand.User is nil), so that it is neither placed nor evicted.
	fixed      bool
	items      []item
	components []*component
	// wanted sums the requests of all executors, and placed sums the requests of the executors that have a slot. Both leave out shared
	// memory.
	wanted, placed amounts
	// shared is the total size in MB of the topology's blocks of shared memory, each counted once.
	// memory is the memory that the placed executors take by their requests, including shared memory.
	shared, memory float64
	// tallies counts the placed executors by worker and by supervisor, in order to charge shared memory once and to check constraints.
	tallies map[tally]int32

	// before holds the slot that each executor had before an eviction or a rebalance, so that the topology can return there. It is nil if
	// there is nothing to return to.
	before []slotRef
	// slotHeldBack is true if this pass withholds a slot on which an executor of the topology has died. The slot will be free in the next
	// pass, so nothing is evicted for the topology yet.
	slotHeldBack bool
	// hopeless is true if the pass should skip its last try to place the topology, with the largest executors first, because no order would
	// help or because the topology is a dataflow.
	hopeless          bool
	status, evictedBy string
	// lack is the error code that tells users what is missing if the topology could not be placed.
	lack errcode.Code
}

// tally is the key of a counter of placed executors: those of one component, or those that use one block of shared memory, in one worker or
// on one supervisor. kind says which. where is the index of the slot or supervisor, and what is the index of the component or block.
type tally struct {
	kind        tallyKind
	where, what int32
}

type tallyKind int32

const (
	componentInWorker tallyKind = iota
	componentOnNode
	regionInWorker
	regionOnNode
)

// readJob fills in l.jobs[i] with the resource requests, scheduling settings and constraints of topology t.
func (l *ledger) readJob(i int, t *Topology) {
	j := &l.jobs[i]
	*j = job{topologyPlan: &l.plans[i], id: t.ID, index: int32(i), demand: t.Demand, wanted: l.newAmounts(), placed: l.newAmounts()}
	if j.demand == nil {
		j.demand = &Demand{}
	}
	j.rules, j.fixed = rulesFrom(j.demand.Conf), j.demand.User == nil
	if j.flow != nil { // A dataflow's worker runs a share of every operator, so it cannot be limited to one executor or component.
		j.oneExecutor = false
		j.oneComponent = false
	}
	j.standbyJVMs = j.demand.Conf.Bool(config.GustWorkerTwinEnabled, false)
	if j.fixed && j.unplaced > 0 {
		j.status = "Not scheduled: the topology's resource requests are unknown"
	}
	regions := j.readRegions()
	byName := map[string]*component{}
	j.items = make([]item, len(j.executors))
	for k, e := range j.executors {
		name := ""
		if e.Start > 0 && int(e.Start) <= len(j.demand.Tasks) {
			name = j.demand.Tasks[e.Start-1]
		}
		c := byName[name]
		if c == nil {
			c = l.newComponent(j, name, regions)
			byName[name], j.components = c, append(j.components, c)
		}
		j.items[k] = item{component: c, engine: t.Engines[e], state: t.States[e]}
		j.wanted.add(c.need, 1)
	}
	if j.strategy == constraintStrategy && j.flow == nil {
		constraintsFrom(j.demand.Conf).apply(byName)
	}
	if len(regions) > 0 || j.strategy == constraintStrategy {
		j.tallies = map[tally]int32{}
	}
	l.readCurrent(j, t)
}

func (j *job) readRegions() map[string]*region {
	if j.fixed || len(j.demand.User.SharedMemory) == 0 {
		return nil
	}
	regions := map[string]*region{}
	for i, name := range slices.Sorted(maps.Keys(j.demand.User.SharedMemory)) {
		m := j.demand.User.SharedMemory[name]
		if m == nil {
			continue
		}
		r := &region{
			index: int32(i), heap: roundDown(m.GetOnHeap()), offHeap: roundDown(m.GetOffHeapWorker()), offHeapOnNode: roundDown(m.GetOffHeapNode()),
		}
		regions[name] = r
		j.shared += r.heap + r.offHeap + r.offHeapOnNode
	}
	return regions
}

func (l *ledger) newComponent(j *job, name string, regions map[string]*region) *component {
	request := j.demand.Requests[name]
	c := &component{name: name, index: int32(len(j.components)), heap: roundDown(request.OnHeap)}
	c.need, c.unoffered = l.amountsOf(request)
	if len(regions) > 0 {
		for _, name := range j.demand.User.ComponentToSharedMemory[name] {
			if r := regions[name]; r != nil && !slices.Contains(c.regions, r) {
				c.regions = append(c.regions, r)
			}
		}
	}
	return c
}

// amountsOf converts a resource request to one rounded number for each resource that the cluster has. unoffered holds the requested generic
// resources that no supervisor offers.
func (l *ledger) amountsOf(r topology.Request) (need amounts, unoffered map[string]float64) {
	need = l.newAmounts()
	need[memory], need[cpu] = roundDown(r.OnHeap)+roundDown(r.OffHeap), roundDown(r.CPU)
	for name, amount := range r.Other {
		if k, ok := slices.BinarySearch(l.generic, name); ok {
			need[firstGeneric+k] = roundDown(amount)
		} else if amount > 0 {
			if unoffered == nil {
				unoffered = map[string]float64{}
			}
			unoffered[name] = amount
		}
	}
	return need, unoffered
}

// apply stores the constraints in the components that they name. A constraint that names a component without executors in this cluster has
// no effect.
func (c constraints) apply(components map[string]*component) {
	for name, limit := range c.perNode {
		if own := components[name]; own != nil {
			own.perNode = limit
		}
	}
	for _, pair := range c.apart {
		a, b := components[pair[0]], components[pair[1]]
		if a == nil || b == nil || slices.Contains(a.apart, b) {
			continue
		}
		a.apart = append(a.apart, b)
		if a != b {
			b.apart = append(b.apart, a)
		}
	}
}

// readCurrent notes whether a dead executor of the topology has left a withheld slot (j.slotHeldBack). If the topology is being rebalanced,
// and its executors are unchanged and alive, it also saves their slots in j.before, so that they can stay there if the rebalance finds no
// room.
func (l *ledger) readCurrent(j *job, t *Topology) {
	current := l.inputs[j.index].current
	same := t.Rebalance && len(current) == len(j.executors)
	for k, c := range current {
		if !c.Alive && !t.Rebalance {
			s := l.find(c.Slot)
			j.slotHeldBack = j.slotHeldBack || l.slots[s].dead && l.slots[s].node >= 0
		}
		same = same && c.Alive && c.Executor == j.executors[k]
	}
	if same {
		for _, c := range current {
			j.before = append(j.before, l.find(c.Slot))
		}
	}
}

// total returns what the whole topology requests of one resource.
func (j *job) total(resource int) float64 {
	if resource == memory {
		return j.wanted[memory] + j.shared
	}
	return j.wanted[resource]
}

// waitingItems returns the indices of the executors that have no slot.
func (j *job) waitingItems() []int {
	list := make([]int, 0, j.unplaced)
	for k, s := range j.place {
		if s == none {
			list = append(list, k)
		}
	}
	return list
}
