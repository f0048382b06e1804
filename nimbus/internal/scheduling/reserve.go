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

// reserveTarget takes the slots and resources that the current migration will need out of the scheduler's input. It does not if the pass
// makes the switch, or if executors have died, whose recovery matters more.
func (sl *Loop) reserveTarget(in *scheduler.Input, topologies []*model.Topology, j model.Verdict) {
	m := sl.Migration.Current()
	if m == nil || len(j.Dead) > 0 {
		return
	}
	at := slices.IndexFunc(topologies, func(t *model.Topology) bool { return t.ID == m.Before.ID })
	if at < 0 || in.Topologies[at].Rebalance || topologies[at].Assignment != m.Before.Assignment {
		return
	}
	used, wanted := model.UsedPorts(topologies), model.UsedPorts([]*model.Topology{m.After})
	for i := range in.Supervisors {
		if s := &in.Supervisors[i]; wanted[s.ID] != nil {
			s.Ports = slices.DeleteFunc(s.Ports, func(port int32) bool { return wanted[s.ID][int64(port)] && !used[s.ID][int64(port)] })
			s.Reserved = append(s.Reserved, growthOn(s.ID, m))
		}
	}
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
