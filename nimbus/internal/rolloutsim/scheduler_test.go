// SPDX-License-Identifier: Apache-2.0

// This file models the scheduler. It places a new version at random half of the time, so that states must follow their tasks.

package rolloutsim

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// schedule gives a slot to the executors that have none or are on a dead machine, and reports whether there were any.
func (w *world) schedule() (changed bool) {
	_ = w.model.ChangeAll(func() error { // it cannot fail
		t := w.model.ByName(name)
		if t == nil {
			return nil
		}
		alive := 0
		for _, at := range t.LocalSlots() {
			if w.AcceptsWork(at.Node, time.Now()) {
				alive++
			}
		}
		if alive == len(t.Executors) {
			return nil
		}
		slots := map[storm.ExecutorID]model.Slot{}
		maps.Copy(slots, model.SlotsByExecutor(t.Assignment))
		maps.DeleteFunc(slots, func(_ storm.ExecutorID, s model.Slot) bool { return !w.AcceptsWork(s.Node, time.Now()) })
		changed = true
		w.assign(t.ID, w.place(t, slots))
		return nil
	})
	return changed
}

// place completes the slots of a topology with those of two random workers.
func (w *world) place(t *model.Topology, slots map[storm.ExecutorID]model.Slot) *storm.Assignment {
	var nodes []string
	w.locked(func() { nodes = w.workable() })
	for i, e := range t.Executors {
		if _, placed := slots[e]; !placed && len(nodes) > 0 {
			slots[e] = model.Slot{Node: nodes[i%min(2, len(nodes))], Port: 6700}
		}
	}
	return w.Reassign(t, slots, false, time.Now()).Next
}

func (w *world) assign(id string, a *storm.Assignment) {
	w.model.Update(id, func(t model.Topology) model.Topology {
		t.Assignment = a
		return t
	})
	w.locked(func() { w.tell("%s is assigned %v", id, model.SlotsByExecutor(a)) })
}

func (*world) Reassign(t *model.Topology, slots map[storm.ExecutorID]model.Slot, _ bool, _ time.Time) model.Reassignment {
	a := &storm.Assignment{NodeHost: map[string]string{}, ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{}}
	for e, slot := range slots {
		a.NodeHost[slot.Node] = slot.Node
		a.ExecutorNodePort[e] = &storm.NodeInfo{Node: slot.Node, Port: []int64{slot.Port}}
	}
	return model.Reassignment{Topology: t, Next: a}
}

func (w *world) WriteAssignment(_ context.Context, c model.Reassignment) error {
	w.assign(c.Topology.ID, c.Next)
	w.locked(func() { w.reach("a worker is migrated", nil) })
	return nil
}

// PlaceSuccessor may keep the slots of the old version, even if their machine has just died.
func (w *world) PlaceSuccessor(_ context.Context, old, next *model.Topology) (*storm.Assignment, error) {
	slots := map[storm.ExecutorID]model.Slot{}
	before := model.SlotsByExecutor(old.Assignment)
	for i, e := range next.Executors {
		if slot, ok := before[old.Executors[i%len(old.Executors)]]; ok && w.inherits {
			slots[e] = slot
		}
	}
	if a := w.place(next, slots); len(a.ExecutorNodePort) == len(next.Executors) {
		return a, nil
	}
	return nil, errors.New("the cluster has no room")
}

func (w *world) Succeed(old, next *model.Topology, versions *model.Versions) {
	held := *next
	held.Held = true
	w.model.Succeed(old.ID, &held, versions)
	w.locked(func() { w.tell("%s is assigned %v", next.ID, model.SlotsByExecutor(next.Assignment)) })
}

func (w *world) Release(id string) {
	w.model.Update(id, func(t model.Topology) model.Topology {
		t.Held = false
		return t
	})
	w.leader().replication.Wake()
	w.locked(func() { w.reach("the new workers start", nil) })
}

func (w *world) Vacate(_ context.Context, t *model.Topology, nodes []string) error {
	slots := model.SlotsByExecutor(t.Assignment)
	maps.DeleteFunc(slots, func(_ storm.ExecutorID, slot model.Slot) bool { return slices.Contains(nodes, slot.Node) })
	w.assign(t.ID, w.Reassign(t, slots, false, time.Now()).Next)
	return nil
}

func (w *world) WriteBase(_ context.Context, id string, base *storm.StormBase) error {
	w.model.Update(id, func(t model.Topology) model.Topology {
		t.Base = base
		return t
	})
	w.locked(func() { w.reach("the spouts are deactivated", nil) })
	return nil
}

func (*world) RoomFor([]*model.Topology, *model.Topology, []storm.ExecutorID) func(model.Slot) bool {
	return func(model.Slot) bool { return true }
}

func (*world) StageSuccessor(context.Context, *cluster.Batch, *model.Topology, *model.Topology) {}
func (*world) SupervisorRacks() map[string]string                                               { return nil }
func (*world) Schedule()                                                                        {}

// ReadSupervisors does nothing, because the world keeps the registrations in the model current.
func (*world) ReadSupervisors() {}
