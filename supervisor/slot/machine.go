// SPDX-License-Identifier: Apache-2.0

package slot

// This file defines the state machine's data and how each event changes it. decide.go has the transitions that
// follow.

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/thrift/storm"
)

// Machine is the state of one port. It is not safe for concurrent use: one goroutine owns it.
type Machine struct {
	cfg   Config
	now   time.Duration
	out   []Action
	count int // the last Seq or Attempt given out

	state State
	// want is what Nimbus assigned last, cur is what the worker was launched for and what is saved.
	want, cur *storm.LocalAssignment
	since     int64 // the start time of want; see Assigned.Since
	// expected is what Nimbus has announced for this port, and succeeds is true if that came as a Succession; see migration.go.
	expected *storm.LocalAssignment
	succeeds bool
	// held are the topologies whose files this slot has a reference on: those of want, cur and expected.
	held   map[string]*holding
	worker *worker

	// streak counts the consecutive quick deaths of workers of cur's topology. launchAt is when the next worker may start.
	streak   int
	launchAt time.Duration
	// mute counts the workers of cur's topology in a row that sent no heartbeat in time.
	mute int
	// deaths lists the latest worker deaths under the assignment want.
	deaths []Death

	// standby is the standby JVM, and standbyAt is when the next one may be started. standbyFaults counts their consecutive
	// failures.
	standby       *standby
	standbyAt     time.Duration
	standbyFaults int
}

// holding is what is known about one topology's files.
type holding struct {
	attempt int // of the Localize under way, or 0
	ready   bool
	retryAt time.Duration
	limits  Limits
	fault   string // why the last Localize failed, "" after one that did not
	faults  int    // how many have failed

	stale    bool // newer files exist or may exist
	updating int  // attempt of the UpdateBlobs under way, or 0
	giveUp   time.Duration
}

// worker is the one process of the slot.
type worker struct {
	seq     int
	started bool // the launch was answered
	adopted bool
	since   time.Duration // when it was launched
	beat    time.Duration // when its last heartbeat was seen
	beating bool
	exited  string // why the process ended, or ""
	restart string // why a new one was asked for, or ""
	// exitCause and restartCause are the codes of those two reasons.
	exitCause, restartCause errcode.Code
	stop                    *stop
	// doomed is set if an update replaces it while it repeats a start that has failed. It then has nothing to finish.
	doomed bool
}

// stop is a pending order to stop the worker.
type stop struct {
	grace   time.Duration
	ordered bool
	retryAt time.Duration
}

// New returns the machine of an empty port.
func New(cfg Config) *Machine {
	return &Machine{cfg: cfg, held: map[string]*holding{}}
}

// State returns the slot's current state.
func (m *Machine) State() State { return m.state }

// Current returns the assignment that the slot's worker serves, or nil.
func (m *Machine) Current() *storm.LocalAssignment { return m.cur }

// Wanted returns the assignment that Nimbus gave last, or nil.
func (m *Machine) Wanted() *storm.LocalAssignment { return m.want }

// Worker returns the Seq of the slot's worker, or 0 when there is none.
func (m *Machine) Worker() int {
	if m.worker == nil {
		return 0
	}
	return m.worker.seq
}

// StandbyJVM returns the Seq of the standby JVM that is up, or 0 when there is none.
func (m *Machine) StandbyJVM() int {
	if m.standby == nil || !m.standby.up {
		return 0
	}
	return m.standby.seq
}

// Death is a worker that ended, hung, could not be launched or was restarted on request, although its assignment stayed.
type Death struct {
	At    time.Duration // on the clock that Step is given
	Why   string
	Cause errcode.Code
}

// maxDeaths limits how many deaths are remembered.
const maxDeaths = 100

// Deaths returns the latest deaths since the assignment changed, the oldest first. The list is never changed.
func (m *Machine) Deaths() []Death { return m.deaths }

// Obstacle returns why the files of the wanted assignment could not be fetched, or "" if no download has failed.
func (m *Machine) Obstacle() string {
	if m.want == nil || m.held[m.want.TopologyID] == nil {
		return ""
	}
	return m.held[m.want.TopologyID].fault
}

