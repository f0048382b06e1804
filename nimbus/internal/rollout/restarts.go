// SPDX-License-Identifier: Apache-2.0

// The restarts of workers during a trial. What a process has reported says nothing about its successor, but it stays in the cluster state
// until that has reported too.

package rollout

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
)

// slotHistory is what a trial remembers of the workers of one slot.
type slotHistory struct {
	// placed is when the slot got its executors, and died when its last worker did, or zero.
	placed, died time.Time
	// placedAgain is set if the executors were placed during the trial.
	placedAgain bool
	// worked is set once any of its workers has emitted or executed a tuple.
	worked bool
}

func slotOf(w *stats.Worker) model.Slot { return model.Slot{Node: w.Supervisor, Port: int64(w.Port)} }

// followSlot adds the placement and the deaths of a slot to its history.
func (tr *trial) followSlot(slot model.Slot, placed time.Time, deaths model.WorkerDeaths) *slotHistory {
	if tr.slots == nil {
		tr.slots = map[model.Slot]*slotHistory{}
	}
	h := tr.slots[slot]
	if h == nil {
		h = &slotHistory{placed: placed}
		tr.slots[slot] = h
	}
	if !placed.Equal(h.placed) {
		h.placed = placed
		h.placedAgain = true
	}
	// Each report dates a death anew, with its own delay.
	if n := len(deaths.Times); n > 0 && deaths.Times[n-1].Sub(h.died) > reportJitter {
		h.died = deaths.Times[n-1]
	}
	return h
}

// reportJitter is the time within which two reported deaths are taken for the same.
const reportJitter = 100 * time.Millisecond

// began returns the earliest time at which the slot's current process can have started.
func (h *slotHistory) began() time.Time { return model.Later(h.placed, h.died) }

// outdates reports whether a worker's statistics may be those of an earlier process. w may be nil.
func (h *slotHistory) outdates(w *stats.Worker) bool {
	if w == nil || w.ReportedSince(h.began()) {
		return false
	}
	inherited := h.placedAgain && w.HasBeat
	return inherited || !h.died.IsZero()
}

// idleSuccessor names a worker that has replaced a dead one and has yet to do any work, although it should. Until it has, the tuples that
// complete may be the backlog of the others. A worker should work if its predecessor did, or if it has a spout and no spout has emitted.
func (tr *trial) idleSuccessor(t *model.Topology, now *stats.Topology) string {
	works := map[*stats.Worker]bool{}
	hasSpout := map[*stats.Worker]bool{}
	for _, e := range now.Executors {
		if stats.IsSystem(e.Component) {
			continue
		}
		hasSpout[e.Worker] = hasSpout[e.Worker] || t.Code.User.Spouts[e.Component] != nil
		if e.Counts != nil {
			sum := e.Counts.Sum(stats.AllTime, false)
			works[e.Worker] = works[e.Worker] || sum.Emitted+sum.Executed > 0
		}
	}
	dry := spoutTotals(t, now, stats.AllTime).Emitted == 0
	idle := ""
	for _, w := range now.Workers {
		h := tr.slots[slotOf(w)]
		if h == nil {
			continue
		}
		h.worked = h.worked || works[w]
		feeds := dry && hasSpout[w]
		expected := h.worked || feeds
		if !h.died.IsZero() && expected && !works[w] {
			idle = fmt.Sprintf("%s:%d", w.Host, w.Port)
		}
	}
	return idle
}
