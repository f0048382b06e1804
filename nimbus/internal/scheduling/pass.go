// SPDX-License-Identifier: Apache-2.0

// One scheduling pass: the scheduler's input, and the assignments that its output leads to.

package scheduling

import (
	"context"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// assignmentWriters is how many assignments are written at once.
	assignmentWriters = 16
	// maxRounds limits the rounds of one pass. The scheduler asks for another round if it had to hold slots back.
	maxRounds = 2
)

// pass schedules all topologies. fromScratch is the id of a topology whose current slots count as free, or "". It is called within
// model.Model.Change or ChangeAll.
func (sl *Loop) pass(ctx context.Context, fromScratch string) error {
	defer sl.Passes.Since(time.Now())
	if err := sl.readdress(ctx); err != nil {
		return err
	}
	if sl.Plugin != nil {
		return sl.passWithPlugin(ctx, fromScratch)
	}
	return sl.ownPass(ctx, fromScratch)
}

// ownPass is a pass of one of gust's own schedulers.
func (sl *Loop) ownPass(ctx context.Context, fromScratch string) error {
	for range maxRounds {
		again, err := sl.passOnce(ctx, fromScratch)
		if err != nil || !again {
			return err
		}
		fromScratch = ""
	}
	return nil
}

func (sl *Loop) passOnce(ctx context.Context, fromScratch string) (again bool, err error) {
	now := sl.Now()
	j := sl.Detector.Verdict(now)
	sl.reportLost(sl.verdict, j)
	sl.verdict = j
	topologies := sl.withFrozen(sl.Model.All())
	in := sl.input(topologies, j, fromScratch, now)
	if !sl.addRacks(&in) && fromScratch == "" {
		return false, nil // Another pass is requested when the racks are known.
	}
	in.Blacklist = sl.faults()
	sl.Replication.AddSchedulerInput(ctx, &in, topologies, j.Lost)
	out, err := sl.scheduleWithProvisos(&in, topologies, j)
	if err != nil {
		return false, err
	}
	sl.blacklist = out.Blacklist
	sl.Model.SetBlacklisted(out.Blacklist.Blacklisted())
	if topologies, err = sl.evict(ctx, topologies, out.Topologies, now); err != nil {
		return false, err
	}
	var changes []model.Reassignment
	for i, t := range topologies {
		var c model.Reassignment
		var ok bool
		if t.ID == fromScratch || halfSwitched(t) {
			c, ok = sl.rebalanced(t, &in, &out, i, j, now)
		} else {
			c, ok = sl.reassignmentOf(t, out.Topologies[i], j, reshaped(t), now)
		}
		if ok {
			changes = append(changes, c)
		}
	}
	sl.updateStatus(topologies, sl.ownStatuses(topologies, out.Topologies), !out.Again)
	if err := sl.writeAssignments(ctx, changes); err != nil {
		return false, err
	}
	if len(changes) > 0 {
		sl.Replication.Wake() // Keyed states are then recovered while the workers start.
	}
	return out.Again, nil
}

// faults returns the blacklist without the drained and evicted supervisors, whose absence from a pass is no fault.
func (sl *Loop) faults() scheduler.Blacklist {
	closed := sl.Model.Closed()
	if len(closed) == 0 {
		return sl.blacklist
	}
	b := maps.Clone(sl.blacklist)
	maps.DeleteFunc(b, func(node string, _ scheduler.Record) bool { return closed.Covers(node, sl.Model.HostOf(node)) })
	return b
}

