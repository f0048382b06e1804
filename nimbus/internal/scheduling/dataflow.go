// SPDX-License-Identifier: Apache-2.0

// What the assignments of dataflows need in addition: workers that outlive a change of their executors, and replicas that stay apart.

package scheduling

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// schedulerDataflow describes a dataflow to the scheduler. It returns nil for any other topology.
func schedulerDataflow(t *model.Topology) *scheduler.Dataflow {
	if !t.IsDataflow() {
		return nil
	}
	d := &scheduler.Dataflow{Workers: int(t.Base.NumWorkers), Stages: t.Stages}
	if t.Assignment != nil {
		d.Hosts = t.Assignment.NodeHost
	}
	return d
}

// survivors returns the start times of the workers of a dataflow that keep their slots. They follow any change of their executors within
// their replica, and an unchanged start time tells them and their supervisors so. old may be nil.
func survivors(t *model.Topology, old *storm.Assignment, bySlot map[model.Slot][]storm.ExecutorID) map[model.Slot]int64 {
	if !t.IsDataflow() {
		return nil
	}
	times := map[model.Slot]int64{}
	for slot, had := range model.ExecutorsBySlot(model.SlotsByExecutor(old)) {
		if has := bySlot[slot]; len(has) > 0 && t.ReplicaOf(has[0]) == t.ReplicaOf(had[0]) {
			times[slot] = old.ExecutorStartTimeSecs[had[0]]
		}
	}
	return times
}

// exemptSurvivors takes the executors of a dataflow's surviving workers out of c.Restarted, and lists the newcomers among them in c.Joined.
func exemptSurvivors(c *model.Reassignment, old *storm.Assignment, slots map[storm.ExecutorID]model.Slot) {
	if !c.Topology.IsDataflow() {
		return
	}
	running, before := survivors(c.Topology, old, model.ExecutorsBySlot(slots)), model.SlotsByExecutor(old)
	c.Restarted = slices.DeleteFunc(c.Restarted, func(id storm.ExecutorID) bool {
		_, survives := running[slots[id]]
		if survives && before[id] != slots[id] {
			c.Joined = append(c.Joined, id)
		}
		return survives
	})
}

// sharedMachine says on which machine a plug-in's placement has both replicas of a dataflow, or returns "".
func sharedMachine(t *model.Topology, placements []scheduler.Placement, supervisors []model.RoundSupervisor) string {
	if t.Replicas <= 1 {
		return ""
	}
	hosts := map[string]string{}
	for _, s := range supervisors {
		hosts[s.ID] = s.Host
	}
	replicaOn := map[string]int{}
	for _, p := range placements {
		host, own := hosts[p.Slot.Node], t.Stages[p.Executor].Replica
		if host == "" && t.Assignment != nil {
			host = t.Assignment.NodeHost[p.Slot.Node]
		}
		host = cmp.Or(host, p.Slot.Node)
		if other, used := replicaOn[host]; used && other != own {
			return fmt.Sprintf("both replicas of the dataflow would run on machine %.100s, and so fail together", host)
		}
		replicaOn[host] = own
	}
	return ""
}

// needsRacks reports whether a pass looks at the supervisors' racks.
func (sl *Loop) needsRacks(topologies []*model.Topology) bool {
	return sl.cfg.Scheduler == scheduler.ResourceAware || slices.ContainsFunc(topologies, func(t *model.Topology) bool { return t.Replicas > 1 })
}

// nameRacks gives each supervisor the rack that it names itself, or else that of a built-in rack mapping.
func (sl *Loop) nameRacks(supervisors []scheduler.Supervisor) {
	infos := sl.Model.Supervisors()
	for i := range supervisors {
		if s := &supervisors[i]; infos[s.ID] != nil {
			s.Rack = infos[s.ID].SchedulerMeta[model.RackMeta]
		}
	}
	scheduler.MapRacks(sl.cfg.Conf, supervisors)
}

// SupervisorRacks returns the rack of each supervisor that accepts work, or "" where it is unknown. It returns nil if no placement
// depends on racks.
func (sl *Loop) SupervisorRacks() map[string]string {
	if !sl.needsRacks(sl.Model.All()) {
		return nil
	}
	in := sl.input(nil, model.Verdict{}, "", sl.Now())
	sl.nameRacks(in.Supervisors)
	sl.addRacks(&in)
	racks := make(map[string]string, len(in.Supervisors))
	for i := range in.Supervisors {
		racks[in.Supervisors[i].ID] = in.Supervisors[i].Rack
	}
	return racks
}
