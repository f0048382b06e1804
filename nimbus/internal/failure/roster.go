// SPDX-License-Identifier: Apache-2.0

// A supervisor's roster is the list of workers that its last heartbeat named. The next heartbeat nearly always names the same ones, and
// then needs no look-up for each executor. A roster's entry holds only for the assignment against which it was validated, and
// assignments are immutable, so a roster accepts nothing that the validation would refuse.

package failure

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

// maxRoster bounds the executors of a roster. A longer heartbeat is validated each time.
const maxRoster = 1024

type rosterWorker struct {
	assignment *storm.Assignment
	executors  []rosterExecutor
}

type rosterExecutor struct {
	id   storm.ExecutorInfo
	beat *beat // guarded by heartbeats.mu
}

// matches reports whether a heartbeat, whose topology has the assignment a, is from this worker.
func (w rosterWorker) matches(hb *storm.SupervisorWorkerHeartbeat, a *storm.Assignment) bool {
	return w.assignment == a && slices.EqualFunc(w.executors, hb.Executors, func(known rosterExecutor, e *storm.ExecutorInfo) bool {
		return e != nil && known.id == *e
	})
}

// hearRoster records the heartbeats of a supervisor's workers as long as they are on its roster. It reports whether all of them were.
func (fd *Detector) hearRoster(node string, beats []*storm.SupervisorWorkerHeartbeat, now time.Time) bool {
	roster := fd.roster(node)
	if len(roster) != len(beats) {
		return false
	}
	for _, hb := range beats {
		a := fd.assignmentOf(hb)
		at := slices.IndexFunc(roster, func(w rosterWorker) bool { return w.matches(hb, a) })
		if at < 0 {
			return false
		}
		fd.hearAgain(roster[at], hb.TimeSecs, now)
	}
	return true
}

func (l *heartbeats) roster(node string) []rosterWorker {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.rosters[node]
}

func (l *heartbeats) hearAgain(w rosterWorker, reported int32, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, e := range w.executors {
		e.beat.hear(reported, now)
	}
}

// setRoster replaces a supervisor's roster by the heartbeats that have just been recorded.
func (l *heartbeats) setRoster(node string, accepted []acceptedBeat) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.rosters, node)
	roster, size := make([]rosterWorker, len(accepted)), 0
	for i, hb := range accepted {
		if size += len(hb.Executors); size > maxRoster {
			return
		}
		roster[i] = rosterWorker{hb.assignment, make([]rosterExecutor, len(hb.Executors))}
		for k, e := range hb.Executors {
			b := l.beats[hb.StormID][storm.ExecutorID{int64(e.TaskStart), int64(e.TaskEnd)}]
			if b == nil { // It has been forgotten meanwhile.
				return
			}
			roster[i].executors[k] = rosterExecutor{*e, b}
		}
	}
	l.rosters[node] = roster
}
