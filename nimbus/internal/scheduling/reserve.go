// SPDX-License-Identifier: Apache-2.0

// Keeping the target of a migration free until its switch.

package scheduling

import (
	"slices"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// scheduleAroundTarget runs the scheduler with the target of the current migration reserved. It gives up the reservation only if that helps a
// topology whose executors have died, because their recovery matters more. It leaves the input that it has used in in.
func (sl *Loop) scheduleAroundTarget(in *scheduler.Input, topologies []*model.Topology, j model.Verdict) (scheduler.Output, error) {
	whole := *in
	reserved := sl.reserveTarget(in, topologies)
	out, err := scheduler.Schedule(*in)
	if err != nil || !reserved || len(j.Dead) == 0 {
		return out, err
	}
	other, err := scheduler.Schedule(whole)
	if err != nil {
		return out, err
	}
	for i, t := range topologies {
		with, without := &out.Topologies[i], &other.Topologies[i]
		if len(j.Dead[t.ID]) > 0 && (len(without.Unplaced) < len(with.Unplaced) || without.Workers > with.Workers) {
			*in = whole
			return other, nil
		}
	}
	return out, nil
}

// reserveTarget takes the slots and resources that the current migration will need out of the scheduler's input, unless the pass makes
// the switch or that is over. It reports whether it has done so, and modifies only its own copy of the supervisors.
func (sl *Loop) reserveTarget(in *scheduler.Input, topologies []*model.Topology) bool {
	m := sl.Migration.Current()
	if m == nil {
		return false
	}
	at := slices.IndexFunc(topologies, func(t *model.Topology) bool { return t.ID == m.Before.ID })
	if at < 0 || in.Topologies[at].Rebalance || switched(m, topologies[at]) {
		return false
	}
	used, wanted := model.UsedPorts(append(slices.Clone(topologies), m.Before)), model.UsedPorts([]*model.Topology{m.After})
	in.Supervisors = slices.Clone(in.Supervisors)
	for i := range in.Supervisors {
		if s := &in.Supervisors[i]; wanted[s.ID] != nil {
			s.Ports = slices.DeleteFunc(slices.Clone(s.Ports), func(port int32) bool { return wanted[s.ID][int64(port)] && !used[s.ID][int64(port)] })
			s.Reserved = append(slices.Clip(s.Reserved), growthOn(s.ID, m))
		}
	}
	return true
}

// switched reports whether an executor that a migration concerns has left its slot in t. A change of other executors does not end it.
func switched(m *model.Migration, t *model.Topology) bool {
	if t.Assignment == m.Before.Assignment {
		return false
	}
	now, after := model.SlotsByExecutor(t.Assignment), model.SlotsByExecutor(m.After.Assignment)
	for id, slot := range model.SlotsByExecutor(m.Before.Assignment) {
		if after[id] != slot && now[id] != slot {
			return true
		}
	}
	return false
}

// growthOn returns the resources that a migration adds on a supervisor. The scheduler ignores negative amounts.
func growthOn(node string, m *model.Migration) topology.Request {
	sum := topology.Request{Other: map[string]float64{}}
	add := func(a *storm.Assignment, sign float64) {
		for info, resources := range a.WorkerResources {
			if info.Node != node {
				continue
			}
			r := topology.AssignedTo(resources)
			sum.OnHeap, sum.CPU = sum.OnHeap+sign*r.Memory(), sum.CPU+sign*r.CPU
			for name, amount := range r.Other {
				sum.Other[name] += sign * amount
			}
		}
	}
	add(m.After.Assignment, 1)
	add(m.Before.Assignment, -1)
	return sum
}
