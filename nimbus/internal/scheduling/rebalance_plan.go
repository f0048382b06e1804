// SPDX-License-Identifier: Apache-2.0

// The placement and the assignment that a rebalance leads to.

package scheduling

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// rebalanced returns the reassignment of topology i, which the pass has placed from scratch, and whether it must be written. All
// workers restart if the blobs have changed, and otherwise only those whose executors do.
func (sl *Loop) rebalanced(t *model.Topology, in *scheduler.Input, out *scheduler.Output, i int, j model.Verdict, now time.Time) (model.Reassignment, bool) {
	if t.Readable() {
		keepWorkers(t, in, out, i)
	}
	return sl.rebalancedTo(t, out.Topologies[i], j, now)
}

// rebalancedTo is rebalanced for an outcome that is final.
func (sl *Loop) rebalancedTo(t *model.Topology, out scheduler.Outcome, j model.Verdict, now time.Time) (model.Reassignment, bool) {
	all := lifecycle.HasOverrides(t.Base) || reshaped(t)
	c, ok := sl.reassignmentOf(t, out, j, all, now)
	if !ok && all && t.Readable() && t.Assignment != nil { // The workers were assigned within this second, so nothing differs yet.
		c, ok = sl.Reassign(t, model.SlotsByExecutor(t.Assignment), true, now), true
	}
	if c.Event != nil {
		c.Event.Why = whyRebalanced
	}
	if !ok || c.First || len(c.Restarted) == 0 {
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
// then completes it, because an ordinary placement would restart more workers. With overrides, all of them restart anyway.
func halfSwitched(t *model.Topology) bool {
	o := lifecycle.RebalanceOptions(t.Base)
	if t.Base.Status != storm.TopologyStatus_REBALANCING || o == nil || lifecycle.HasOverrides(t.Base) || !t.Readable() || t.Assignment == nil {
		return false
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
func keepWorkers(t *model.Topology, in *scheduler.Input, out *scheduler.Output, i int) {
	o, keep := lifecycle.RebalanceOptions(t.Base), scheduler.KeepLoad
	counts := o != nil && (o.GetNumWorkers() > 0 || len(o.NumExecutors) > 0)
	switch {
	case in.Kind == scheduler.ResourceAware:
		if keep = scheduler.KeepPorts; counts && !lifecycle.HasOverrides(t.Base) {
			out.Topologies[i] = scheduler.KeepPlaced(in, out, i)
		}
	case in.Kind != scheduler.Default && in.Kind != scheduler.Even:
		return // Another scheduler may have its reasons even for the ports.
	case counts || lifecycle.HasOverrides(t.Base):
		keep = scheduler.KeepSpread
	}
	out.Topologies[i] = scheduler.KeepWorkers(in, out, i, keep)
}

// predict returns the topology as its rebalance would leave it now, or nil if that cannot be told. It changes nothing.
func (sl *Loop) predict(ctx context.Context, t *model.Topology) *model.Topology {
	if sl.byPlugin(t) {
		return nil // A Java scheduler may keep state, so it is not asked for a trial.
	}
	after, code := *t, t.Code
	after.Base = lifecycle.Applied(t.Base)
	var err error
	if lifecycle.HasOverrides(t.Base) {
		code, err = sl.Overridden(t, lifecycle.RebalanceOptions(t.Base))
	}
	now, topologies := sl.Now(), slices.Clone(sl.Model.All())
	i := slices.IndexFunc(topologies, func(other *model.Topology) bool { return other.ID == t.ID })
	j := sl.Detector.Verdict(now)
	var in scheduler.Input
	var out scheduler.Output
	if err == nil {
		after.SetCode(code)
		topologies[i] = &after
		in = sl.input(topologies, j, t.ID, now)
		in.Blacklist = sl.blacklist
		sl.addRacks(&in)
		sl.Replication.AddSchedulerInput(ctx, &in, topologies, j.Lost)
		out, err = scheduler.Schedule(in)
	}
	if err != nil {
		sl.Log.Warn("cannot plan a rebalance ahead; keyed state moves after its tasks", zap.String("topology_id", t.ID), zap.Error(err))
		return nil
	}
	c, ok := sl.rebalanced(&after, &in, &out, i, j, now)
	if !ok {
		return nil
	}
	after.Assignment = c.Next
	return &after
}
