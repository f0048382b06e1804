// SPDX-License-Identifier: Apache-2.0

// The placement and the assignment that a rebalance leads to.

package scheduling

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/tuple"
)

// rebalanced returns the reassignment of topology i, which the pass has placed from scratch, and whether it must be written. A
// worker restarts if its executors change, or if it uses a setting that the overrides change.
func (sl *Loop) rebalanced(t *model.Topology, in *scheduler.Input, out *scheduler.Output, i int, j model.Verdict, now time.Time) (model.Reassignment, bool) {
	if t.Readable() {
		sl.keepWorkers(t, in, out, i)
	}
	return sl.rebalancedTo(t, out.Topologies[i], j, now)
}

// rebalancedTo is rebalanced for an outcome that is final.
func (sl *Loop) rebalancedTo(t *model.Topology, out scheduler.Outcome, j model.Verdict, now time.Time) (model.Reassignment, bool) {
	keys := overriddenKeys(t)
	all := keys.RestartAll() || reshaped(t)
	c, ok := sl.reassignmentOf(t, out, j, all, now)
	if !ok && t.Readable() && t.Assignment != nil { // Every executor stays on its slot.
		c = sl.Reassign(t, model.SlotsByExecutor(t.Assignment), all, now)
	}
	outdated := sl.outdatedWorkers(t, keys)
	for _, id := range c.Restarted {
		delete(outdated, model.SlotOf(c.Next.ExecutorNodePort[id]))
	}
	for id, slot := range model.SlotsByExecutor(c.Next) {
		if outdated[slot] {
			c.Restarted = append(c.Restarted, id)
		}
	}
	if c.Event != nil {
		c.Event.Why = whyRebalanced
	}
	if c.First || len(c.Restarted) == 0 {
		return c, ok
	}
	// Supervisors tell the new workers from all earlier ones by their start time, so it must be the latest.
	at := now.Unix()
	for _, earlier := range t.Assignment.ExecutorStartTimeSecs {
		at = max(at, earlier+1)
	}
	for _, id := range c.Restarted {
		c.Next.ExecutorStartTimeSecs[id] = at
	}
	cluster.SetRebalancedAt(c.Next, at)
	return c, true
}

// halfSwitched reports whether a rebalance has stored its new counts but not its assignment, as after a crash between the two. Any pass
// then completes it, because an ordinary placement would restart more workers. That does not matter if all restart anyway.
func halfSwitched(t *model.Topology) bool {
	o := lifecycle.RebalanceOptions(t.Base)
	if t.Base.Status != storm.TopologyStatus_REBALANCING || o == nil || !t.Readable() || t.Assignment == nil || overriddenKeys(t).RestartAll() {
		return false
	}
	if t.IsDataflow() {
		return false // An ordinary pass moves none of its tasks, and their states must be mirrored before any does.
	}
	for id := range t.Assignment.ExecutorNodePort {
		if _, exists := t.Components[id]; !exists {
			return true
		}
	}
	return o.GetNumWorkers() == t.Base.NumWorkers && len(t.Assignment.WorkerResources) < min(int(t.Base.NumWorkers), len(t.Executors))
}

// keepWorkers changes the outcome of topology i so that it keeps more workers. A rebalance without options is the usual way to use new
// machines, so only that moves a worker for the sake of a node with more room.
func (sl *Loop) keepWorkers(t *model.Topology, in *scheduler.Input, out *scheduler.Output, i int) {
	o, keep := lifecycle.RebalanceOptions(t.Base), scheduler.KeepLoad
	options := lifecycle.HasOverrides(t.Base) || o != nil && (o.GetNumWorkers() > 0 || len(o.NumExecutors) > 0)
	switch {
	case t.IsDataflow():
		return // The pass has kept its workers.
	case in.Kind == scheduler.ResourceAware:
		if keep = scheduler.KeepPorts; options && !overriddenKeys(t).ChangePlacement() {
			// Workers whose resources change may no longer fit where they are, so their executors are placed again.
			out.Topologies[i] = scheduler.KeepPlaced(without(in, i, sl.outdatedWorkers(t, nil)), out, i)
		}
	case in.Kind != scheduler.Default && in.Kind != scheduler.Even:
		return // Another scheduler may have its reasons even for the ports.
	case options:
		keep = scheduler.KeepSpread
	}
	in.Topologies[i].Tracking = map[scheduler.Executor]bool{}
	for id, component := range t.Components {
		in.Topologies[i].Tracking[model.SchedulerExecutor(id)] = component == tuple.AckerComponent || t.Code.System.Spouts[component] != nil
	}
	in.Topologies[i].Ending = sl.endingSlots(t)
	out.Topologies[i] = scheduler.KeepWorkers(in, out, i, keep)
}

