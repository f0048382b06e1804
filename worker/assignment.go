// SPDX-License-Identifier: Apache-2.0

package worker

// This file reads and follows the assignment: what this worker runs, and where everything else is.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net"
	"runtime/debug"
	"slices"
	"strconv"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/thrift/storm"
)

// errReassigned ends a worker whose slot is somebody else's by now; the supervisor starts what belongs there.
var errReassigned = errors.New("this slot was reassigned")

// executorsOn lists the executors of a slot, by ascending first task.
func executorsOn(a *storm.Assignment, node string, port int) []Executor {
	var found []Executor
	for e, at := range a.ExecutorNodePort {
		if at != nil && at.Node == node && slices.Contains(at.Port, int64(port)) {
			found = append(found, Executor{int32(e[0]), int32(e[1])})
		}
	}
	slices.SortFunc(found, func(a, b Executor) int { return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1])) })
	return found
}

// peersOf says where each task is that runs on another slot. One on a node whose host is not known is nowhere.
func peersOf(a *storm.Assignment, node string, port int) map[int32]Peer {
	peers := map[int32]Peer{}
	for e, at := range a.ExecutorNodePort {
		if at == nil || len(at.Port) == 0 || (at.Node == node && slices.Contains(at.Port, int64(port))) {
			continue
		}
		host, known := a.NodeHost[at.Node]
		if !known {
			continue
		}
		peer := Peer{Node: at.Node, Port: int32(at.Port[0]), Addr: net.JoinHostPort(host, strconv.FormatInt(at.Port[0], 10))}
		for task := e[0]; task <= e[1] && task-e[0] < maxTasks; task++ {
			peers[int32(task)] = peer
		}
	}
	return peers
}

// maxTasks bounds an executor that an assignment names: task ids are below it.
const maxTasks = 1 << 15

// share is what an assignment says to one worker. It is not changed.
type share struct {
	executors []Executor
	peers     map[int32]Peer
	// since is the start time of its executors, which Nimbus leaves as it is in a move and in no other change of them; 0 if they have none.
	since    int64
	memoryMB int64 // 0 if it is not said
}

// shareOf reads an assignment, which may be nil.
func (w *Worker) shareOf(a *storm.Assignment) *share {
	if a == nil {
		return &share{}
	}
	node, port := w.args.SupervisorID, w.args.Port
	s := &share{executors: executorsOn(a, node, port), peers: peersOf(a, node, port)}
	if len(s.executors) > 0 {
		s.since = a.ExecutorStartTimeSecs[storm.ExecutorID{int64(s.executors[0][0]), int64(s.executors[0][1])}]
	}
	for at, resources := range a.WorkerResources {
		if at.Node == node && slices.Contains(at.Port, int64(port)) {
			s.memoryMB = int64(math.Ceil(resources.GetMemOnHeap()))
		}
	}
	return s
}

// deserted says that the slot has no executors, while the topology runs on elsewhere.
func (s *share) deserted() bool { return len(s.executors) == 0 && len(s.peers) > 0 }

// watchAssignment sends each state of the assignment until ctx ends.
func (w *Worker) watchAssignment(ctx context.Context, shares chan<- *share) error {
	return ended(w.cluster.WatchAssignment(ctx, w.args.TopologyID, func(a *storm.Assignment) {
		select {
		case shares <- w.shareOf(a):
		case <-ctx.Done():
		}
	}))
}

// lastPoll bounds the read of the assignment of a worker that is told to end.
const lastPoll = 200 * time.Millisecond

// followAssignment follows what comes; the engine runs until it returns. Where that takes a new worker it leaves the first move to the supervisor, which
// would else take its end for a death, and returns errReassigned after task.refresh.poll.secs.
func (w *Worker) followAssignment(ctx context.Context, shares <-chan *share) error {
	var fault error
	var overdue <-chan time.Time
	for !w.share.Load().deserted() {
		select {
		case next := <-shares:
			if fault = w.take(next); fault == nil {
				overdue = nil
			} else if overdue == nil {
				overdue = time.After(w.times.refresh)
			}
		case <-overdue:
			return fmt.Errorf("%w: %w", errReassigned, fault)
		case <-ctx.Done(): // the supervisor may have heard of the last bolt's move sooner than the watch
			asking, cancel := context.WithTimeout(context.WithoutCancel(ctx), lastPoll)
			a, err := w.cluster.Assignment(asking, w.args.TopologyID)
			cancel()
			if next := w.shareOf(a); err != nil || !next.deserted() || w.take(next) != nil {
				return nil //nolint:nilerr // it ends as it was told
			}
		}
	}
	<-time.After(2 * drain(killGrace(w.local.Conf))) // for tuples that are still to be sent on
	return ended(cmp.Or(ctx.Err(), fmt.Errorf("%w: its executors have moved", errReassigned)))
}

// take puts a new share in force, or says why that takes a new worker.
func (w *Worker) take(next *share) error {
	switch old := w.share.Load(); {
	case slices.Equal(next.executors, old.executors):
		if !maps.Equal(next.peers, old.peers) {
			w.log.Info("other workers have moved", zap.Int("tasks", len(next.peers)))
			w.engine.SetPeers(next.peers)
		}
	case next.deserted() || next.since != 0 && next.since == old.since:
		if err := w.engine.Follow(next.executors, next.peers); err != nil {
			return err
		}
		if next.memoryMB > 0 {
			debug.SetMemoryLimit(next.memoryMB << 20)
		}
		w.log.Info("executors have moved", zap.Any("came", without(next.executors, old.executors)), zap.Any("left", without(old.executors, next.executors)))
	default:
		return fmt.Errorf("it had executors %v, now %v", old.executors, next.executors)
	}
	w.share.Store(next)
	return nil
}
