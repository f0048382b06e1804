// SPDX-License-Identifier: Apache-2.0

// The steps of a migration. The package comment explains their order.

package migration

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/google/uuid"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/extension"
	"github.com/gust-stream/gust/thrift/storm"
)

// migrate runs a migration, unless another is in progress. After an error, the model's assignment is unchanged.
func (mg *Migrator) migrate(ctx context.Context, m plan) error {
	if !mg.busy.TryLock() {
		return errBusy
	}
	defer mg.busy.Unlock()
	return mg.runSteps(ctx, m)
}

const (
	// readyWithin limits the time before the switch in which a migration does not advance, and arriveWithin the wait for the new primaries
	// after it.
	readyWithin  = 30 * time.Minute
	arriveWithin = time.Minute
	// pollInterval is the time between two checks of a migration's progress. The executors keep running meanwhile.
	pollInterval = 50 * time.Millisecond
	// withdrawWithin bounds the removal of an announcement.
	withdrawWithin = 5 * time.Second
)

// migration is a migration that has been announced.
type migration struct {
	plan
	announcement cluster.PendingMigration
	// shared is the part that the replication controller reads and updates.
	shared *model.Migration
}

// Current returns the migration in progress, or nil.
func (mg *Migrator) Current() *model.Migration {
	if h := mg.current.Load(); h != nil {
		return h.shared
	}
	return nil
}

// runSteps runs the steps of a migration. The caller holds busy. If a step fails, an event gives the reason.
func (mg *Migrator) runSteps(ctx context.Context, m plan) error {
	h, err := mg.reserve(m)
	if err != nil {
		return err
	}
	defer mg.withdraw(ctx)
	err = mg.announce(ctx, h)
	if err == nil {
		err = mg.awaitTarget(ctx, h)
	}
	if err == nil {
		err = mg.switchInPause(ctx, h)
	}
	if err != nil {
		mg.addEvent(cluster.MoveGivenUp, h.announcement, err.Error())
		return fmt.Errorf("the migration was abandoned: %w", err)
	}
	return nil
}

var (
	errChangedMeanwhile = errors.New("the topology or its slots have changed meanwhile")
	// errOutdated is the same before anything has been announced, so that the caller can simply plan again.
	errOutdated = fmt.Errorf("%w", errChangedMeanwhile)
	errBusy     = extension.WithCode(extension.Conflict, errors.New("another migration is in progress; try again when it has finished"))
)

// reserve makes a plan the current migration if it is still valid. No scheduling pass runs meanwhile, and later ones leave its target free.
func (mg *Migrator) reserve(m plan) (h *migration, _ error) {
	err := mg.Model.Change(m.topology, func(t *model.Topology) error {
		if t == nil || !m.fits(t, model.UsedPorts(mg.Model.All())) {
			return errOutdated
		}
		h = mg.newMigration(t, m)
		mg.mu.Lock()
		defer mg.mu.Unlock()
		mg.current.Store(h)
		return nil
	})
	return h, err
}

// newMigration builds the announcement. It includes a worker for the target to prepare only if the slot is free and its supervisor
// supports that.
func (mg *Migrator) newMigration(t *model.Topology, m plan) *migration {
	free := !t.HasSlot(m.to)
	after := mg.after(t, m)
	h := &migration{plan: m, shared: &model.Migration{Before: t, After: after}, announcement: cluster.PendingMigration{
		ID: uuid.NewString(), Topology: t.ID, Executor: m.executors[0],
		Move: cluster.Move{From: model.PlaceOf(t.Assignment, m.from), To: model.PlaceOf(after.Assignment, m.to), Executors: len(m.executors)},
	}}
	if !free || !cluster.AnswersMoves(mg.Model.Supervisors()[m.to.Node]) {
		return h
	}
	w := &storm.LocalAssignment{TopologyID: t.ID, Owner: after.Assignment.Owner}
	w.Resources = after.Assignment.WorkerResources[after.Assignment.ExecutorNodePort[m.executors[0]]]
	for _, id := range slices.SortedFunc(slices.Values(m.executors), model.CompareExecutors) {
		w.Executors = append(w.Executors, &storm.ExecutorInfo{TaskStart: int32(id[0]), TaskEnd: int32(id[1])})
	}
	h.announcement.Worker = w
	return h
}

