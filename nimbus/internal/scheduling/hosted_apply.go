// SPDX-License-Identifier: Apache-2.0

// Waiting for a Java scheduler's answer, and storing it. hosted.go describes the steps.

package scheduling

import (
	"context"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// consult passes each question to the plug-in and applies its answer, until ctx ends. A failed round is repeated by the next pass.
func (sl *Loop) consult(ctx context.Context) error {
	for {
		var q *question
		select {
		case <-ctx.Done():
			return ctx.Err()
		case q = <-sl.hosted.questions:
		}
		proposals, failure := sl.Plugin.Propose(ctx, &q.Round)
		err := sl.Model.ChangeAll(func() (err error) {
			again := sl.hosted.again
			sl.hosted.open, sl.hosted.again = false, false
			switch {
			case ctx.Err() != nil || !sl.Leader.Ready() || sl.outdated(q):
				again = true
			case failure != nil:
				sl.reportUnanswered(q, failure)
			default:
				var changed bool
				changed, err = sl.applyAnswer(ctx, q, proposals)
				// Another round may use the withheld slots, and gust's own scheduler may place what the plug-in has evicted.
				again = again || changed && (q.heldBack || slices.ContainsFunc(q.Topologies, func(t model.RoundTopology) bool { return !sl.byPlugin(t.Topology) }))
			}
			if again {
				sl.Schedule()
			}
			return err
		})
		if err != nil && ctx.Err() == nil {
			sl.Log.Error("scheduling failed; retrying", zap.Error(err))
			time.AfterFunc(retryPause, sl.Schedule)
		}
	}
}

// outdated reports whether slots or executors have changed since a question was built, other than by the removal of a topology.
func (sl *Loop) outdated(q *question) bool {
	if m := sl.Migration.Current(); m != nil && m != q.migration {
		return true
	}
	return q.rebalances != sl.hosted.rebalances || slices.ContainsFunc(sl.Model.All(), func(t *model.Topology) bool {
		before := q.seen[t.ID]
		if before == nil {
			return t.Assignment != nil
		}
		return t.Code != before.Code || t.Assignment != before.Assignment || !slices.Equal(t.Executors, before.Executors)
	})
}

// reportUnanswered explains in the status of each waiting topology why it is not placed.
func (sl *Loop) reportUnanswered(q *question, failure error) {
	for _, t := range q.Topologies {
		if sl.byPlugin(t.Topology) && len(t.Running) < len(t.Executors) {
			sl.setNotScheduled(t.Topology, failure.Error())
		}
	}
}

// setNotScheduled sets the status of a topology that keeps its assignment. The problem that is raised for the plug-in explains the
// cause, so the executors do not count as lacking slots.
func (sl *Loop) setNotScheduled(t *model.Topology, why string) {
	if status := "Not scheduled: " + why; t.Status != status {
		sl.Model.Update(t.ID, func(s model.Topology) model.Topology {
			s.Status, s.SchedulerStatus, s.Unplaced = status, status, nil
			s.Lack = ""
			return s
		})
	}
}

// applyAnswer stores the proposals that are possible, and reports the others. changed is true if it has written an assignment.
func (sl *Loop) applyAnswer(ctx context.Context, q *question, proposals map[string]model.Proposal) (changed bool, err error) {
	round := q.Round
	round.Topologies = slices.DeleteFunc(slices.Clone(q.Topologies), func(t model.RoundTopology) bool { return !sl.Model.Has(t.ID) })
	refused := vet(&round, proposals)
	var faults []problems.PluginFault
	var accepted []*model.Topology
	var outcomes []scheduler.Outcome
	for _, shown := range round.Topologies {
		t := sl.Model.ByID(shown.ID)
		if why := refused[t.ID]; why != "" {
			faults = append(faults, problems.PluginFault{Topology: t.ID, Name: t.Name(), Why: why})
			sl.setNotScheduled(t, "the scheduler's assignment is impossible: "+why)
			continue
		}
		out := outcomeOf(t, proposals[t.ID])
		if t.Replicas > 1 {
			out.Status += schedulerDataflow(t).RackStatus(out.Placements, sl.SupervisorRacks())
		}
		if sl.byPlugin(t) || !sameSlots(t, slotsOf(t, out, q.verdict.Lost)) {
			accepted, outcomes = append(accepted, t), append(outcomes, out)
		}
	}
	sl.Plugin.ReportRefused(faults)
	now := sl.Now()
	if changed, err = sl.vacate(ctx, accepted, outcomes, now); err != nil {
		return changed, err
	}
	var changes []model.Reassignment
	for i, t := range accepted {
		if c, ok := sl.hostedReassignment(t, outcomes[i], q.verdict, now); ok {
			changes = append(changes, c)
		}
	}
	sl.updateStatus(accepted, outcomes, !q.heldBack || len(changes) == 0)
	if err := sl.writeAssignments(ctx, changes); err != nil {
		return true, err
	}
	for _, t := range accepted {
		delete(sl.hosted.fromScratch, t.ID)
	}
	if len(changes) > 0 {
		sl.Replication.Wake()
	}
	return changed || len(changes) > 0, nil
}

func (sl *Loop) hostedReassignment(t *model.Topology, out scheduler.Outcome, j model.Verdict, now time.Time) (model.Reassignment, bool) {
	if sl.awaitsRebalance(t) {
		return sl.rebalancedTo(t, out, j, now)
	}
	c, ok := sl.reassignmentOf(t, out, j, reshaped(t), now)
	if c.Event != nil && c.Event.Why == whyRoom {
		c.Event.Why = "the scheduler plug-in has moved them"
	}
	return c, ok
}

// vacate takes each topology off the slots that another one is about to get, and replaces it in the list by its new state. It reports
// whether there were any.
func (sl *Loop) vacate(ctx context.Context, topologies []*model.Topology, outcomes []scheduler.Outcome, now time.Time) (changed bool, _ error) {
	next := map[scheduler.Slot]string{}
	for i := range outcomes {
		for _, p := range outcomes[i].Placements {
			next[p.Slot] = outcomes[i].ID
		}
	}
	for i, t := range topologies {
		slots := model.SlotsByExecutor(t.Assignment)
		maps.DeleteFunc(slots, func(_ storm.ExecutorID, slot model.Slot) bool {
			user := next[schedulerSlot(slot)]
			return user != "" && user != t.ID
		})
		if len(slots) == len(t.LocalSlots()) {
			continue
		}
		if err := sl.WriteAssignment(ctx, sl.Reassign(t, slots, false, now)); err != nil {
			return true, err
		}
		topologies[i], changed = sl.Model.ByID(t.ID), true
	}
	return changed, nil
}
