// SPDX-License-Identifier: Apache-2.0

// The steps of a rebalance.
//
// The invariant is that the StormBase holds the request until the rebalance has finished, and that every step can be repeated. Nothing
// else is stored. After a crash at any step, the next leader therefore begins again with step 1.
//
//  1. Mirror. Shortly before the wait ends, a trial pass predicts the placement, and package migration mirrors the keyed states that would
//     change supervisors. A crash leaves only mirrors, which are discarded. If this step fails or its prediction is wrong, the states follow
//     their tasks afterwards, as they do after any reassignment.
//  2. Switch. The new counts, the new blobs and the assignment are written, in that order, so that no worker starts on old blobs. Workers
//     whose executors and settings stay keep their start times. If the step is repeated, it finds the workers in place, and their
//     supervisors find the blobs unchanged, so none restarts.
//  3. Await. If the rebalance has deactivated the spouts, they stay inactive until the new workers are up, because a Java worker drops the
//     tuples for a peer that does not listen yet.
//  4. Finish. The topology gets its former status back.
//  5. Replay. If tuples may have been lost, the spouts that they could block are made to time them out (replay.go). A crash before this
//     step leaves them to the message timeout.

package scheduling

import (
	"context"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// mirrorAhead is how long before the end of the wait the mirroring begins. It is bounded because it keeps other migrations waiting.
	mirrorAhead = time.Minute
	// recordsPatience is how long a new leader waits for the replica-set records, without which it does not know what to mirror.
	recordsPatience = 10 * time.Second
	// workersPatience is how long the new workers may take to come up before the rebalance finishes without them.
	workersPatience = time.Minute
	// rebalancePoll is the interval at which a step checks what it waits for.
	rebalancePoll = 100 * time.Millisecond
)

// rebalance is the progress of one rebalance. Only the loop's goroutine changes it.
type rebalance struct {
	id string
	// due is the end of the wait.
	due time.Time
	// before and after are the topology around the switch, which happened at switched.
	before, after *model.Topology
	switched      time.Time
}

// rebalanceStep is one step. It is called within model.Model.Change, and again later if it fails.
type rebalanceStep func(ctx context.Context, r *rebalance, t *model.Topology) error

// startRebalance begins the steps for a topology that is REBALANCING, and cancels what is left of an earlier rebalance.
func (sl *Loop) startRebalance(id string, wait time.Duration) {
	r := &rebalance{id: id, due: sl.Now().Add(wait)}
	sl.rebalances.Store(id, r)
	sl.queueStep(r, r.due.Add(-mirrorAhead), sl.mirrorStates)
}

// queueStep has the loop's goroutine run a step at the given time, unless the rebalance is obsolete by then.
func (sl *Loop) queueStep(r *rebalance, at time.Time, step rebalanceStep) {
	run := func(ctx context.Context) error {
		return sl.Model.Change(r.id, func(t *model.Topology) error {
			if t == nil || t.Base.Status == storm.TopologyStatus_KILLED {
				sl.endRebalance(r)
			}
			if current, _ := sl.rebalances.Load(r.id); current != r {
				return nil
			}
			return step(ctx, r, t)
		})
	}
	sl.delays.add(delayedEvent{at: at, id: r.id, event: lifecycle.DoRebalance, run: run})
	sl.wake()
}

func (sl *Loop) endRebalance(r *rebalance) { sl.rebalances.CompareAndDelete(r.id, r) }

// mirrorStates is step 1.
func (sl *Loop) mirrorStates(ctx context.Context, r *rebalance, t *model.Topology) error {
	stateful, known := sl.Replication.HasState(t)
	if now := sl.Now(); !known && now.Before(r.due.Add(recordsPatience)) {
		sl.queueStep(r, now.Add(rebalancePoll), sl.mirrorStates)
		return nil
	}
	switchOver := func() { sl.queueStep(r, r.due, sl.switchOver) }
	var after *model.Topology
	if stateful && t.Readable() && t.Assignment != nil {
		after = sl.predict(ctx, t)
	}
	switch {
	case after != nil:
		sl.background.Go(func() { sl.Migration.MoveStates(ctx, t, after, r.due, switchOver) })
	case sl.Now().Before(r.due):
		switchOver()
	default:
		return sl.switchOver(ctx, r, t)
	}
	return nil
}

// switchOver is step 2. It goes on to step 4 at once if there is nothing to wait for.
func (sl *Loop) switchOver(ctx context.Context, r *rebalance, t *model.Topology) error {
	r.before = t
	if err := sl.transit(ctx, t, lifecycle.Request{Event: lifecycle.DoRebalance, KeepStatus: true}); err != nil {
		return err
	}
	r.switched = sl.Now()
	return sl.awaitPlacement(ctx, r, sl.Model.ByID(r.id))
}

