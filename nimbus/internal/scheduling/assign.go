// SPDX-License-Identifier: Apache-2.0

// Pure functions that turn the scheduler's decision into the assignment that is stored.

package scheduling

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// placement holds the inputs from which an assignment is built.
type placement struct {
	topology *model.Topology
	slots    map[storm.ExecutorID]model.Slot
	// fromScratch is true if the old assignment is ignored, so that all executors restart.
	fromScratch bool
	// host gives the host name of a supervisor, "" if it is not known.
	host func(node string) string
	// dir is storm.local.dir of this Nimbus.
	dir string
	// now is the time in epoch seconds.
	now int64
	// minCPU is the minimum CPU that a worker is assigned.
	minCPU float64
	// nodeShared is true if the assignment says how much memory the workers on each supervisor share.
	nodeShared bool
}

// slotsOf returns the slots that the scheduler chose. Executors of a lost supervisor for which no other has room keep their old
// slots, so that their workers can continue if it returns.
func slotsOf(t *model.Topology, out scheduler.Outcome, lost map[string]bool) map[storm.ExecutorID]model.Slot {
	slots := make(map[storm.ExecutorID]model.Slot, len(out.Placements))
	for _, p := range out.Placements {
		slots[executorID(p.Executor)] = model.Slot{Node: p.Slot.Node, Port: int64(p.Slot.Port)}
	}
	for _, e := range out.Unplaced {
		id := executorID(e)
		if old := t.LocalSlots()[id]; old != nil && lost[old.Node] {
			slots[id] = model.SlotOf(old)
		}
	}
	return slots
}

// assignment builds the assignment that is stored.
func (p placement) assignment() *storm.Assignment {
	old := p.topology.Assignment
	if old == nil || p.fromScratch {
		old = storm.NewAssignment()
	}
	a := storm.NewAssignment()
	a.MasterCodeDir = p.dir
	a.Owner = new(p.topology.Base.GetOwner())
	bySlot := model.ExecutorsBySlot(p.slots)
	infos := make(map[model.Slot]*storm.NodeInfo, len(bySlot))
	for slot, executors := range bySlot {
		infos[slot] = slot.NodeInfo()
		host := cmp.Or(p.host(slot.Node), old.NodeHost[slot.Node])
		if host != "" {
			a.NodeHost[slot.Node] = host
		}
		a.WorkerResources[infos[slot]] = workerResources(p.topology, executors, p.minCPU)
	}
	keepEquivalent(a.WorkerResources, p.topology.Assignment)
	for id, slot := range p.slots {
		a.ExecutorNodePort[id] = infos[slot]
	}
	if p.nodeShared {
		maps.Copy(a.TotalSharedOffHeap, p.topology.NodeSharedMemory(a))
	}
	a.ExecutorStartTimeSecs = p.startTimes(old, bySlot)
	return a
}

// startTimes keeps the old times and sets new ones for the executors of every slot whose set of executors changed. Like Storm it
// keeps the times of executors that exist no more. The workers of a dataflow keep their times whatever their executors are.
func (p placement) startTimes(old *storm.Assignment, bySlot map[model.Slot][]storm.ExecutorID) map[storm.ExecutorID]int64 {
	times := maps.Clone(old.ExecutorStartTimeSecs)
	if times == nil {
		times = map[storm.ExecutorID]int64{}
	}
	now := p.now
	if before := p.topology.Assignment; before != nil && len(p.topology.Engines) > 0 {
		for _, at := range before.ExecutorStartTimeSecs { // A Go worker treats an unchanged start time as a migration, so it must grow.
			now = max(now, at+1)
		}
	}
	for _, id := range restarted(old, bySlot) {
		times[id] = now
	}
	for slot, since := range survivors(p.topology, old, bySlot) {
		for _, id := range bySlot[slot] {
			times[id] = since
		}
	}
	return times
}

// restarted returns the executors whose worker is a new one: those of slots whose set of executors changed.
func restarted(old *storm.Assignment, bySlot map[model.Slot][]storm.ExecutorID) []storm.ExecutorID {
	before := model.ExecutorsBySlot(model.SlotsByExecutor(old))
	var out []storm.ExecutorID
	for slot, executors := range bySlot {
		if !slices.Equal(before[slot], executors) {
			out = append(out, executors...)
		}
	}
	return out
}

// changedNodes returns the supervisors to notify of a change, which are all that had or have executors. Either assignment may be
// nil. Storm notifies only those that gain executors. Until the others poll, their slots stay occupied, and their Java workers send
// tuples to the old locations.
func changedNodes(before, after *storm.Assignment) map[string]bool {
	nodes := map[string]bool{}
	old, next := model.SlotsByExecutor(before), model.SlotsByExecutor(after)
	if maps.Equal(old, next) {
		return nodes
	}
	for _, slot := range old {
		nodes[slot.Node] = true
	}
	for _, slot := range next {
		nodes[slot.Node] = true
	}
	return nodes
}

// workerResources adds up what the executors of one worker ask for.
func workerResources(t *model.Topology, executors []storm.ExecutorID, minCPU float64) *storm.WorkerResources {
	running := make([]string, len(executors))
	for i, id := range executors {
		running[i] = t.Components[id]
	}
	return topology.WorkerResources(t.Code.User, t.Code.Requests, running, minCPU)
}
