// SPDX-License-Identifier: Apache-2.0

// The record of heartbeats. All ages use the monotonic clock, so setting the wall clock cannot make anything look dead.

package failure

import (
	"maps"
	"sync"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// beat is the last sign of life of one executor.
type beat struct {
	// reported is the worker's own timestamp. A heartbeat counts only if this has changed.
	reported int32
	// seen is when it last changed, by our clock.
	seen time.Time
	// answered is when its worker last accepted a connection.
	answered time.Time
	// refused is when its machine last refused a connection to its worker.
	refused time.Time
}

// hear records a heartbeat with the worker's timestamp.
func (b *beat) hear(reported int32, now time.Time) {
	if b.reported != reported {
		b.reported, b.seen = reported, now
	}
}

// floor is a time since which every executor, or every supervisor, of an assignment has been heard. Heartbeats only move forward, so it stays
// true, and most polls need not look at each of them.
type floor struct {
	assignment *storm.Assignment
	seen       time.Time
}

// heartbeats remembers the heartbeats of executors and supervisors. It is safe for concurrent use.
type heartbeats struct {
	// mu guards all fields. No other lock is taken while it is held.
	mu sync.Mutex
	// beats and deaths are indexed by topology id.
	beats  map[string]map[storm.ExecutorID]*beat
	deaths map[string]map[model.Slot]model.WorkerDeaths
	// launches holds when each slot of a topology id was last reported to have a starting worker.
	launches map[string]map[model.Slot]time.Time
	// floors, for executors, and hostFloors, for supervisors, are indexed by topology id.
	floors, hostFloors map[string]floor
	// supervisors holds each supervisor's last heartbeat since the takeover.
	supervisors map[string]time.Time
	// newest is the time of the last heartbeat of any supervisor.
	newest time.Time
	// rosters holds the workers of each supervisor's last heartbeat. The slices are never changed.
	rosters map[string][]rosterWorker
	// reached holds when a witness last reached each supervisor.
	reached map[string]time.Time
	// missed holds when a witness last answered that it cannot reach each supervisor.
	missed map[string]time.Time
	// waking holds until when each supervisor that has returned IsWaking.
	waking map[string]time.Time
	// started is the time of the takeover, from which the start-up grace is measured.
	started time.Time
	// stoodBy is for how long the cluster was known to have been running at the takeover.
	stoodBy time.Duration
	// since is the earliest time from which silence counts. A takeover or a pause of this process advances it.
	since time.Time
}

func newHeartbeats(now time.Time) *heartbeats {
	return &heartbeats{
		beats:       map[string]map[storm.ExecutorID]*beat{},
		rosters:     map[string][]rosterWorker{},
		deaths:      map[string]map[model.Slot]model.WorkerDeaths{},
		launches:    map[string]map[model.Slot]time.Time{},
		floors:      map[string]floor{},
		hostFloors:  map[string]floor{},
		supervisors: map[string]time.Time{},
		reached:     map[string]time.Time{},
		missed:      map[string]time.Time{},
		waking:      map[string]time.Time{},
		started:     now,
		since:       now,
	}
}

// Reset forgets all heartbeats and reports. It is called when this Nimbus becomes the leader.
func (l *heartbeats) Reset(now time.Time, stoodBy time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	clear(l.beats)
	clear(l.deaths)
	clear(l.launches)
	clear(l.floors)
	clear(l.hostFloors)
	clear(l.supervisors)
	clear(l.rosters)
	clear(l.reached)
	clear(l.missed)
	clear(l.waking)
	l.started, l.since, l.stoodBy = now, now, stoodBy
}

// restartSilences counts all silences from now. It is called after this process was paused and could not receive heartbeats.
func (l *heartbeats) restartSilences(now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.since = now
}

// workerBeat records the heartbeat of one worker.
func (l *heartbeats) workerBeat(hb *storm.SupervisorWorkerHeartbeat, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.addBeat(hb, now)
}

func (l *heartbeats) addBeat(hb *storm.SupervisorWorkerHeartbeat, now time.Time) {
	topology := l.beats[hb.StormID]
	if topology == nil {
		topology = make(map[storm.ExecutorID]*beat, len(hb.Executors))
		l.beats[hb.StormID] = topology
	}
	for _, e := range hb.Executors {
		if e == nil {
			continue
		}
		id := storm.ExecutorID{int64(e.TaskStart), int64(e.TaskEnd)}
		if known := topology[id]; known != nil {
			known.hear(hb.TimeSecs, now)
		} else {
			topology[id] = &beat{reported: hb.TimeSecs, seen: now}
		}
	}
}

// lastBeat returns an executor's last sign of life, or the zero value. The caller holds mu.
func (l *heartbeats) lastBeat(topology string, id storm.ExecutorID) beat {
	if b := l.beats[topology][id]; b != nil {
		return *b
	}
	return beat{}
}

// supervisorBeat records a supervisor's own heartbeat. It returns the preceding silence, and whether this is its first heartbeat since
// the takeover.
func (l *heartbeats) supervisorBeat(node string, now time.Time) (silence time.Duration, first bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last, heard := l.supervisors[node]
	l.supervisors[node], l.newest = now, now
	return now.Sub(model.Later(last, l.since)), !heard
}

// Deregistered records that a supervisor's registration has disappeared. If it never sent a heartbeat, its silence starts now.
func (l *heartbeats) Deregistered(node string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if _, heard := l.supervisors[node]; !heard {
		l.supervisors[node] = now
	}
}

// ForgetTopology drops the heartbeats and death reports of a topology.
func (l *heartbeats) ForgetTopology(id string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	delete(l.beats, id)
	delete(l.deaths, id)
	delete(l.launches, id)
	delete(l.floors, id)
	delete(l.hostFloors, id)
}

// ForgetSupervisors drops everything that is known of the supervisors for which keep returns false.
func (l *heartbeats) ForgetSupervisors(keep func(node string) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for node := range l.supervisors {
		if !keep(node) {
			delete(l.supervisors, node)
			delete(l.rosters, node)
			clear(l.hostFloors)
		}
	}
	// A witness may answer about a supervisor that has sent no heartbeat, or that is already forgotten.
	for _, answers := range []map[string]time.Time{l.reached, l.missed, l.waking} {
		maps.DeleteFunc(answers, func(node string, _ time.Time) bool { return !keep(node) })
	}
	for _, slots := range l.deaths {
		maps.DeleteFunc(slots, func(slot model.Slot, _ model.WorkerDeaths) bool { return !keep(slot.Node) })
	}
	for _, slots := range l.launches {
		maps.DeleteFunc(slots, func(slot model.Slot, _ time.Time) bool { return !keep(slot.Node) })
	}
}

// executorSilence implements silences.
func (l *heartbeats) executorSilence(topology string, id storm.ExecutorID, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(model.Later(l.lastBeat(topology, id).seen, l.since))
}

// allHeardWithin implements silences.
func (l *heartbeats) allHeardWithin(t *model.Topology, limit time.Duration, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	beats, oldest := l.beats[t.ID], now.Add(-limit)
	if f := l.floors[t.ID]; l.since.After(oldest) || f.assignment == t.Assignment && f.seen.After(oldest) {
		return true
	}
	f := floor{assignment: t.Assignment, seen: now}
	for id := range t.LocalSlots() {
		b := beats[id]
		if b == nil || !b.seen.After(oldest) {
			return false
		}
		if b.seen.Before(f.seen) {
			f.seen = b.seen
		}
	}
	if beats != nil { // Otherwise the topology may have been forgotten.
		l.floors[t.ID] = f
	}
	return true
}

// allHostsHeardWithin implements silences.
func (l *heartbeats) allHostsHeardWithin(t *model.Topology, limit time.Duration, now time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	oldest := now.Add(-limit)
	if f := l.hostFloors[t.ID]; f.assignment == t.Assignment && f.seen.After(oldest) {
		return true
	}
	f := floor{assignment: t.Assignment, seen: now}
	for node := range t.Assignment.NodeHost {
		last, reported := l.supervisors[node]
		if last = model.Later(last, l.since); !reported || !last.After(oldest) {
			return false
		}
		if last.Before(f.seen) {
			f.seen = last
		}
	}
	named := len(t.Assignment.NodeHost) > 0
	if named && l.beats[t.ID] != nil { // Otherwise the topology may have been forgotten.
		l.hostFloors[t.ID] = f
	}
	return named
}

// supervisorsHeardWithin implements silences.
func (l *heartbeats) supervisorsHeardWithin(limit time.Duration, now time.Time) map[string]bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	heard := make(map[string]bool, len(l.supervisors))
	for node, last := range l.supervisors {
		if now.Sub(model.Later(last, l.since)) < limit {
			heard[node] = true
		}
	}
	return heard
}

