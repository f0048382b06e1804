// SPDX-License-Identifier: Apache-2.0

package slot

// This file decides when a warm standby JVM, which the code calls a twin, is started, and when it becomes the worker.

import (
	"cmp"
	"time"

	"github.com/gust-stream/gust/internal/backoff"
	"github.com/gust-stream/gust/thrift/storm"
)

// twin is a warm standby JVM.
type twin struct {
	seq        int
	assignment *storm.LocalAssignment
	since      time.Duration // when Prepare was returned
	up         bool
	first      bool // it is for an expected worker
}

// scheduleTwin sets when a worker that has just come up gets its standby JVM. If earlier workers died at startup, this one
// must first survive QuickDeath, since a standby JVM would otherwise only add load.
func (m *Machine) scheduleTwin() {
	m.twinAt = max(m.twinAt, m.now+m.cfg.TwinDelay)
	if m.streak > 0 {
		m.twinAt = max(m.twinAt, m.worker.since+m.cfg.QuickDeath)
	}
}

// dropTwin ends a standby JVM that cannot be used any more.
func (m *Machine) dropTwin() {
	if m.twin != nil && !m.twinFits() {
		m.discardTwin()
	}
}

// tendTwin stops an unusable standby JVM, and starts one when it is due.
func (m *Machine) tendTwin() {
	m.dropTwin()
	if m.twin != nil && m.now >= m.twinHungAt() {
		m.twinFailed("it did not come up in time")
	}
	if m.twin == nil && m.twinDue() && m.now >= m.twinAt {
		m.count++
		m.twin = &twin{seq: m.count, assignment: cmp.Or(m.cur, m.expected), since: m.now, first: m.cur == nil}
		m.do(Prepare{Seq: m.count, Assignment: m.twin.assignment, Awaited: m.twin.first})
	}
}

// twinFits reports whether the standby JVM still matches the assignment and the files of the next launch.
func (m *Machine) twinFits() bool {
	first := m.twin.first && (m.state == Empty || m.state == WaitingForBlobLocalization)
	if !first && m.state != Running && m.state != KillAndRelaunch {
		return false
	}
	return Equivalent(cmp.Or(m.want, m.expected), m.twin.assignment) && !m.held[m.twin.assignment.TopologyID].stale
}

func (m *Machine) twinDue() bool {
	if m.expectedHere() {
		return m.held[m.expected.TopologyID].limits.Java && m.twinFaults == 0
	}
	return m.state == Running && m.held[m.cur.TopologyID].limits.Twin
}

// twinHungAt is when a standby JVM that is not up yet counts as hung. One that is up is checked only when it is used.
func (m *Machine) twinHungAt() time.Duration {
	if m.twin.up {
		return m.now + 1
	}
	return m.twin.since + m.held[m.twin.assignment.TopologyID].limits.FirstHeartbeat
}

// twinDeadline is when tendTwin has something to do without an event.
func (m *Machine) twinDeadline() (time.Duration, bool) {
	switch {
	case m.twin == nil:
		return m.twinAt, m.twinDue()
	case m.twin.up:
		return 0, false
	}
	return m.twinHungAt(), true
}

// takeTwin returns the Seq of the standby JVM to launch, or 0. One that is unusable or not up yet is discarded,
// because it would only compete with the worker for CPU.
func (m *Machine) takeTwin(a *storm.LocalAssignment) int {
	t := m.twin
	if t == nil {
		return 0
	}
	if !t.up || !m.twinFits() || !Equivalent(a, t.assignment) {
		m.discardTwin()
		return 0
	}
	m.twin, m.twinFaults = nil, 0
	return t.seq
}

// discardTwin stops the standby JVM without counting a failure.
func (m *Machine) discardTwin() {
	m.do(Discard{Seq: m.twin.seq})
	m.twin, m.twinFaults, m.twinAt = nil, 0, m.now
}

// twinFailed discards a failed standby JVM and delays the next one with exponential back-off.
func (m *Machine) twinFailed(why string) {
	m.do(Discard{Seq: m.twin.seq})
	m.twin = nil
	wait := backoff.Delay(m.cfg.TwinRetry, m.cfg.TwinRetryMax, m.twinFaults)
	m.twinFaults++
	m.twinAt = m.now + wait
	m.warn("warm standby JVM failed; another will be prepared", why+", next in "+wait.String())
}