// trial is a pass that places a topology as its rebalance would now, and whose result is not stored.
type trial struct {
	// after is the topology with the rebalance's options applied, and index is its position in the input and the output.
	after model.Topology
	index int
	in    scheduler.Input
	out   scheduler.Output
	now   time.Time
}

// try runs a trial for the rebalance in a topology's base. It is called within model.Model.Change.
func (sl *Loop) try(ctx context.Context, t *model.Topology, j model.Verdict) (_ *trial, err error) {
	tr, code := &trial{after: *t, now: sl.Now()}, t.Code
	if lifecycle.HasOverrides(t.Base) {
		if code, err = sl.Overridden(t, lifecycle.RebalanceOptions(t.Base)); err != nil {
			return nil, err
		}
	}
	tr.after.Base = lifecycle.Applied(t.Base)
	tr.after.SetCode(code)
	topologies := slices.Clone(sl.Model.All())
	tr.index = slices.IndexFunc(topologies, func(other *model.Topology) bool { return other.ID == t.ID })
	topologies[tr.index] = &tr.after
	tr.in = sl.input(topologies, j, t.ID, tr.now)
	tr.in.Blacklist = sl.blacklist
	sl.addRacks(&tr.in)
	sl.Replication.AddSchedulerInput(ctx, &tr.in, topologies, j.Lost)
	tr.out, err = sl.scheduleAroundTarget(&tr.in, topologies, j)
	return tr, err
}

// predict returns the topology as its rebalance would leave it now, or nil if that cannot be told. It changes nothing.
func (sl *Loop) predict(ctx context.Context, t *model.Topology) *model.Topology {
	if sl.byPlugin(t) {
		return nil // A Java scheduler may keep state, so it is not asked for a trial.
	}
	j := sl.Detector.Verdict(sl.Now())
	tr, err := sl.try(ctx, t, j)
	if err != nil {
		sl.Log.Warn("cannot plan a rebalance ahead; keyed state moves after its tasks", zap.String("topology_id", t.ID), zap.Error(err))
		return nil
	}
	c, ok := sl.rebalanced(&tr.after, &tr.in, &tr.out, tr.index, j, tr.now)
	if !ok {
		return nil
	}
	tr.after.Assignment = c.Next
	return &tr.after
}

// CheckRebalance refuses a rebalance after which the resource-aware scheduler would leave a running topology without workers, or a dataflow
// without the resources that it asks for. A multi-site topology is not checked, because each site schedules its own part, and
// neither is one with a Java strategy.
func (sl *Loop) CheckRebalance(ctx context.Context, id string, options *storm.RebalanceOptions) error {
	if sl.cfg.Scheduler != scheduler.ResourceAware {
		return nil
	}
	return sl.Model.Change(id, func(t *model.Topology) error {
		if t == nil || !t.Readable() || t.MultiSite != nil || len(t.LocalSlots()) == 0 {
			return nil
		}
		asked, base := *t, *t.Base
		asked.Base, base.TopologyActionOptions = &base, &storm.TopologyActionOptions{RebalanceOptions: options}
		tr, err := sl.try(ctx, &asked, sl.verdict) // Only the loop's goroutine may ask for a new verdict.
		if err != nil || sl.byPlugin(&tr.after) {
			return err
		}
		sl.keepWorkers(&tr.after, &tr.in, &tr.out, tr.index)
		if o := tr.out.Topologies[tr.index]; (o.Stuck || len(o.Placements) == 0 && len(o.Unplaced) > 0) && !tr.out.Again {
			return apierr.Invalid("Topology %s would not fit into the cluster after this rebalance, so it stays as it is. %s", t.Name(), o.Status)
		}
		return nil
	})
}
