// SPDX-License-Identifier: Apache-2.0

// Slots, and views of an assignment by slot and by executor.

package model

import (
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// Slot is a comparable form of storm.NodeInfo.
type Slot struct {
	Node string
	Port int64
}

// SlotOf converts a storm.NodeInfo to a Slot.
func SlotOf(n *storm.NodeInfo) Slot {
	k := Slot{Node: n.Node}
	if len(n.Port) > 0 {
		k.Port = n.Port[0]
	}
	return k
}

// NodeInfo converts a Slot to a storm.NodeInfo.
func (k Slot) NodeInfo() *storm.NodeInfo {
	return &storm.NodeInfo{Node: k.Node, Port: []int64{k.Port}}
}

// SlotsByExecutor returns the slot of each executor of an assignment, which may be nil.
func SlotsByExecutor(a *storm.Assignment) map[storm.ExecutorID]Slot {
	if a == nil {
		return nil
	}
	out := make(map[storm.ExecutorID]Slot, len(a.ExecutorNodePort))
	for id, info := range a.ExecutorNodePort {
		out[id] = SlotOf(info)
	}
	return out
}

// ExecutorsBySlot returns the executors of each slot, in ascending order.
func ExecutorsBySlot(slots map[storm.ExecutorID]Slot) map[Slot][]storm.ExecutorID {
	out := map[Slot][]storm.ExecutorID{}
	for id, slot := range slots {
		out[slot] = append(out[slot], id)
	}
	for _, executors := range out {
		slices.SortFunc(executors, CompareExecutors)
	}
	return out
}

// CompareExecutors orders executors by their first task, and then by their last.
func CompareExecutors(a, b storm.ExecutorID) int {
	if a[0] != b[0] {
		return int(a[0] - b[0])
	}
	return int(a[1] - b[1])
}

// SchedulerExecutor converts an executor id to the scheduler's type.
func SchedulerExecutor(id storm.ExecutorID) scheduler.Executor {
	return scheduler.Executor{Start: int32(id[0]), End: int32(id[1])}
}

// UsedPorts returns the assigned ports of each supervisor.
func UsedPorts(topologies []*Topology) map[string]map[int64]bool {
	out := map[string]map[int64]bool{}
	for _, t := range topologies {
		for _, info := range t.LocalSlots() {
			slot := SlotOf(info)
			if out[slot.Node] == nil {
				out[slot.Node] = map[int64]bool{}
			}
			out[slot.Node][slot.Port] = true
		}
	}
	return out
}

// PlaceOf describes a slot of an assignment for an event.
func PlaceOf(a *storm.Assignment, slot Slot) cluster.Place {
	return cluster.Place{Supervisor: slot.Node, Host: a.NodeHost[slot.Node], Port: slot.Port}
}

// Reassignment is a new assignment for a topology, which has not been stored yet.
type Reassignment struct {
	Topology *Topology
	Next     *storm.Assignment
	// Restarted lists the executors that get a new worker, and therefore a new launch grace.
	Restarted []storm.ExecutorID
	// Joined lists the executors that come to a running worker of a dataflow. They get a new launch grace too.
	Joined []storm.ExecutorID
	// First is true if there was no assignment, so that the znode must be created.
	First bool
	// Event describes the executors that change slots, or is nil.
	Event *cluster.Event
}
