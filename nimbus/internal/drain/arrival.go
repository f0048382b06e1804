// SPDX-License-Identifier: Apache-2.0

// The wait of a new supervisor for the workers that a rolling restart has moved or restarted.

package drain

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

const (
	// workerPatience is the longest time for which a new supervisor waits for workers, and slotPatience the same for executors that have no
	// slot, which it may be about to get.
	workerPatience = 3 * time.Minute
	slotPatience   = 10 * time.Second
	// restartSpan is how long before the start of a supervisor the hand-over of its predecessor may have begun.
	restartSpan = 10 * time.Minute
	// maxArrivals limits the supervisors that wait at once, because their ids are not checked.
	maxArrivals = 4096
)

// arrivals is what the Drainer remembers of a rolling restart. A new leader begins each wait again.
type arrivals struct {
	mu sync.Mutex
	// since has the time of the first question of each supervisor that waits, and leaving that of each one that stops.
	since, leaving map[string]time.Time
	// broken has the topologies whose workers kept failing when a hand-over began, with that time.
	broken map[string]time.Time
}

func newArrivals() *arrivals {
	return &arrivals{since: map[string]time.Time{}, leaving: map[string]time.Time{}, broken: map[string]time.Time{}}
}

// expire forgets earlier restarts. The caller holds mu.
func (a *arrivals) expire(now time.Time) {
	for _, times := range []map[string]time.Time{a.since, a.leaving, a.broken} {
		maps.DeleteFunc(times, func(_ string, at time.Time) bool { return now.Sub(at) > restartSpan })
	}
}

// arrive returns since when a supervisor waits, and the topologies for which it does not.
func (a *arrivals) arrive(node string, now time.Time) (since time.Time, broken map[string]time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(now)
	delete(a.leaving, node)
	if _, waits := a.since[node]; !waits && len(a.since) < maxArrivals {
		a.since[node] = now
	}
	return a.since[node], maps.Clone(a.broken)
}

// end ends the wait of a supervisor, so that its next process begins a new one.
func (a *arrivals) end(node string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	delete(a.since, node)
}

// leave notes the start of a hand-over. It calls broken only for a supervisor's first question.
func (a *arrivals) leave(node string, now time.Time, broken func() []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(now)
	delete(a.since, node)
	if _, known := a.leaving[node]; known {
		return
	}
	a.leaving[node] = now
	clear(a.broken)
	for _, id := range broken() {
		a.broken[id] = now
	}
}

// brokenTopologies lists those that have a worker which cannot start or keeps dying.
func (d *Drainer) brokenTopologies() (ids []string) {
	now := d.Now()
	for _, t := range d.Model.All() {
		for slot, executors := range model.ExecutorsBySlot(model.SlotsByExecutor(t.Assignment)) {
			deaths := d.Detector.DeathsOf(t.ID, slot, now)
			n := len(deaths.Times)
			looping := n >= monitor.CrashLoop && now.Sub(deaths.Times[n-1]) < time.Minute
			if looping || deaths.Obstacle != "" || t.FailedLaunches[executors[0]] > 0 {
				ids = append(ids, t.ID)
				break
			}
		}
	}
	return ids
}

// awaitsWorkers reports whether a supervisor that has just started has to wait for workers. Those outside containers outlast a restart.
func (d *Drainer) awaitsWorkers(ctx context.Context, node string) (bool, error) {
	if info := d.Model.Supervisors()[node]; info != nil && !cluster.InContainer(info) {
		return false, nil
	}
	since, broken := d.arrivals.arrive(node, d.Now())
	waited := d.Now().Sub(since)
	if waited >= workerPatience {
		return false, nil
	}
	waits := false
	for _, t := range d.Model.All() { // All are read each time, because only a second reading shows that statistics are new.
		_, excused := broken[t.ID]
		if excused || !t.Readable() || t.Held || t.Base.Status == storm.TopologyStatus_KILLED {
			continue
		}
		starting, err := d.isStarting(ctx, t, node, since)
		if err != nil {
			return false, err
		}
		unplaced := waited < slotPatience && len(t.LocalSlots()) < len(t.Executors)
		waits = waits || starting || unplaced
	}
	return waits, nil
}

// isStarting reports whether a worker that the restart of a supervisor may have affected does not run yet. That supervisor has started
// before since.
func (d *Drainer) isStarting(ctx context.Context, t *model.Topology, node string, since time.Time) (bool, error) {
	began := map[model.Slot]time.Time{} // the earliest start of each such worker's process
	for id, info := range t.LocalSlots() {
		slot := model.SlotOf(info)
		if slot.Node == node {
			began[slot] = model.Later(began[slot], since)
		}
		if placed := t.PlacedAt[id]; since.Sub(placed) < restartSpan {
			began[slot] = model.Later(began[slot], placed)
		}
	}
	if len(began) == 0 {
		return false, nil
	}
	now, err := d.Statistics.Local(ctx, t)
	if err != nil {
		return false, err
	}
	return slices.ContainsFunc(now.Workers, func(w *stats.Worker) bool {
		slot := model.Slot{Node: w.Supervisor, Port: int64(w.Port)}
		start, affected := began[slot]
		for _, death := range d.Detector.DeathsOf(t.ID, slot, d.Now()).Times {
			start = model.Later(start, death)
		}
		return affected && !runsSince(t, w, start)
	}), nil
}

// runsSince reports whether a worker has said after a moment that its components run. Storm starts none of an inactive topology.
func runsSince(t *model.Topology, w *stats.Worker, moment time.Time) bool {
	opened := w.Started == nil || *w.Started || t.Base.Status != storm.TopologyStatus_ACTIVE
	return opened && w.ReportedSince(moment)
}
