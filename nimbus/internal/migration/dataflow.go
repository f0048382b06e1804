// SPDX-License-Identifier: Apache-2.0

// The migration of a dataflow's tasks, which neither rolls the job back nor replays anything.
//
// The invariant is that a state stays with its old primary until its task has committed the last checkpoint there. A state that moved
// earlier would fence the old worker, which then exits. The steps are those of any migration, but the switch has three parts:
//
//  1. Nimbus writes the assignment. The states still follow the old one, and the job keeps running under it while new workers start.
//  2. When all workers of the new assignment are connected, they take a last checkpoint together and close their states. Until then, a
//     worker's statistics list the tasks that it has lost, so their absence confirms the checkpoint.
//  3. Nimbus lets the states of that replica follow the new assignment. The workers are already waiting to open them.
//
// Only the pause depends on this order, and never the results. If Nimbus crashes after step 1, or the wait is cut short, the states follow at
// once. The job then continues from whichever checkpoint was committed last, as after the failure of a worker.

package migration

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// lastCheckpointWait bounds step 2. It covers the start of new workers, and checkpoints that back-pressure slows down.
const lastCheckpointWait = 5 * time.Minute

// planDataflow chooses a slot for executors of one worker of a dataflow, among the supervisors in open that can take their states and
// have the resources for them. port is 0, or the only port that may be chosen.
func (p planner) planDataflow(t *model.Topology, executors []storm.ExecutorID, open map[string][]int64, port int64) (plan, error) {
	plans, err := dataflowPlans(t, executors, targets{
		open: p.Replication.CompatibleTargets(t, executors[0], open), used: model.UsedPorts(p.all), port: port,
		host: p.Model.HostOf, racks: p.Scheduling.SupervisorRacks(),
	})
	if err != nil {
		return plan{}, err
	}
	takes := p.Scheduling.RoomFor(p.all, t, executors)
	for _, m := range plans {
		if takes(m.to) {
			return m, nil
		}
	}
	return plan{}, errNoResources
}

// awaitLastCheckpoint is step 2 for a dataflow that had the assignment of before. It holds no lock of the model, because it may take long.
// It ends early if the assignment changes again, since the states of a lost machine must not wait for it.
func (mg *Migrator) awaitLastCheckpoint(ctx context.Context, before *model.Topology) {
	after := mg.Model.ByID(before.ID)
	if after == nil {
		return
	}
	var watching, replicas sync.WaitGroup
	defer watching.Wait()
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // A client that hangs up must not cause a rollback.
	defer cancel()
	watching.Go(func() {
		for clock.Wait(ctx, pollInterval) == nil {
			if t := mg.Model.ByID(before.ID); t == nil || t.Assignment != after.Assignment || !mg.Leader.Ready() || mg.stopping.Load() {
				cancel()
			}
		}
	})
	var first sync.Once
	for replica := range before.Replicas {
		replicas.Go(func() {
			mg.awaitReplica(ctx, before, after, replica)
			first.Do(func() { // The caller releases the states of the other replica.
				mg.before.Store(withReplicaOf(before, after, replica))
				mg.Replication.Wake()
			})
		})
	}
	replicas.Wait()
}

// awaitReplica waits until the workers of one replica have closed the tasks that leave them.
func (mg *Migrator) awaitReplica(ctx context.Context, before, after *model.Topology, replica int) {
	var workers sync.WaitGroup
	defer workers.Wait()
	for slot, executors := range leavingTasks(before, after) {
		within := lastCheckpointWait
		if !after.HasSlot(slot) { // Its supervisor is stopping the worker, and will not restart it if it dies with the tasks in its statistics.
			within = time.Duration(mg.cfg.Conf.Int(config.SupervisorWorkerShutdownSleepSecs, 3))*time.Second + lastCommitWait
		}
		if before.ReplicaOf(executors[0]) == replica {
			workers.Go(func() { mg.awaitLeaving(ctx, plan{topology: before.ID, from: slot, executors: executors}, within) })
		}
	}
}

// withReplicaOf returns before, but with the slots that one replica has in after.
func withReplicaOf(before, after *model.Topology, replica int) *model.Topology {
	t, a := *before, *before.Assignment
	t.Assignment, a.ExecutorNodePort = &a, maps.Clone(a.ExecutorNodePort)
	for id, info := range after.LocalSlots() {
		if before.ReplicaOf(id) == replica {
			a.ExecutorNodePort[id] = info
		}
	}
	return &t
}
