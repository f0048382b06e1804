// SPDX-License-Identifier: Apache-2.0

package slot

// This file prepares a slot for a worker that is about to migrate here, or that belongs to the next version of a topology, by downloading
// its files and starting a standby JVM.

import "github.com/gust-stream/gust/thrift/storm"

// Expected announces what Nimbus is about to assign to this port, and nil withdraws the announcement. A port that has an
// assignment ignores it.
type Expected struct{ Assignment *storm.LocalAssignment }

func (Expected) event() {}

// Succession is like Expected for a worker of a topology's next version, so the port prepares for it even while it has another worker.
// A port ignores it while it expects a migration.
type Succession struct{ Assignment *storm.LocalAssignment }

func (Succession) event() {}

// Readiness is how far a slot's preparation for an expected worker has come.
type Readiness int

// The degrees of readiness.
const (
	// Unready means that the files are missing, or that the previous worker has not ended.
	Unready Readiness = iota
	// Twinning means that the files are here and a standby JVM was requested. Machine.Twin shows when it is up.
	Twinning
	// Ready means that the preparation is complete.
	Ready
)

// Readiness says how far the slot has come since Expected.
func (m *Machine) Readiness() Readiness {
	switch {
	case m.expected == nil:
		return Ready
	case !m.expectedHere():
		return Unready
	case m.standby != nil && m.standby.first:
		return Twinning
	}
	return Ready
}

func (m *Machine) expect(a *storm.LocalAssignment) {
	if m.want == nil && (a != nil || m.Successor() == nil) {
		m.expected, m.succeeds, m.standbyFaults, m.standbyAt = a, false, 0, 0
	}
}

// Successor returns the assignment of the Succession for which the slot prepares, or nil.
func (m *Machine) Successor() *storm.LocalAssignment {
	if m.succeeds {
		return m.expected
	}
	return nil
}

// SuccessorObstacle is like Obstacle for the files of the successor. It also counts the downloads that have failed.
func (m *Machine) SuccessorObstacle() (why string, failures int) {
	if a := m.Successor(); a != nil && m.held[a.TopologyID] != nil {
		return m.held[a.TopologyID].fault, m.held[a.TopologyID].faults
	}
	return "", 0
}

func (m *Machine) succeed(a *storm.LocalAssignment) {
	if (m.expected == nil || m.succeeds) && !Equivalent(a, m.expected) {
		m.expected, m.succeeds, m.standbyFaults, m.standbyAt = a, true, 0, 0
	}
}

// tendExpected requests the files of the expected assignment. An assignment ends the expectation, except that a successor waits for
// one of its own topology. So do newer files, whose update it would delay.
func (m *Machine) tendExpected() {
	if m.expected == nil {
		return
	}
	if m.want != nil && (!m.succeeds || m.want.TopologyID == m.expected.TopologyID) || m.hold(m.expected).stale {
		m.expected = nil
	}
}

// expectedHere reports whether the slot has the files of what it expects, and is empty unless that is a successor.
func (m *Machine) expectedHere() bool {
	return m.expected != nil && (m.state == Empty || m.succeeds) && m.held[m.expected.TopologyID].ready
}
