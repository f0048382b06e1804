// SPDX-License-Identifier: Apache-2.0

// Placing the next version of a topology, and putting it in the place of the running one. Package rollout decides when.

package scheduling

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// errFrozen marks the topologies that a trial for another one must leave as they are.
var errFrozen = errors.New("another topology is being placed")

// PlaceSuccessor returns the assignment that next would get if it replaced old now, or the reason why it would not fit. Tasks keep their
// slots, and thus stay with their keyed states, as far as the changes allow. It stores nothing, and must be called within
// model.Model.Change.
func (sl *Loop) PlaceSuccessor(ctx context.Context, old, next *model.Topology) (*storm.Assignment, error) {
	now, hinted := sl.Now(), *next
	slots, same := inheritedSlots(old, next)
	hinted.Assignment = sl.Reassign(next, slots, true, now).Next
	if same && !sl.lacksRelease(&hinted) && (sl.cfg.Scheduler != scheduler.ResourceAware || sameDemand(old, &hinted)) {
		return hinted.Assignment, nil
	}
	if sl.byPlugin(next) {
		return nil, apierr.Invalid("a Java scheduler places it, which Nimbus cannot ask ahead whether other workers, executors or resources would fit")
	}
	topologies, at := sl.Model.All(), 0
	for i, t := range topologies {
		frozen := *t
		frozen.SetBroken(errFrozen)
		if frozen.Outdated, frozen.Engines, topologies[i] = false, nil, &frozen; t.ID == old.ID {
			topologies[i], at = &hinted, i
		}
	}
	in := sl.input(topologies, model.Verdict{}, next.ID, now)
	for i := range in.Topologies {
		if i != at {
			in.Topologies[i].Workers = 0 // so that one which waits for slots does not take those of old
		}
	}
	in.Blacklist, in.Resources.NoEviction = sl.blacklist, true
	sl.addRacks(&in)
	sl.reserveTarget(&in, topologies)
	sl.Replication.AddSchedulerInput(ctx, &in, topologies, nil)
	out, err := scheduler.Schedule(in)
	if err != nil {
		return nil, err
	}
	o := out.Topologies[at]
	if len(o.Unplaced) > 0 {
		return nil, apierr.Invalid("the cluster has no room for %s (%s)", missingComponents(next, o.Unplaced), o.Status)
	}
	if !next.IsDataflow() {
		keep := scheduler.KeepSpread
		if in.Kind == scheduler.ResourceAware {
			keep = scheduler.KeepPorts
		}
		o = scheduler.KeepWorkers(&in, &out, at, keep)
	}
	return sl.Reassign(next, slotsOf(next, o, nil), true, now).Next, nil
}

// inheritedSlots gives each executor of next the slot that its first task has in old, where it runs on the same engine. Tasks are matched by
// their component and their index in it, because their ids shift. same is true if both have the same executors and number of workers.
func inheritedSlots(old, next *model.Topology) (slots map[storm.ExecutorID]model.Slot, same bool) {
	slots, same = map[storm.ExecutorID]model.Slot{}, len(old.Executors) == len(next.Executors) && old.Base.NumWorkers == next.Base.NumWorkers
	for _, id := range next.Executors {
		component := next.Components[id]
		task := old.FirstTask[component] + id[0] - next.FirstTask[component]
		i, _ := slices.BinarySearchFunc(old.Executors, task, func(e storm.ExecutorID, task int64) int { return int(e[1] - task) })
		if i == len(old.Executors) {
			same = false
			continue
		}
		was := old.Executors[i]
		if old.Components[was] != component || old.OnGo(was) != next.OnGo(id) || old.LocalSlots()[was] == nil {
			same = false
			continue
		}
		slots[id] = model.SlotOf(old.LocalSlots()[was])
		same = same && was == storm.ExecutorID{task, task + id[1] - id[0]}
	}
	return slots, same
}

// sameDemand reports whether two versions with the same slots ask the same of the resource-aware scheduler.
func sameDemand(old, next *model.Topology) bool {
	before := map[model.Slot]*storm.WorkerResources{}
	for info, r := range old.Assignment.WorkerResources {
		before[model.SlotOf(info)] = r
	}
	for info, r := range next.Assignment.WorkerResources {
		if was := before[model.SlotOf(info)]; was == nil || !sameAmounts(was.Resources, r.Resources) || !sameAmounts(was.SharedResources, r.SharedResources) {
			return false
		}
	}
	return !confchange.Between(old.Code.Conf, next.Code.Conf).ChangePlacement()
}

// StageSuccessor adds the removal of old, and the creation of next with its assignment, to a batch.
func (sl *Loop) StageSuccessor(ctx context.Context, batch *cluster.Batch, old, next *model.Topology) {
	removeZnodes(batch, old.ID)
	if next.MultiSite != nil {
		endMultiSite(batch, old)
		sitestore.SetTopology(batch, &next.MultiSite.Record)
	}
	batch.MakeTopology(next.ID)
	batch.SetStorm(ctx, next.ID, next.Base)
	batch.SetAssignment(ctx, next.ID, next.WorkerAssignment())
}

// Succeed applies such a batch to the model, and has the supervisors stop the workers of old. next is held until Release. It must be called
// within the model.Model.Change in which the batch was committed.
func (sl *Loop) Succeed(old, next *model.Topology, versions *model.Versions) {
	held := *next
	held.Held, held.PlacedAt = true, placedAt(next, sl.Now())
	sl.Model.Succeed(old.ID, &held, versions)
	sl.Detector.ForgetTopology(old.ID)
	sl.pusher.enqueue(changedNodes(old.Assignment, nil))
	sl.Schedule()
}

// Vacate takes a held topology off the supervisors that have not confirmed the end of its predecessor's workers. Its other workers could
// otherwise connect to those, on the same ports. It must be called within model.Model.Change.
func (sl *Loop) Vacate(ctx context.Context, t *model.Topology, nodes []string) error {
	if !slices.ContainsFunc(nodes, t.RunsOn) {
		return nil
	}
	slots := model.SlotsByExecutor(t.Assignment)
	maps.DeleteFunc(slots, func(_ storm.ExecutorID, slot model.Slot) bool { return slices.Contains(nodes, slot.Node) })
	defer sl.Schedule()
	return sl.WriteAssignment(ctx, sl.Reassign(t, slots, false, sl.Now()))
}

// Release lets the workers of a held topology start. It must be called within model.Model.Change.
func (sl *Loop) Release(id string) {
	now := sl.Now()
	sl.Model.Update(id, func(t model.Topology) model.Topology {
		t.Held, t.PlacedAt = false, placedAt(&t, now)
		return t
	})
	sl.pusher.enqueue(changedNodes(nil, sl.Model.ByID(id).Assignment))
	sl.Replication.Wake()
}

func placedAt(t *model.Topology, now time.Time) map[storm.ExecutorID]time.Time {
	placed := make(map[storm.ExecutorID]time.Time, len(t.LocalSlots()))
	for id := range t.LocalSlots() {
		placed[id] = now
	}
	return placed
}

// lacksRelease reports whether a Java worker of a topology is on a supervisor that lacks its release of Storm.
func (sl *Loop) lacksRelease(t *model.Topology) bool {
	lacking := sl.Model.WithOlderFieldState(t, sl.Model.LackingRelease(t.StormVersion()))
	for id, slot := range model.SlotsByExecutor(t.Assignment) {
		if lacking[slot.Node] && !t.OnGo(id) {
			return true
		}
	}
	return false
}