// after returns a topology as it would be after a migration.
func (mg *Migrator) after(t *model.Topology, m plan) *model.Topology {
	slots := model.SlotsByExecutor(t.Assignment)
	for _, id := range m.executors {
		slots[id] = m.to
	}
	after := *t
	after.Assignment = mg.Scheduling.Reassign(t, slots, false, mg.Now()).Next
	return &after
}

func (mg *Migrator) announce(ctx context.Context, h *migration) error {
	mg.mu.Lock()
	defer mg.mu.Unlock()
	if err := mg.Store.PublishMigration(ctx, h.announcement); err != nil {
		return err
	}
	mg.Replication.Wake()
	mg.addEvent(cluster.MoveAnnounced, h.announcement, h.why)
	return nil
}

// withdraw removes the announcement. If the migration was abandoned, the target then discards what it has prepared.
func (mg *Migrator) withdraw(ctx context.Context) {
	mg.mu.Lock()
	defer mg.mu.Unlock()
	mg.current.Store(nil)
	mg.Scheduling.Schedule() // A topology may be waiting for the slot that is free now.
	mg.Replication.Wake()
	if !mg.Leader.Ready() || ctx.Err() != nil || mg.stopping.Load() {
		return // The next leader removes the announcement and records the event.
	}
	ctx, cancel := context.WithTimeout(ctx, withdrawWithin)
	defer cancel()
	if err := mg.Store.WithdrawMigration(ctx); err != nil {
		mg.Log.Warn("cannot remove the announcement of a migration; the next migration replaces it", zap.Error(err))
	}
}

// WithdrawOrphan removes an announcement that an earlier leader left behind. Keyed states do not depend on it, because they follow
// the assignment.
func (mg *Migrator) WithdrawOrphan(ctx context.Context) error {
	mg.mu.Lock()
	defer mg.mu.Unlock()
	if mg.current.Load() != nil {
		return nil
	}
	a, err := mg.Store.PendingMigration(ctx)
	if err != nil || a.ID == "" {
		return err
	}
	target := model.Slot{Node: a.Move.To.Supervisor, Port: a.Move.To.Port}
	if t := mg.Model.ByID(a.Topology); t == nil || model.SlotsByExecutor(t.Assignment)[a.Executor] != target {
		mg.addEvent(cluster.MoveGivenUp, a, "the nimbus that announced it has stopped")
	}
	return mg.Store.WithdrawMigration(ctx)
}

// awaitTarget waits until the states are mirrored and the slot is prepared, or returns the reason why that cannot happen.
func (mg *Migrator) awaitTarget(ctx context.Context, h *migration) error {
	advance := advanceWatch{at: mg.Now()}
	for slotReady := h.announcement.Worker == nil; ; {
		if !slotReady {
			if a, err := mg.Store.MoveAnswer(ctx); err == nil && a.ID == h.announcement.ID { // after an error it is read again
				if a.Refusal != "" {
					return errors.New(a.Refusal)
				}
				slotReady = true
			}
		}
		t, states := mg.Model.ByID(h.topology), h.shared.Progress.Load()
		advance.note(h.shared, mg.Now())
		switch {
		case !mg.Leader.Ready() || mg.stopping.Load():
			return apierr.ErrNotLeader
		case states != nil && states.Fault != "":
			return errors.New(states.Fault)
		case mg.Model.Supervisors()[h.to.Node] == nil || !mg.Detector.AcceptsWork(h.to.Node, mg.Now()):
			return errors.New("the target is unreachable")
		case mg.Model.IsDrained(h.to.Node):
			return errors.New("the target is being drained")
		case h.drains && !mg.Model.IsDrained(h.from.Node):
			return errors.New("the drain has been undone")
		case t == nil || !h.fits(t, model.UsedPorts(mg.Model.All())):
			return errChangedMeanwhile
		case slotReady && states != nil && states.Mirrored:
			return nil
		case mg.Now().Sub(advance.at) > readyWithin:
			return fmt.Errorf("the target is not ready, and has not advanced for %v", readyWithin)
		case clock.Wait(ctx, pollInterval) != nil:
			return context.Cause(ctx)
		}
	}
}

// switchNow changes the assignment, while no scheduling pass can run. The states follow it when the function returns.
func (mg *Migrator) switchNow(ctx context.Context, h *migration) error {
	defer mg.Replication.Wake()
	defer mg.before.Store(nil)
	err := mg.Model.Change(h.topology, func(t *model.Topology) error {
		if t == nil {
			return errChangedMeanwhile
		}
		return mg.switchOver(ctx, t, h.plan)
	})
	if before := mg.before.Load(); err == nil && before.IsDataflow() {
		mg.awaitLastCheckpoint(ctx, before)
	}
	return err
}

