// SPDX-License-Identifier: Apache-2.0

package slot

// This file decides when a warm standby JVM, which the API calls a twin, is started, and when it becomes the worker.

import (
	"cmp"
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/thrift/storm"
)

// standby is a warm standby JVM.
type standby struct {
	seq        int
	assignment *storm.LocalAssignment
	since      time.Duration // when Prepare was returned
	up         bool
	first      bool // it is for an expected worker
}

// scheduleStandby sets when a worker that has just come up gets its standby JVM. If earlier workers died at startup, this one
// must first survive QuickDeath, since a standby JVM would otherwise only add load.
func (m *Machine) scheduleStandby() {
	m.standbyAt = max(m.standbyAt, m.now+m.cfg.TwinDelay)
	if m.streak > 0 {
		m.standbyAt = max(m.standbyAt, m.worker.since+m.cfg.QuickDeath)
	}
}

// dropStandby ends a standby JVM that cannot be used any more.
func (m *Machine) dropStandby() {
	if m.standby != nil && !m.standbyFits() {
		m.discardStandby()
	}
}

// tendStandby stops an unusable standby JVM, and starts one when it is due.
func (m *Machine) tendStandby() {
	m.dropStandby()
	if m.standby != nil && m.now >= m.standbyHungAt() {
		m.standbyFailed("it did not come up in time")
	}
	if m.standby == nil && m.standbyDue() && m.now >= m.standbyAt {
		m.count++
		m.standby = &standby{seq: m.count, assignment: m.cur, since: m.now}
		if m.expectedHere() {
			m.standby.assignment, m.standby.first = m.expected, true
		}
		m.do(Prepare{Seq: m.count, Assignment: m.standby.assignment, Awaited: m.standby.first})
	}
}

// standbyFits reports whether the standby JVM still matches the assignment and the files of the next launch.
func (m *Machine) standbyFits() bool {
	if m.succeeds && m.expectedHere() && m.held[m.expected.TopologyID].limits.Java { // The successor takes the place of the worker's own standby.
		return m.standby.first && Equivalent(m.expected, m.standby.assignment)
	}
	first := m.standby.first && (m.state == Empty || m.state == WaitingForBlobLocalization)
	if !first && m.state != Running && m.state != KillAndRelaunch {
		return false
	}
	return Equivalent(cmp.Or(m.want, m.expected), m.standby.assignment) && !m.held[m.standby.assignment.TopologyID].stale
}

func (m *Machine) standbyDue() bool {
	if m.expectedHere() {
		return m.held[m.expected.TopologyID].limits.Java && m.standbyFaults == 0
	}
	return m.state == Running && m.held[m.cur.TopologyID].limits.Twin
}

// standbyHungAt is when a standby JVM that is not up yet counts as hung. One that is up is checked only when it is used.
func (m *Machine) standbyHungAt() time.Duration {
	if m.standby.up {
		return m.now + 1
	}
	return m.standby.since + m.held[m.standby.assignment.TopologyID].limits.FirstHeartbeat
}

// standbyDeadline is when tendStandby has something to do without an event.
func (m *Machine) standbyDeadline() (time.Duration, bool) {
	switch {
	case m.standby == nil:
		return m.standbyAt, m.standbyDue()
	case m.standby.up:
		return 0, false
	}
	return m.standbyHungAt(), true
}

// takeStandby returns the Seq of the standby JVM to launch, or 0. One that is unusable or not up yet is discarded,
// because it would only compete with the worker for CPU.
func (m *Machine) takeStandby(a *storm.LocalAssignment) int {
	t := m.standby
	if t == nil || t.first && Equivalent(t.assignment, m.Successor()) { // A successor's standby outlasts a restart of the old worker.
		return 0
	}
	if !t.up || !m.standbyFits() || !Equivalent(a, t.assignment) {
		m.discardStandby()
		return 0
	}
	m.standby, m.standbyFaults = nil, 0
	return t.seq
}

// discardStandby stops the standby JVM without counting a failure.
func (m *Machine) discardStandby() {
	m.do(Discard{Seq: m.standby.seq})
	m.standby, m.standbyFaults, m.standbyAt = nil, 0, m.now
}

// standbyFailed discards a failed standby JVM and delays the next one with exponential back-off.
func (m *Machine) standbyFailed(why string) {
	m.do(Discard{Seq: m.standby.seq})
	m.standby = nil
	wait := backoff.Delay(m.cfg.TwinRetry, m.cfg.TwinRetryMax, m.standbyFaults)
	m.standbyFaults++
	m.standbyAt = m.now + wait
	m.warn("warm standby JVM failed; another will be prepared", why+", next in "+wait.String())
}