// input builds the scheduler's input from the model. It leaves out drained supervisors, so their workers stay but they get no new ones.
func (sl *Loop) input(topologies []*model.Topology, j model.Verdict, fromScratch string, now time.Time) scheduler.Input {
	in := scheduler.Input{
		Now: int64(now.Sub(sl.started) / time.Second), Kind: sl.cfg.Scheduler, Limits: sl.cfg.Blacklist,
		Topologies: make([]scheduler.Topology, len(topologies)),
	}
	closed := sl.Model.Closed()
	restrictions := sl.Model.Restrictions()
	for id, info := range sl.Model.Supervisors() {
		if !sl.Detector.AcceptsWork(id, now) || closed.Covers(id, info.Hostname) {
			continue
		}
		s := scheduler.Supervisor{ID: id, Host: info.Hostname, Slow: sl.Migration.IsSlow(id), Ports: make([]int32, 0, len(info.Meta))}
		s.Slow = s.Slow || restrictions[id] != 0 || j.Unlaunchable[id]
		s.NoJava = cluster.NoJava(info)
		for _, port := range info.Meta {
			if port > 0 && port <= math.MaxUint16 {
				s.Ports = append(s.Ports, int32(port))
			}
		}
		in.Supervisors = append(in.Supervisors, s)
	}
	lacking := map[string]map[string]bool{}
	for i, t := range topologies {
		in.Topologies[i] = schedulerTopology(t, j, t.ID == fromScratch || halfSwitched(t) || reshaped(t))
		version := t.StormVersion()
		if _, known := lacking[version]; !known {
			lacking[version] = sl.Model.LackingRelease(version)
		}
		in.Topologies[i].LackingRelease = sl.Model.WithOlderFieldState(t, lacking[version])
	}
	if sl.needsRacks(topologies) {
		sl.nameRacks(in.Supervisors)
	}
	if in.Kind == scheduler.ResourceAware {
		sl.addResources(&in, topologies)
	}
	return in
}

// schedulerTopology converts a topology for the scheduler. A topology with unreadable blobs keeps its slots.
func schedulerTopology(t *model.Topology, j model.Verdict, fromScratch bool) scheduler.Topology {
	w := scheduler.Topology{
		ID: t.ID, Workers: int(t.Base.NumWorkers), Rebalance: fromScratch && t.Broken == nil, Engines: t.Engines,
		Executors: make([]scheduler.Executor, len(t.Executors)), Moves: true, Dataflow: schedulerDataflow(t),
	}
	assigned := t.LocalSlots()
	if t.Assignment != nil {
		w.Current = make([]scheduler.Current, 0, len(assigned))
	}
	place := func(id storm.ExecutorID, info *storm.NodeInfo) {
		w.Current = append(w.Current, scheduler.Current{
			Executor: model.SchedulerExecutor(id), Slot: schedulerSlot(model.SlotOf(info)),
			Alive: t.Broken != nil || !j.IsDead(t.ID, id),
		})
	}
	for i, id := range t.Executors { // ascending, which saves the scheduler a sort
		w.Executors[i] = model.SchedulerExecutor(id)
		if info := assigned[id]; info != nil {
			place(id, info)
		}
	}
	if len(w.Current) == len(assigned) {
		return w
	}
	for id, info := range assigned { // These executors are assigned but no longer exist.
		if _, wanted := t.Components[id]; !wanted {
			place(id, info)
		}
	}
	return w
}

// reassignmentOf builds the next assignment of a topology, and reports whether it must be written.
func (sl *Loop) reassignmentOf(t *model.Topology, out scheduler.Outcome, j model.Verdict, fromScratch bool, now time.Time) (model.Reassignment, bool) {
	if t.Broken != nil || (!out.Changed && !fromScratch && !t.Outdated) {
		return model.Reassignment{}, false
	}
	slots := slotsOf(t, out, j.Lost)
	if (t.Assignment == nil && len(slots) == 0) || (!fromScratch && !t.Outdated && t.Assignment != nil && sameSlots(t, slots)) {
		return model.Reassignment{}, false
	}
	c := sl.Reassign(t, slots, fromScratch, now)
	if c.Next.Equals(t.Assignment) && !t.Outdated {
		return model.Reassignment{}, false
	}
	c.Event = moveEvent(t, c.Next, j, fromScratch)
	if c.Event != nil && out.Returned {
		c.Event.Why = whyReturned
	}
	return c, true
}

// Reassign builds the assignment that puts a topology's executors on these slots. With fromScratch, all executors restart. It stores
// nothing.
func (sl *Loop) Reassign(t *model.Topology, slots map[storm.ExecutorID]model.Slot, fromScratch bool, now time.Time) model.Reassignment {
	supervisors := sl.Model.Supervisors()
	p := placement{
		topology: t, slots: slots, fromScratch: fromScratch, dir: sl.cfg.LocalDir, now: now.Unix(),
		minCPU: sl.cfg.Conf.Float(config.StormWorkerMinCpuPcorePercent, 0), nodeShared: sl.cfg.Scheduler == scheduler.ResourceAware,
		host: func(node string) string {
			if info := supervisors[node]; info != nil {
				return info.Hostname
			}
			return ""
		},
	}
	old := t.Assignment
	if fromScratch {
		old = nil
	}
	c := model.Reassignment{Topology: t, Next: p.assignment(), First: t.Assignment == nil, Restarted: restarted(old, model.ExecutorsBySlot(slots))}
	noteAddresses(c.Next, t.Assignment, supervisors)
	exemptSurvivors(&c, old, slots)
	return c
}

