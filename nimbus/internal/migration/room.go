// SPDX-License-Identifier: Apache-2.0

// Keeping a migration within the resources of its target.

package migration

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// errNoResources means that the resource-aware scheduler's limits rule out every slot that would otherwise do.
var errNoResources = errors.New("no other supervisor among the candidates has the resources for it, or the topology's constraints forbid it")

// errNoStateRoom means that the supervisors which might otherwise do cannot take the executor's keyed state.
var errNoStateRoom = errors.New("no other supervisor among the candidates has a slot, the memory for its keyed state, and a release that can read it")

// errNoJava means that a Java worker could not start on any of the candidates.
var errNoJava = errors.New("it runs on a Java worker, and no supervisor among the candidates has Java and a Storm home; " +
	"run gust storm-home there, and restart the supervisor")

// withJava returns those of some supervisors that can start Java workers.
func (mg *Migrator) withJava(open map[string][]int64) map[string][]int64 {
	supervisors := mg.Model.Supervisors()
	open = maps.Clone(open)
	maps.DeleteFunc(open, func(node string, _ []int64) bool {
		return supervisors[node] != nil && cluster.NoJava(supervisors[node])
	})
	return open
}

// planner plans migrations among some topologies, which are the model's or those of a rehearsal.
type planner struct {
	*Migrator
	all []*model.Topology
}

func (mg *Migrator) planner() planner { return planner{mg, mg.Model.All()} }

// planWithRoom is newPlan among the supervisors in open that can take the executor's keyed state and have the resources for it.
func (p planner) planWithRoom(t *model.Topology, id storm.ExecutorID, open map[string][]int64) (plan, error) {
	if t.IsDataflow() {
		return p.planDataflow(t, []storm.ExecutorID{id}, open, 0)
	}
	if offered := len(open); !t.OnGo(id) {
		open = p.withJava(open)
		if len(open) == 0 && offered > 0 {
			return plan{}, errNoJava
		}
		lacking := p.Model.LackingRelease(t.StormVersion())
		maps.DeleteFunc(open, func(node string, _ []int64) bool { return lacking[node] })
		if len(open) == 0 && offered > 0 {
			return plan{}, fmt.Errorf("it runs on a Java worker, and no supervisor among the candidates has the release for Storm %.50s; "+
				"install that there, and add it to %s", t.StormVersion(), config.SupervisorWorkerVersionClasspathMap)
		}
		older := p.Model.WithOlderFieldState(t, nil)
		maps.DeleteFunc(open, func(node string, _ []int64) bool { return older[node] })
		if len(open) == 0 && offered > 0 {
			return plan{}, errors.New("no supervisor among the candidates has a gust that can read its kept fields; upgrade them")
		}
	}
	candidates := len(open)
	open = p.Replication.CompatibleTargets(t, id, open)
	used := model.UsedPorts(p.all)
	m, err := newPlan(t, id, open, used)
	if errors.Is(err, errNoPlace) && len(open) < candidates {
		return m, errNoStateRoom
	}
	if err != nil {
		return m, err
	}
	takes := p.Scheduling.RoomFor(p.all, t, m.executors)
	if takes(m.to) {
		return m, nil
	}
	for node, ports := range open {
		// A supervisor's load is its share of used ports, so the used ones stay in the list unless the executors could join them.
		open[node] = slices.DeleteFunc(slices.Clone(ports), func(port int64) bool {
			slot := model.Slot{Node: node, Port: port}
			return (!used[node][port] || t.HasSlot(slot)) && !takes(slot)
		})
	}
	if m, err = newPlan(t, id, open, used); errors.Is(err, errNoPlace) {
		err = errNoResources
	}
	return m, err
}
