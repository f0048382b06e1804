// SPDX-License-Identifier: Apache-2.0

// The workers that a rebalance restarts although their executors stay, and the ports that new workers avoid.

package scheduling

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

// overriddenKeys returns the conf keys that a topology's rebalance changes. The stored overrides hold no others, so the answer is the same
// before and after the conf is rewritten, and for a new leader.
func overriddenKeys(t *model.Topology) confchange.Keys {
	if !lifecycle.HasOverrides(t.Base) {
		return nil
	}
	overrides, _ := config.ParseJSON([]byte(lifecycle.RebalanceOptions(t.Base).GetTopologyConfOverrides())) // there may be none
	return slices.Collect(maps.Keys(overrides))
}

// outdatedWorkers returns the slots whose running workers use one of the keys, or get other resources from the rebalance's overrides.
func (sl *Loop) outdatedWorkers(t *model.Topology, keys confchange.Keys) map[model.Slot]bool {
	outdated := map[model.Slot]bool{}
	if !t.Readable() || t.Assignment == nil || !lifecycle.HasOverrides(t.Base) {
		return outdated
	}
	workers := model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))
	for slot, executors := range workers {
		w := confchange.Worker{Java: !t.OnGo(executors[0])}
		for _, e := range executors {
			w.Spout = w.Spout || t.Code.System.Spouts[t.Components[e]] != nil
		}
		outdated[slot] = keys.Restart(w)
	}
	for info, old := range t.Assignment.WorkerResources {
		slot := model.SlotOf(info)
		next := workerResources(t, workers[slot], sl.cfg.Conf.Float(config.StormWorkerMinCpuPcorePercent, 0))
		outdated[slot] = outdated[slot] || old != nil && !sameAmounts(old.Resources, next.Resources)
	}
	return outdated
}

// without returns the input with the workers on these slots removed from topology i.
func without(in *scheduler.Input, i int, slots map[model.Slot]bool) *scheduler.Input {
	next := *in
	next.Topologies = slices.Clone(in.Topologies)
	next.Topologies[i].Current = slices.DeleteFunc(slices.Clone(in.Topologies[i].Current), func(c scheduler.Current) bool {
		return slots[model.Slot{Node: c.Slot.Node, Port: int64(c.Slot.Port)}]
	})
	return &next
}

// endingSlots returns the slots whose workers are ending or are about to: those that a rebalance has just vacated, and those that the
// overrides of t's rebalance restart. A new worker avoids them, because its peers could mistake the old one for it.
func (sl *Loop) endingSlots(t *model.Topology) (slots []scheduler.Slot) {
	// The keys are those that this switch has changed, so that a switch that a new leader repeats does not move the workers again.
	var keys confchange.Keys
	if stored, ok := sl.rebalances.Load(t.ID); ok {
		if r, ok := stored.(*rebalance); ok && r.before != nil && r.before.Readable() {
			keys = confchange.Between(r.before.Code.Conf, t.Code.Conf)
		}
	}
	ending := map[model.Slot]bool{}
	if !overriddenKeys(t).RestartAll() { // Otherwise no worker is left that could be mistaken.
		ending = sl.outdatedWorkers(t, keys)
	}
	for slot, gone := range t.Vacated {
		ending[slot] = ending[slot] || sl.Now().Before(gone) && !t.HasSlot(slot)
	}
	for slot, ends := range ending {
		if ends {
			slots = append(slots, schedulerSlot(slot))
		}
	}
	return slots
}

// noteVacated records the slots that a switch has left, until their workers are gone.
func (sl *Loop) noteVacated(r *rebalance) {
	vacated := map[model.Slot]time.Time{}
	for slot, gone := range r.after.Vacated {
		if gone.After(r.switched) {
			vacated[slot] = gone
		}
	}
	for slot := range model.ExecutorsBySlot(model.SlotsByExecutor(r.before.Assignment)) {
		if !r.after.HasSlot(slot) {
			vacated[slot] = sl.oldGone(r)
		}
	}
	sl.Model.Update(r.id, func(t model.Topology) model.Topology {
		t.Vacated = vacated
		return t
	})
}

// oldGone returns the time by which the workers that a switch has replaced have exited, and their last heartbeats have been passed on.
func (sl *Loop) oldGone(r *rebalance) time.Time {
	return r.switched.Add(time.Duration(sl.cfg.Conf.Int(config.SupervisorWorkerShutdownSleepSecs, 3)+2) * time.Second)
}