func (m *Machine) died(cause errcode.Code, why string) {
	m.deaths = append(slices.Clone(m.deaths[max(0, len(m.deaths)-maxDeaths+1):]), Death{m.now, why, cause})
}

// Step processes one event and returns the resulting actions. now is measured from any fixed moment on a monotonic clock. If it is before that
// of an earlier call, the earlier call's time is used.
func (m *Machine) Step(now time.Duration, ev Event) []Action {
	m.now = max(m.now, now)
	m.out = nil
	m.learn(ev)
	m.tendExpected()
	m.dropStandby() // before its files are touched
	for m.decide() {
	}
	m.tendStandby()
	m.releaseUnused()
	return m.out
}

// Deadline returns when the machine must be stepped again (Tick) if no event comes before; false means never.
func (m *Machine) Deadline() (time.Duration, bool) {
	at, ok := time.Duration(0), false
	consider := func(t time.Duration) {
		if !ok || t < at {
			at, ok = t, true
		}
	}
	switch m.state {
	case Empty:
		if at, ok := m.standbyDeadline(); ok {
			consider(at)
		}
	case WaitingForBlobLocalization:
		if h := m.held[m.want.TopologyID]; h.stale {
			consider(h.giveUp)
		} else if h.ready {
			consider(m.launchAt)
		}
	case WaitingForWorkerStart, Running:
		if m.worker.started {
			consider(m.hungAt())
		}
		if at, ok := m.standbyDeadline(); ok {
			consider(at)
		}
	case Kill, KillAndRelaunch, KillBlobUpdate:
		if m.worker == nil {
			consider(m.launchAt)
		} else if m.worker.stop.ordered {
			consider(m.worker.stop.retryAt)
		}
	case WaitingForBlobUpdate:
		consider(m.held[m.cur.TopologyID].giveUp)
	}
	for _, next := range [...]*storm.LocalAssignment{m.want, m.expected} {
		if next == nil {
			continue
		}
		if h := m.held[next.TopologyID]; !h.ready && h.attempt == 0 {
			consider(h.retryAt)
		}
	}
	return at, ok
}

// learn records an event, or ignores it if it concerns an earlier worker or attempt.
func (m *Machine) learn(ev Event) {
	switch ev := ev.(type) {
	case Assigned:
		m.assigned(ev)
	case Expected:
		m.expect(ev.Assignment)
	case Succession:
		m.succeed(ev.Assignment)
	case Adopted:
		m.adopted(ev)
	case Localized:
		m.localized(ev)
	case LocalizationFailed:
		m.localizationFailed(ev)
	case BlobsChanged:
		if h := m.held[ev.TopologyID]; h != nil {
			h.stale, h.updating = true, 0
		}
	case Started:
		if w := m.workerOf(ev.Seq); w != nil {
			w.started = true
		}
	case LaunchFailed:
		m.launchFailed(ev)
	case Prepared:
		if m.standby != nil && m.standby.seq == ev.Seq {
			m.standby.up = true
		}
	case StandbyJVMEnded:
		if m.standby != nil && m.standby.seq == ev.Seq {
			m.standbyFailed(cmp.Or(ev.Reason, "ended"))
		}
	case Heartbeat:
		if w := m.workerOf(ev.Seq); w != nil {
			w.beat, w.beating = m.now, true
			m.mute = 0
		}
	case Exited:
		if w := m.workerOf(ev.Seq); w != nil {
			w.exited = cmp.Or(ev.Reason, "ended")
			w.exitCause = ev.Cause
		}
	case Restart:
		if w := m.workerOf(ev.Seq); w != nil {
			w.restart = cmp.Or(ev.Reason, "restart asked for")
			w.restartCause = ev.Cause
		}
	case Gone:
		if m.workerOf(ev.Seq) != nil {
			m.worker = nil
			m.do(Remove(ev))
		}
	case KillFailed:
		if w := m.workerOf(ev.Seq); w != nil && w.stop != nil {
			w.stop.retryAt = min(w.stop.retryAt, m.now+m.cfg.KillRetry)
			m.warn("worker could not be killed, will try again", ev.Reason)
		}
	case Tick:
	}
}