// SupervisorSilence returns the time since a supervisor's last heartbeat, and whether it has sent one since the takeover.
func (l *heartbeats) SupervisorSilence(node string, now time.Time) (silence time.Duration, reported bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	last, reported := l.supervisors[node]
	return now.Sub(model.Later(last, l.since)), reported
}

// PeerSilence returns the time since a witness last reached a supervisor.
func (l *heartbeats) PeerSilence(node string, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(model.Later(l.reached[node], l.since))
}

// reachedByPeer records that a witness has reached a supervisor.
func (l *heartbeats) reachedByPeer(node string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.reached[node] = now
}

// missedByPeer records that a witness cannot reach a supervisor.
func (l *heartbeats) missedByPeer(node string, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.missed[node] = now
}

// wasMissed implements silences.
func (l *heartbeats) wasMissed(node string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.missed[node].After(model.Later(l.reached[node], l.since))
}

// leading implements silences.
func (l *heartbeats) leading(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(l.started)
}

// connected implements silences.
func (l *heartbeats) connected(now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return now.Sub(l.started) + l.stoodBy
}

// HeardSince reports whether an executor has sent a heartbeat after the given moment.
func (l *heartbeats) HeardSince(topology string, id storm.ExecutorID, moment time.Time) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.lastBeat(topology, id).seen.After(moment)
}

// WorkerSilence returns the time since an executor's worker last sent a heartbeat or accepted a probe.
func (l *heartbeats) WorkerSilence(topology string, id storm.ExecutorID, now time.Time) time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	b := l.lastBeat(topology, id)
	return now.Sub(model.Later(model.Later(b.seen, b.answered), l.since))
}

// answered records that the worker of these executors accepted a connection. The kernel also accepts connections for a frozen
// process, so this counts only within limit of the last heartbeat.
func (l *heartbeats) answered(topology string, ids []storm.ExecutorID, limit time.Duration, now time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	beats := l.beats[topology]
	if beats == nil {
		beats = map[storm.ExecutorID]*beat{}
		l.beats[topology] = beats
	}
	for _, id := range ids {
		if now.Sub(model.Later(l.lastBeat(topology, id).seen, l.since)) >= limit {
			continue
		}
		if beats[id] == nil {
			beats[id] = &beat{}
		}
		beats[id].answered = now
	}
}
