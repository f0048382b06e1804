// SPDX-License-Identifier: Apache-2.0

// The migration of the keyed states whose tasks a rebalance moves. It has the steps of any migration, but can have many sources and
// targets, announces no worker, and leaves the switch to package scheduling.

package migration

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// beginWithin is how long a rebalance waits for a state whose mirroring cannot begin, such as one that is being recovered.
const beginWithin = 30 * time.Second

// MoveStates mirrors the keyed states of a topology that is being rebalanced on the supervisors that after gives their tasks. When they
// are mirrored and the time due has come, it calls switchOver, which must arrange for the assignment to be written, and then waits for
// the new primaries. It calls switchOver exactly once, also if the mirroring fails, because the states then follow through their replicas.
func (mg *Migrator) MoveStates(ctx context.Context, before, after *model.Topology, due time.Time, switchOver func()) {
	leaving := leavingExecutors(before, after)
	if len(leaving) == 0 || !mg.awaitTurn(ctx, before) {
		switchOver()
		return
	}
	defer mg.busy.Unlock()
	h := &migration{shared: &model.Migration{Before: before, After: after}, announcement: cluster.PendingMigration{Topology: before.ID}}
	event := cluster.Event{Kind: cluster.MoveAnnounced, Topology: before.ID, Why: "the topology is being rebalanced"}
	for _, executors := range leaving {
		event.Executors += len(executors)
	}
	mg.mu.Lock()
	mg.current.Store(h)
	mg.mu.Unlock()
	defer mg.withdraw(ctx)
	mg.Replication.Wake()
	mg.Events.Add(event)

	err := mg.awaitMirrors(ctx, h.shared, due)
	if err != nil {
		if mg.stillRebalancing(ctx, before.ID) {
			event.Kind, event.Why = cluster.MoveByRecovery, err.Error()
			mg.Events.Add(event)
		}
		switchOver()
		return
	}
	mg.switchStates(ctx, before, leaving, switchOver)
	if t := mg.Model.ByID(before.ID); t != nil && maps.Equal(model.SlotsByExecutor(t.Assignment), model.SlotsByExecutor(after.Assignment)) {
		if fault := mg.awaitPrimaries(ctx, h.shared); fault != "" {
			event.Kind, event.Why = cluster.MoveByRecovery, fault
			mg.Events.Add(event)
		}
	}
}

// leavingExecutors returns, by slot, the executors of which a task changes supervisors. For a dataflow, any change of slots counts.
func leavingExecutors(before, after *model.Topology) map[model.Slot][]storm.ExecutorID {
	if before.IsDataflow() {
		return leavingTasks(before, after)
	}
	nodes := map[int64]string{}
	for id, slot := range model.SlotsByExecutor(after.Assignment) {
		for task := id[0]; task <= id[1]; task++ {
			nodes[task] = slot.Node
		}
	}
	leaving := map[model.Slot][]storm.ExecutorID{}
	for id, slot := range model.SlotsByExecutor(before.Assignment) {
		for task := id[0]; task <= id[1]; task++ {
			if nodes[task] != slot.Node {
				leaving[slot] = append(leaving[slot], id)
				break
			}
		}
	}
	return leaving
}

func (mg *Migrator) stillRebalancing(ctx context.Context, id string) bool {
	t := mg.Model.ByID(id)
	return ctx.Err() == nil && mg.Leader.Ready() && t != nil && t.Base.Status == storm.TopologyStatus_REBALANCING
}

// unswitched reports whether the topology is still being rebalanced, and has the assignment that it had.
func (mg *Migrator) unswitched(ctx context.Context, before *model.Topology) bool {
	t := mg.Model.ByID(before.ID)
	return t != nil && t.Assignment == before.Assignment && mg.stillRebalancing(ctx, before.ID)
}

// awaitTurn takes busy. It returns false, without the lock, if the rebalance has ended or its plan is outdated before that.
func (mg *Migrator) awaitTurn(ctx context.Context, before *model.Topology) bool {
	for mg.unswitched(ctx, before) {
		if mg.busy.TryLock() {
			return true
		}
		_ = clock.Wait(ctx, pollInterval) // the loop checks the context
	}
	return false
}

// awaitMirrors waits until the states are mirrored and the time due has come, or returns the reason why they will not be.
func (mg *Migrator) awaitMirrors(ctx context.Context, m *model.Migration, due time.Time) error {
	began := mg.Now()
	advance := advanceWatch{at: began}
	for {
		now, states := mg.Now(), m.Progress.Load()
		advance.note(m, now)
		switch {
		case !mg.unswitched(ctx, m.Before):
			return errChangedMeanwhile
		case states != nil && states.Fault != "":
			return errors.New(states.Fault)
		case now.Before(due):
		case states != nil && states.Mirrored:
			return nil
		case (states == nil || !states.Begun) && now.Sub(began) > beginWithin:
			return errors.New("a state has no running primary from which it could be mirrored")
		case now.Sub(advance.at) > readyWithin:
			return fmt.Errorf("the states are not mirrored, and have not advanced for %v", readyWithin)
		}
		_ = clock.Wait(ctx, pollInterval) // the loop checks the context
	}
}

// switchStates has the assignment written. The states follow the old one until the old Go workers have made their last commits.
func (mg *Migrator) switchStates(ctx context.Context, before *model.Topology, leaving map[model.Slot][]storm.ExecutorID, switchOver func()) {
	mg.before.Store(before)
	defer mg.Replication.Wake()
	defer mg.before.Store(nil)
	switchOver()
	for began := mg.Now(); mg.unswitched(ctx, before) && mg.Now().Sub(began) < arriveWithin; {
		_ = clock.Wait(ctx, pollInterval/10) // the loop checks the context
	}
	if t := mg.Model.ByID(before.ID); t == nil || t.Assignment == before.Assignment {
		return
	}
	if before.IsDataflow() {
		mg.awaitLastCheckpoint(ctx, before)
		return
	}
	ctx, cancel := context.WithTimeout(ctx, lastCommitWait)
	defer cancel()
	for slot, executors := range leaving {
		if slices.ContainsFunc(executors, before.OnGo) {
			mg.awaitLeaving(ctx, plan{topology: before.ID, from: slot, executors: executors}, lastCommitWait)
		}
	}
}