// awaitArrival waits until the target is the primary of all states. If a change of primary fails, it records that the state will be recovered
// from its replicas instead.
func (mg *Migrator) awaitArrival(ctx context.Context, h *migration) {
	if fault := mg.awaitPrimaries(ctx, h.shared); fault != "" {
		mg.addEvent(cluster.MoveByRecovery, h.announcement, fault)
	}
}

// awaitPrimaries waits until all states are handed over, and returns the reason if one cannot be.
func (mg *Migrator) awaitPrimaries(ctx context.Context, m *model.Migration) (fault string) {
	ctx, cancel := context.WithTimeout(ctx, arriveWithin)
	defer cancel()
	for {
		if s := m.Progress.Load(); s.Fault != "" || s.HandedOver || !mg.Leader.Ready() || clock.Wait(ctx, pollInterval) != nil {
			return s.Fault
		}
	}
}

func (mg *Migrator) addEvent(kind cluster.EventKind, a cluster.PendingMigration, why string) {
	mg.Events.Add(cluster.Event{Kind: kind, Topology: a.Topology, Executors: a.Move.Executors, Moves: []cluster.Move{a.Move}, Why: why})
}

// switchOver writes the new assignment if the plan is still valid. It is called within model.Model.Change.
func (mg *Migrator) switchOver(ctx context.Context, t *model.Topology, m plan) error {
	if !m.fits(t, model.UsedPorts(mg.Model.All())) || !mg.Scheduling.RoomFor(mg.Model.All(), t, m.executors)(m.to) {
		return errChangedMeanwhile
	}
	slots := model.SlotsByExecutor(t.Assignment)
	for _, id := range m.executors {
		slots[id] = m.to
	}
	c := mg.Scheduling.Reassign(t, slots, false, mg.Now())
	c.Restarted, c.Joined = m.executors, nil
	c.Next.ExecutorStartTimeSecs = m.startTimes(t.Assignment, c.Next.ExecutorStartTimeSecs[m.executors[0]])
	c.Event = &cluster.Event{
		Kind: cluster.ExecutorsMoved, Topology: t.ID, Executors: len(m.executors), Why: m.why,
		Moves: []cluster.Move{{From: model.PlaceOf(t.Assignment, m.from), To: model.PlaceOf(c.Next, m.to), Executors: len(m.executors)}},
	}
	mg.before.Store(t)
	if err := mg.Scheduling.WriteAssignment(ctx, c); err != nil {
		return fmt.Errorf("assign topology %s: %w", t.ID, err)
	}
	if t.OnGo(m.executors[0]) && !t.IsDataflow() {
		mg.awaitLeaving(ctx, m, lastCommitWait)
	}
	mg.Log.Info("executors moved", zap.String("topology_id", t.ID), zap.Int("executors", len(m.executors)), zap.String("node", m.from.Node),
		zap.Int64("port", m.from.Port), zap.String("to_node", m.to.Node), zap.Int64("to_port", m.to.Port), zap.String("why", m.why))
	return nil
}

// awaitLeaving waits until the old Go worker has closed the executors, which it shows by writing statistics without them. This lets
// their last commits succeed. A later commit is refused, and its tuples are replayed.
func (mg *Migrator) awaitLeaving(ctx context.Context, m plan, within time.Duration) {
	ctx, done := context.WithTimeout(ctx, within)
	defer done()
	// The migration continues however the watch ends.
	_ = mg.Store.WatchWorkerBeat(ctx, m.topology, m.from.Node, m.from.Port, func(beat *storm.ClusterWorkerHeartbeat) {
		if beat != nil {
			for e := range beat.ExecutorStats {
				if slices.Contains(m.executors, storm.ExecutorID{int64(e.TaskStart), int64(e.TaskEnd)}) {
					return
				}
			}
		}
		done()
	})
}

// ForKeyedState returns t, or its version before the switch while its keyed states wait for the last commit. The replication
// controller places primaries by the result.
func (mg *Migrator) ForKeyedState(t *model.Topology) *model.Topology {
	if before := mg.before.Load(); before != nil && t != nil && before.ID == t.ID {
		return before
	}
	return t
}