// awaitPlacement ends step 2. A Java scheduler writes the assignment later than gust's own. If it does not answer in time, the topology
// gets its status back, and its workers change when the answer comes.
func (sl *Loop) awaitPlacement(ctx context.Context, r *rebalance, after *model.Topology) error {
	if now := sl.Now(); sl.awaitsRebalance(after) && now.Sub(r.switched) < workersPatience {
		sl.queueStep(r, now.Add(rebalancePoll), sl.awaitPlacement)
		return nil
	}
	t := r.before
	r.after, r.switched = after, sl.Now()
	sl.noteVacated(r)
	replaced, _ := r.workers()
	disturbed := len(replaced) > 0 && t.Base.GetPrevStatus() == storm.TopologyStatus_ACTIVE
	if !disturbed || lifecycle.KeepsSpoutsActive(t.Base) {
		if err := sl.finish(ctx, r.after); err != nil {
			return err
		}
		if !disturbed || len(sl.spoutsToReplay(r)) == 0 {
			sl.endRebalance(r)
			return nil
		}
	}
	sl.queueStep(r, r.switched.Add(rebalancePoll), sl.awaitWorkers)
	return nil
}

// awaitWorkers is step 3. After the new workers are up, it gives the others the time of one attempt to connect.
func (sl *Loop) awaitWorkers(_ context.Context, r *rebalance, t *model.Topology) error {
	now := sl.Now()
	if now.Sub(r.switched) < workersPatience && !sl.workersUp(r, now) {
		sl.queueStep(r, now.Add(rebalancePoll), sl.awaitWorkers)
		return nil
	}
	attempt := time.Duration(sl.confInt(t, config.StormMessagingNettyMaxWaitMs, 1000)) * time.Millisecond
	sl.queueStep(r, now.Add(min(attempt+attempt/2, workersPatience)), sl.resume)
	return nil
}

// resume is steps 4 and 5.
func (sl *Loop) resume(ctx context.Context, r *rebalance, t *model.Topology) error {
	if t.Base.Status == storm.TopologyStatus_REBALANCING {
		if err := sl.finish(ctx, t); err != nil {
			return err
		}
	}
	sl.endRebalance(r)
	if spouts := sl.spoutsToReplay(r); len(spouts) > 0 && t.Assignment == r.after.Assignment {
		sl.background.Go(func() { sl.replay(ctx, t, spouts) })
	}
	return nil
}

func (sl *Loop) finish(ctx context.Context, t *model.Topology) error {
	return sl.transit(ctx, t, lifecycle.Request{Event: lifecycle.FinishRebalance})
}

// workers returns the executors of the workers that the switch has replaced, and of those that it has left running.
func (r *rebalance) workers() (replaced, stayed map[model.Slot][]storm.ExecutorID) {
	replaced, stayed = map[model.Slot][]storm.ExecutorID{}, model.ExecutorsBySlot(model.SlotsByExecutor(r.after.Assignment))
	for slot, executors := range stayed {
		if at := cluster.RebalancedAt(r.after.Assignment); at != cluster.RebalancedAt(r.before.Assignment) && r.after.Assignment.ExecutorStartTimeSecs[executors[0]] == at {
			replaced[slot] = executors
			delete(stayed, slot)
		}
	}
	return replaced, stayed
}

// workersUp reports whether each new worker has sent a heartbeat, and the others have had time to read the assignment.
func (sl *Loop) workersUp(r *rebalance, now time.Time) bool {
	replaced, stayed := r.workers()
	for slot := range stayed {
		// gust's supervisor shortens Storm's default interval to a second.
		const stormsDefault = 10
		secs := sl.cfg.Conf.Int(config.TaskRefreshPollSecs, stormsDefault)
		if info := sl.Model.Supervisors()[slot.Node]; secs == stormsDefault && info != nil && cluster.AnswersMoves(info) {
			secs = 1
		}
		if !r.after.OnGo(stayed[slot][0]) && now.Sub(r.switched) < time.Duration(secs)*time.Second {
			return false
		}
	}
	// A heartbeat names the supervisor but not the port. For an executor that has stayed on its supervisor, it may thus come from the old
	// worker until that is gone and its last heartbeat has been passed on.
	old := model.SlotsByExecutor(r.before.Assignment)
	for slot, executors := range replaced {
		up := false
		for _, e := range executors {
			since := r.switched
			if old[e].Node == slot.Node {
				since = sl.oldGone(r)
			}
			up = up || sl.Detector.HeardSince(r.id, e, since)
		}
		if !up {
			return false
		}
	}
	return true
}

// confInt returns a topology's value of a key, or else the cluster's.
func (sl *Loop) confInt(t *model.Topology, key string, def int64) int64 {
	return t.Code.Conf.Int(key, sl.cfg.Conf.Int(key, def))
}