// sameSlots reports whether every executor of a topology stays on its slot.
func sameSlots(t *model.Topology, slots map[storm.ExecutorID]model.Slot) bool {
	return maps.EqualFunc(t.Assignment.ExecutorNodePort, slots, func(info *storm.NodeInfo, slot model.Slot) bool { return model.SlotOf(info) == slot })
}

// writeAssignments writes several assignments concurrently.
func (sl *Loop) writeAssignments(ctx context.Context, changes []model.Reassignment) error {
	group, gctx := errgroup.WithContext(ctx)
	group.SetLimit(assignmentWriters)
	for _, c := range changes {
		group.Go(func() error {
			if err := sl.WriteAssignment(gctx, c); err != nil {
				return fmt.Errorf("assign topology %s: %w", c.Topology.ID, err)
			}
			return nil
		})
	}
	return group.Wait()
}

// WriteAssignment stores an assignment, then updates the model, and then pushes it to the supervisors. In this order, no supervisor
// runs an assignment that a crash could lose. It must be called within model.Model.Change or ChangeAll.
func (sl *Loop) WriteAssignment(ctx context.Context, c model.Reassignment) error {
	id, whole := c.Topology.ID, c.Topology.WithOtherSites(c.Next)
	if c.First {
		batch := sl.Store.Batch() // A batch first assumes that the znode is new, and a plain write that it exists.
		batch.SetAssignment(ctx, id, whole)
		if err := batch.Commit(ctx); err != nil {
			return err
		}
	} else if err := sl.Store.SetAssignment(ctx, id, whole); err != nil {
		return err
	}
	now := sl.Now()
	sl.Model.Update(id, func(t model.Topology) model.Topology {
		placed, mute := make(map[storm.ExecutorID]time.Time, len(c.Next.ExecutorNodePort)), map[storm.ExecutorID]int{}
		for e := range c.Next.ExecutorNodePort {
			placed[e], mute[e] = t.PlacedAt[e], t.FailedLaunches[e]
		}
		for _, e := range c.Restarted {
			mute[e]++
			if before, ok := t.PlacedAt[e]; !ok || sl.Detector.HeardSince(id, e, before) {
				mute[e] = 0
			}
			placed[e] = now
		}
		for _, e := range c.Joined {
			placed[e] = now
		}
		failed := map[storm.ExecutorID]int{} // It is nearly always empty, unlike mute.
		for e, launches := range mute {
			if launches > 0 {
				failed[e] = launches
			}
		}
		t.Assignment, t.FullAssignment, t.PlacedAt, t.FailedLaunches, t.Outdated = c.Next, whole, placed, failed, false
		return t
	})
	sl.pusher.enqueue(changedNodes(c.Topology.Assignment, c.Next))
	// Workers that stay on their slots must also learn of new destinations in other sites, of new blobs and of new addresses.
	rebalanced := cluster.RebalancedAt(c.Next) != cluster.RebalancedAt(c.Topology.Assignment)
	if c.Topology.Outdated || rebalanced || addressesDiffer(c.Topology.Assignment, c.Next) {
		sl.pusher.enqueue(changedNodes(nil, c.Next))
	}
	if c.Event != nil {
		sl.Events.Add(*c.Event)
	}
	sl.Log.Info("topology assigned", zap.String("topology_id", id), zap.Int("executors", len(c.Next.ExecutorNodePort)),
		zap.Int("slots", len(c.Next.WorkerResources)))
	return nil
}

// reshaped reports whether a new placement has changed this site's set of executors, which are then all scheduled from scratch.
func reshaped(t *model.Topology) bool {
	return t.Outdated && (len(t.Executors) != len(t.Assignment.ExecutorNodePort) ||
		slices.ContainsFunc(t.Executors, func(id storm.ExecutorID) bool { return t.Assignment.ExecutorNodePort[id] == nil }))
}
