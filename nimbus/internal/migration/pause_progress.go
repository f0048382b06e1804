// SPDX-License-Identifier: Apache-2.0

// The pure reading of what the workers report during the pause of the Kafka spouts.

package migration

import (
	"fmt"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// pauseProgress adds up the reports before the switch.
type pauseProgress struct {
	// answered and silent count the Java workers that have and have not reported the pause.
	answered, silent int
	pending          int64
	// paused is true if some spout is paused, and running if some other spout goes on.
	paused, running bool
	// done is true if every paused spout has had all its results, and unstored if one of them has not stored its position.
	done, unstored bool
}

func progressOf(t *model.Topology, now *stats.Topology, id string) pauseProgress {
	p := pauseProgress{done: true}
	seen := map[*stats.Worker]bool{}
	for _, e := range now.Executors {
		if t.OnGo(storm.ExecutorID{int64(e.First), int64(e.Last)}) {
			p.running = p.running || t.Code.User.Spouts[e.Component] != nil
			continue
		}
		if e.Worker == nil || seen[e.Worker] {
			continue
		}
		seen[e.Worker] = true
		report := e.Worker.Pause
		if report.Migration != id {
			p.silent++
			p.done = false
			continue
		}
		p.answered++
		p.pending += report.Pending
		p.paused = p.paused || report.Paused
		p.running = p.running || report.Running
		p.done = p.done && report.Done
		p.unstored = p.unstored || report.Unstored
	}
	return p
}

func (p pauseProgress) isAheadOf(earlier pauseProgress) bool {
	return p.answered > earlier.answered || p.pending < earlier.pending
}

// isIdle reports whether the topology has no tuple pending, so that the switch loses none.
func (p pauseProgress) isIdle() bool { return p.done && !p.running }

// shortfall returns what the event of the switch adds about a pause that has not ended cleanly, or "".
func (p pauseProgress) shortfall() string {
	switch {
	case p.pending > 0:
		return fmt.Sprintf("; %d tuples of Kafka spouts were still pending, and may count twice", p.pending)
	case p.unstored:
		return "; the position of a Kafka spout was not stored, so its last records may count twice"
	case !p.done:
		return "; not all workers have reported their tuples done, so some may count twice"
	}
	return ""
}

// hasResumed reports whether the new worker has started, and all workers that follow the pause are connected to their peers.
func hasResumed(now *stats.Topology, id string, to model.Slot) bool {
	for _, w := range now.Workers {
		follows := w.Pause.Migration == id
		if follows && !w.Pause.Connected {
			return false
		}
		isNew := w.Supervisor == to.Node && int64(w.Port) == to.Port
		if isNew && !hasStarted(w, follows) {
			return false
		}
	}
	return true
}

// hasStarted does not trust a report without the pause's id, which may be that of an earlier worker in the slot.
func hasStarted(w *stats.Worker, follows bool) bool {
	if w.Started == nil { // A worker that cannot report the pause has only its statistics.
		return w.Time > 0
	}
	return follows && *w.Started
}

func hasCheckpoints(t *model.Topology) bool { return t.Code.User.Spouts[topology.CheckpointID] != nil }

// checkpointOf returns the id of the last checkpoint of which a step has completed, or nil.
func checkpointOf(now *stats.Topology) *int64 {
	for _, w := range now.Workers {
		if w.Checkpoint != nil {
			return w.Checkpoint
		}
	}
	return nil
}
