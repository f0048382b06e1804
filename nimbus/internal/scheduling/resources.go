// SPDX-License-Identifier: Apache-2.0

// What a pass does in addition for the resource-aware scheduler.

package scheduling

import (
	"context"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// addResources adds what supervisors offer and what topologies request to the scheduler's input.
func (sl *Loop) addResources(in *scheduler.Input, topologies []*model.Topology) {
	in.Resources = scheduler.ResourcesFrom(sl.cfg.Conf)
	in.Resources.Clock = func() time.Duration { return sl.Now().Sub(sl.started) }
	pools, known := sl.Pools()
	in.Resources.Pools, in.Resources.NoEviction = pools, !known // Without the guarantees, the wrong topologies might be evicted.
	infos := sl.Model.Supervisors()
	for i := range in.Supervisors {
		if s := &in.Supervisors[i]; infos[s.ID] != nil {
			s.Resources = infos[s.ID].ResourcesMap
			stateMB, standbyJVMs := cluster.ExtraMemory(infos[s.ID])
			if s.StandbyJVMs = standbyJVMs; stateMB > 0 {
				s.Reserved = []topology.Request{{OffHeap: float64(stateMB)}}
			}
		}
	}
	for i, t := range topologies {
		in.Topologies[i].Demand = sl.demandOf(t)
	}
}

// demandOf describes a topology. One with unreadable blobs occupies what its assignment says.
func (sl *Loop) demandOf(t *model.Topology) *scheduler.Demand {
	d := &scheduler.Demand{Owner: t.Base.GetOwner(), Launched: int64(t.Base.GetLaunchTimeSecs()), Status: t.SchedulerStatus}
	if t.MultiSite != nil && !t.AtHome() {
		d.Quota = scheduler.Quota{Name: "site " + t.MultiSite.Home, Workers: sl.cfg.Directory.Peers()[t.MultiSite.Home].Workers}
	}
	if t.Readable() {
		d.Conf, d.User, d.Tasks, d.Requests = t.Code.Conf, t.Code.User, t.Code.Tasks, t.Code.Requests
	} else if t.Assignment != nil {
		d.Held = map[scheduler.Slot]topology.Request{}
		for info, r := range t.Assignment.WorkerResources {
			d.Held[schedulerSlot(model.SlotOf(info))] = topology.AssignedTo(r)
		}
	}
	return d
}

func schedulerSlot(s model.Slot) scheduler.Slot {
	return scheduler.Slot{Node: s.Node, Port: int32(s.Port)}
}

// evict stores an assignment without workers for each evicted topology, before others are given its resources. It returns the
// topologies as they are afterwards.
func (sl *Loop) evict(ctx context.Context, topologies []*model.Topology, outcomes []scheduler.Outcome, now time.Time) ([]*model.Topology, error) {
	if !slices.ContainsFunc(outcomes, func(o scheduler.Outcome) bool { return o.EvictedBy != "" }) {
		return topologies, nil
	}
	after := slices.Clone(topologies)
	for i, t := range topologies {
		by := outcomes[i].EvictedBy
		if by == "" {
			continue
		}
		c := sl.Reassign(t, nil, false, now)
		c.Event = &cluster.Event{
			Kind: cluster.TopologyEvicted, Topology: t.ID, Executors: len(t.LocalSlots()), Why: "topology " + by + " ranks higher and needs its resources",
		}
		if err := sl.WriteAssignment(ctx, c); err != nil {
			return nil, fmt.Errorf("evict topology %s: %w", t.ID, err)
		}
		sl.Log.Warn("topology evicted", zap.String("topology_id", t.ID), zap.String("evicted_by", by))
		after[i] = sl.Model.ByID(t.ID)
	}
	sl.Replication.Wake()
	return after, nil
}

// RoomFor returns a function that reports whether a slot has the resources to take these running executors of a topology, if all are
// the cluster's topologies. Only the resource-aware scheduler sets such limits.
func (sl *Loop) RoomFor(all []*model.Topology, t *model.Topology, executors []storm.ExecutorID) func(model.Slot) bool {
	if sl.cfg.Scheduler != scheduler.ResourceAware {
		return func(model.Slot) bool { return true }
	}
	moving := make([]scheduler.Executor, len(executors))
	for i, id := range executors {
		moving[i] = model.SchedulerExecutor(id)
	}
	room, err := scheduler.NewRoom(sl.input(all, model.Verdict{}, "", sl.Now()))
	return func(to model.Slot) bool { return err == nil && room.Takes(t.ID, moving, schedulerSlot(to)) }
}

// keepEquivalent replaces the resources of each worker by those of the previous assignment if the two mean the same. Storm also lists
// resources of which a worker has none, and a supervisor restarts a worker whose list changes.
func keepEquivalent(resources map[*storm.NodeInfo]*storm.WorkerResources, previous *storm.Assignment) {
	if previous == nil {
		return
	}
	before := make(map[model.Slot]*storm.WorkerResources, len(previous.WorkerResources))
	for info, r := range previous.WorkerResources {
		before[model.SlotOf(info)] = r
	}
	for info, r := range resources {
		if old := before[model.SlotOf(info)]; old != nil && sameAmounts(old.Resources, r.Resources) && sameAmounts(old.SharedResources, r.SharedResources) {
			resources[info] = old
		}
	}
}

// sameAmounts compares two lists of resources. It ignores zeros, and the rounding errors of sums that were added in another order.
func sameAmounts(a, b map[string]float64) bool {
	const tolerance = 1e-9
	for _, names := range [...]map[string]float64{a, b} {
		for name := range names {
			if low, high := min(a[name], b[name]), max(a[name], b[name]); !(high-low <= tolerance*high) {
				return false
			}
		}
	}
	return true
}
