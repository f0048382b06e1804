// SPDX-License-Identifier: Apache-2.0

// The status texts and events that explain the outcome of a pass.

package scheduling

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// updateStatus stores each topology's scheduling status in the model. It reports a new shortage of slots only if last is true, which
// means that no further round follows at once.
func (sl *Loop) updateStatus(topologies []*model.Topology, outcomes []scheduler.Outcome, last bool) {
	for i, t := range topologies {
		status := outcomes[i].Status
		if t.Status != "" && t.SchedulerStatus == status && slices.Equal(t.Unplaced, outcomes[i].Unplaced) {
			continue // Nothing has changed. Hundreds of topologies may be waiting for slots, so this must be cheap.
		}
		missing := missingComponents(t, outcomes[i].Unplaced)
		why := "no slot is free for " + missing
		if sl.cfg.Scheduler == scheduler.ResourceAware || t.IsDataflow() { // These texts have the reason, and stay as they are.
			why = "no room for " + missing + ": " + status
		} else if missing != "" {
			status += "; without a slot: " + missing
		}
		if t.Broken != nil {
			status = "Not scheduled: " + t.Broken.Error()
		}
		sl.Model.Update(t.ID, func(s model.Topology) model.Topology {
			s.Status, s.SchedulerStatus, s.Unplaced = status, outcomes[i].Status, outcomes[i].Unplaced
			s.Lack = outcomes[i].Lack
			return s
		})
		// The resource-aware scheduler's text has the cluster's free resources in it, so it changes with every other topology.
		news := t.Status != status && (sl.cfg.Scheduler != scheduler.ResourceAware || !slices.Equal(t.Unplaced, outcomes[i].Unplaced))
		if missing != "" && news && (last || sl.cfg.Scheduler == scheduler.ResourceAware) {
			sl.Log.Warn("topology lacks slots", zap.String("topology_id", t.ID), zap.String("status", status))
			sl.Events.Add(cluster.Event{
				Kind: cluster.ExecutorsWaiting, Topology: t.ID, Executors: len(outcomes[i].Unplaced), Why: why,
			})
		}
	}
}

// maxMissing limits the number of components that a status names.
const maxMissing = 10

// missingComponents lists the components of the given executors, with the number of executors of each.
func missingComponents(t *model.Topology, executors []scheduler.Executor) string {
	count := map[string]int{}
	for _, e := range executors {
		count[t.Components[executorID(e)]]++
	}
	names := slices.Sorted(maps.Keys(count))
	more := len(names) - maxMissing
	for i, name := range names {
		names[i] = fmt.Sprintf("%s (%d)", name, count[name])
	}
	if more > 0 {
		names = append(names[:maxMissing], fmt.Sprintf("%d more components", more))
	}
	return strings.Join(names, ", ")
}

// whyRebalanced is the reason of the moves that a rebalance makes.
const whyRebalanced = "the topology was rebalanced"

// whyRoom is the reason of the moves that no rebalance or failure explains.
const whyRoom = "there is room for more workers"

// whyReturned is the reason of the moves of scheduler.Outcome.Returned.
const whyReturned = "the supervisor with their keyed state has returned"

// maxMoves bounds how many moves an event lists.
const maxMoves = 20

// moveEvent returns the event that says which executors change slots and why, or nil if none does. A first placement is not a move.
func moveEvent(t *model.Topology, next *storm.Assignment, j model.Verdict, fromScratch bool) *cluster.Event {
	if t.Assignment == nil {
		return nil
	}
	type move struct{ from, to model.Slot }
	count := map[move]int{}
	lost, dead, total := false, false, 0
	sick := false
	unlaunchable := false
	for id, from := range model.SlotsByExecutor(t.Assignment) {
		to := next.ExecutorNodePort[id]
		if to == nil || model.SlotOf(to) == from {
			continue
		}
		count[move{from, model.SlotOf(to)}]++
		total++
		lost = lost || j.Lost[from.Node]
		sick = sick || j.Evicted[from.Node]
		unlaunchable = unlaunchable || j.Unlaunchable[from.Node]
		dead = dead || j.IsDead(t.ID, id)
	}
	if total == 0 {
		return nil
	}
	event := &cluster.Event{Kind: cluster.ExecutorsMoved, Topology: t.ID, Executors: total}
	switch {
	case fromScratch:
		event.Why = whyRebalanced
	case lost:
		event.Why = "their supervisor is lost"
	case sick:
		event.Why = "their supervisor is sick"
	case j.Separated[t.ID]:
		event.Why = "their worker cannot reach another"
	case unlaunchable:
		event.Why = "their worker cannot be launched there"
	case dead:
		event.Why = "their worker gave no sign of life"
	default:
		event.Why = whyRoom
	}
	for w, executors := range count {
		event.Moves = append(event.Moves, cluster.Move{From: model.PlaceOf(t.Assignment, w.from), To: model.PlaceOf(next, w.to), Executors: executors})
	}
	slices.SortFunc(event.Moves, func(a, b cluster.Move) int {
		return cmp.Or(
			cmp.Compare(a.From.Host, b.From.Host), cmp.Compare(a.From.Port, b.From.Port),
			cmp.Compare(a.To.Host, b.To.Host), cmp.Compare(a.To.Port, b.To.Port),
		)
	})
	event.Moves = event.Moves[:min(len(event.Moves), maxMoves)]
	return event
}

// reportLost reports the supervisors that are lost now, and the workers that are awaited now, but were not in the previous verdict.
func (sl *Loop) reportLost(before, now model.Verdict) {
	for _, node := range slices.Sorted(maps.Keys(now.Lost)) {
		if before.Lost[node] {
			continue
		}
		host := sl.Model.HostOf(node)
		sl.Health.SupervisorLost(node, host, sl.Now())
		sl.Log.Warn("supervisor lost", zap.String("node", node), zap.String("host", host))
		sl.Events.Add(cluster.Event{
			Kind: cluster.SupervisorLost, Supervisor: node, Host: host,
			Why: fmt.Sprintf("neither it nor its workers gave a sign of life for at least %v", sl.Detector.Timeout()),
		})
	}
	for worker, wait := range now.Awaited {
		if _, known := before.Awaited[worker]; known {
			continue
		}
		host := sl.Model.HostOf(worker.Slot.Node)
		sl.Events.Add(cluster.Event{
			Kind: cluster.WorkerAwaited, Topology: worker.Topology, Supervisor: worker.Slot.Node, Host: host,
			Why: fmt.Sprintf("the worker on port %d may be silent for %v, because %s", worker.Slot.Port, wait.Limit, wait.Why),
		})
	}
}
