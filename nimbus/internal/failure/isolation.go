// SPDX-License-Identifier: Apache-2.0

// Telling the loss of a supervisor from that of this Nimbus's own links to all of them.
//
// Heartbeats are not simultaneous, so an isolated leader sees one supervisor time out while the others still seem alive. If it acted on
// that, it would take executors and keyed state from a healthy machine, and give them to one that cannot learn of it.

package failure

import (
	"maps"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// beatSpread exceeds the time by which the last heartbeats of supervisors differ if all are cut off at once.
const beatSpread = 1500 * time.Millisecond

// heardAfter reports whether any supervisor has sent a heartbeat more than margin after the last one of node.
func (l *heartbeats) heardAfter(node string, margin time.Duration) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.newest.Sub(model.Later(l.supervisors[node], l.since)) > margin
}

// allSilentFor returns the time since the last heartbeat of any supervisor.
func (l *heartbeats) allSilentFor(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(model.Later(l.newest, l.since))
}

// InDoubt reports whether a supervisor is silent, and its work could go to another although none has been heard since.
func (fd *Detector) InDoubt(node string, now time.Time) bool {
	if silence, _ := fd.SupervisorSilence(node, now); silence < fd.cfg.Detection || fd.heardAfter(node, min(beatSpread, fd.cfg.Detection*3/4)) {
		return false
	}
	for other := range fd.Model.Supervisors() {
		if other != node && fd.AcceptsWork(other, now) {
			return true
		}
	}
	return false
}

// withholdDoubtful takes the supervisors that are in doubt, and their executors, out of a verdict.
func (fd *Detector) withholdDoubtful(j model.Verdict, topologies []*model.Topology, now time.Time) {
	if len(j.Dead) == 0 {
		return
	}
	doubts := map[string]bool{}
	inDoubt := func(node string, _ bool) bool {
		if _, known := doubts[node]; !known {
			doubts[node] = fd.InDoubt(node, now)
		}
		return doubts[node]
	}
	maps.DeleteFunc(j.Lost, inDoubt)
	for _, t := range topologies {
		maps.DeleteFunc(j.Dead[t.ID], func(id storm.ExecutorID, _ bool) bool { return inDoubt(t.Assignment.ExecutorNodePort[id].Node, true) })
		if len(j.Dead[t.ID]) == 0 {
			delete(j.Dead, t.ID)
		}
	}
}

// checkIsolation calls Isolated if supervisors have stayed registered for twice the task timeout while none was heard.
func (fd *Detector) checkIsolation(now time.Time) {
	limit := 2 * max(fd.cfg.TaskTimeout, fd.cfg.Detection)
	if len(fd.Model.Supervisors()) == 0 {
		fd.excused = now
	}
	if fd.Isolated != nil && fd.allSilentFor(now) >= limit && now.Sub(fd.excused) >= limit {
		fd.excused = now
		fd.Isolated()
	}
}
