// SPDX-License-Identifier: Apache-2.0

// Giving Storm's time to those workers of a lost supervisor that would lose results, because its machine may only be frozen.

package failure

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// workerSigns is what withPatience needs to know about heartbeats and probes.
type workerSigns interface {
	executorSilence(topology string, id storm.ExecutorID, now time.Time) time.Duration
	// hasEnded reports whether the last news of an executor, which is from after its placement, is that its machine refuses its port.
	hasEnded(topology string, id storm.ExecutorID, placed time.Time) bool
}

// withPatience takes those workers of lost supervisors out of the dead ones that may still run and would lose results, until they have been
// silent for Storm's time. p is asked only about a topology that has a worker within that time.
func withPatience(j model.Verdict, topologies []*model.Topology, p Patience, h workerSigns, l timeouts, now time.Time) model.Verdict {
	if len(j.Lost) == 0 || p == nil {
		return j
	}
	j.Awaited = map[model.WorkerID]model.Wait{}
	j.Provisos = map[string]model.Proviso{}
	for _, t := range topologies {
		if len(j.Dead[t.ID]) == 0 {
			continue
		}
		limit := executorTimeout(t, l)
		workers := model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment))
		silent := maps.Clone(workers)
		maps.DeleteFunc(silent, func(slot model.Slot, executors []storm.ExecutorID) bool {
			return !j.Lost[slot.Node] || !slices.ContainsFunc(executors, func(id storm.ExecutorID) bool {
				return h.executorSilence(t.ID, id, now) < limit && !h.hasEnded(t.ID, id, t.PlacedAt[id])
			})
		})
		if len(silent) > 0 {
			await(j, t, silent, lossesOf(t, workers, p.Stakes(t)), limit)
		}
	}
	return j
}

// lossesOf says what each worker would lose. It omits those that would lose nothing.
func lossesOf(t *model.Topology, workers map[model.Slot][]storm.ExecutorID, stakes map[string]monitor.Stake) map[model.Slot]string {
	losses := map[model.Slot]string{}
	for slot, executors := range workers {
		for _, id := range executors {
			if stake, known := stakes[t.Components[id]]; known && !stake.Early {
				losses[slot] = t.Components[id] + " may lose results: " + stake.Reason
				break
			}
		}
	}
	return losses
}

// await enters into the maps of a verdict what becomes of a topology's silent workers.
func await(j model.Verdict, t *model.Topology, silent map[model.Slot][]storm.ExecutorID, losses map[model.Slot]string, limit time.Duration) {
	p := model.Proviso{Early: map[storm.ExecutorID]bool{}, Spared: map[model.Slot]bool{}}
	for slot, executors := range silent {
		why, waits := losses[slot]
		if waits {
			j.Awaited[model.WorkerID{Topology: t.ID, Slot: slot}] = model.Wait{Limit: limit, Why: why}
		}
		for _, id := range executors {
			if waits {
				delete(j.Dead[t.ID], id)
			} else {
				p.Early[id] = true
			}
		}
	}
	for slot, executors := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
		if losses[slot] != "" && !j.IsDead(t.ID, executors[0]) {
			p.Spared[slot] = true
		}
	}
	if len(p.Early) > 0 && len(p.Spared) > 0 {
		j.Provisos[t.ID] = p
	}
	if len(j.Dead[t.ID]) == 0 {
		delete(j.Dead, t.ID)
	}
}

// Awaited reports whether the last poll has left a worker its slot although its supervisor is lost.
func (fd *Detector) Awaited(worker model.WorkerID) (wait model.Wait, ok bool) {
	if all := fd.awaited.Load(); all != nil {
		wait, ok = (*all)[worker]
	}
	return wait, ok
}

// Times returns the silences after which a topology's workers are replaced at present, if they would lose nothing and otherwise.
func (fd *Detector) Times(t *model.Topology) (early, late time.Duration) {
	early = fd.Timeout()
	return early, max(early, executorTimeout(t, timeouts{task: fd.cfg.TaskTimeout}))
}

// refused records that the machine of these executors has answered that nothing listens on their port.
func (l *heartbeats) refused(topology string, ids []storm.ExecutorID, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.beats[topology] == nil {
		l.beats[topology] = map[storm.ExecutorID]*beat{}
	}
	beats := l.beats[topology]
	for _, id := range ids {
		if beats[id] == nil {
			beats[id] = &beat{}
		}
		beats[id].refused = now
	}
}

// hasEnded implements workerSigns.
func (l *heartbeats) hasEnded(topology string, id storm.ExecutorID, placed time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.lastBeat(topology, id)
	return b.refused.After(model.Later(model.Later(b.seen, b.answered), placed))
}

// noteWaking records until when a supervisor that has returned IsWaking.
func (l *heartbeats) noteWaking(node string, until time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.waking[node] = until
}

// IsWaking reports whether a supervisor has returned to its workers so lately that stuck connections are no sign of a fault. TCP doubles
// its pause between attempts, so a connection may stay stuck for as long again as the machine was silent.
func (l *heartbeats) IsWaking(node string, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Before(l.waking[node])
}