// follows reports whether an assignment differs from the worker's only by migrated executors, which a Go worker opens and closes
// without a restart.
func (m *Machine) follows(ev Assigned) bool {
	return (m.state == WaitingForWorkerStart || m.state == Running) && ev.Assignment != nil && ev.Assignment.TopologyID == m.cur.TopologyID &&
		m.held[m.cur.TopologyID].limits.Follows && ev.Since != 0 && ev.Since == m.since
}

func (m *Machine) assigned(ev Assigned) {
	a := ev.Assignment
	if m.follows(ev) {
		m.setCurrent(a)
	}
	m.since = ev.Since
	if w := m.worker; w != nil && a == nil && m.Successor() != nil && m.streak > 0 && m.now-w.since < m.cfg.QuickDeath {
		w.doomed = m.held[m.cur.TopologyID].limits.Java // A JVM that is starting takes all of its grace period.
	}
	if a == nil || m.want == nil || a.TopologyID != m.want.TopologyID {
		m.streak, m.launchAt, m.mute = 0, 0, 0
		m.standbyFaults, m.standbyAt = 0, 0
	}
	if !Equivalent(a, m.want) {
		m.deaths = nil
	}
	m.want = a
	// A rebalance writes a new conf before it moves executors. Checking for it now avoids a second restart later.
	if a != nil && m.cur != nil && a.TopologyID == m.cur.TopologyID && !Equivalent(a, m.cur) {
		m.held[a.TopologyID].stale = true
	}
}

func (m *Machine) adopted(ev Adopted) {
	if m.state != Empty || m.worker != nil || ev.Assignment == nil {
		return
	}
	m.count++
	m.want, m.cur = ev.Assignment, ev.Assignment
	m.held[ev.Assignment.TopologyID] = &holding{ready: true, limits: ev.Limits}
	// The time of its last heartbeat is unreliable, because the wall clock may have been set, so it gets a full timeout
	// from now.
	m.worker = &worker{seq: m.count, started: true, adopted: true, since: m.now, beat: m.now, beating: ev.Beating}
	m.do(Retain{Assignment: ev.Assignment})
	m.do(Save{Assignment: ev.Assignment})
	m.enter(WaitingForWorkerStart, "adopted")
}

func (m *Machine) localized(ev Localized) {
	for _, h := range m.held {
		switch ev.Attempt {
		case 0:
		case h.attempt:
			h.attempt, h.ready, h.limits, h.fault = 0, true, ev.Limits, ""
		case h.updating:
			h.updating, h.stale, h.limits = 0, false, ev.Limits
		}
	}
}

func (m *Machine) localizationFailed(ev LocalizationFailed) {
	for id, h := range m.held {
		switch ev.Attempt {
		case 0:
		case h.attempt:
			h.attempt, h.retryAt, h.fault = 0, m.now+m.cfg.LocalizeRetry, ev.Reason
			h.faults++
			m.warn("blobs could not be localized, will try again", fmt.Sprintf("%s: %s", id, ev.Reason))
		case h.updating:
			h.updating, h.stale = 0, false
			m.warn("blobs were not updated; continuing with the old ones", fmt.Sprintf("%s: %s", id, ev.Reason))
		}
	}
}

// launchFailed treats a launch without a process like a death at start, and localizes the files again, because a
// missing one is the likeliest cause.
func (m *Machine) launchFailed(ev LaunchFailed) {
	if m.workerOf(ev.Seq) == nil {
		return
	}
	m.warn("worker could not be launched", ev.Reason)
	m.died(errcode.NotLaunched, "it could not be launched: "+ev.Reason)
	m.quickDeath()
	m.worker = nil
	m.do(Remove{Seq: ev.Seq})
	h := m.held[m.cur.TopologyID]
	h.ready, h.attempt, h.retryAt = false, 0, m.launchAt
	m.setCurrent(nil)
	m.enter(WaitingForBlobLocalization, "launch went wrong")
}

// workerOf returns the worker with that number, or nil when it is another one or none.
func (m *Machine) workerOf(seq int) *worker {
	if m.worker == nil || m.worker.seq != seq {
		return nil
	}
	return m.worker
}

func (m *Machine) do(a Action) { m.out = append(m.out, a) }

func (m *Machine) warn(text, detail string) {
	m.do(Note{Text: text, Detail: detail, Warn: true})
}
