// SPDX-License-Identifier: Apache-2.0

package slot

// This file prepares an empty slot for a worker that is about to migrate here, by downloading its files and starting
// a standby JVM.

import "github.com/gust-stream/gust/thrift/storm"

// Expected announces what Nimbus is about to assign to this port, and nil withdraws the announcement. A port that has an
// assignment ignores it.
type Expected struct{ Assignment *storm.LocalAssignment }

func (Expected) event() {}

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
	case m.standby != nil:
		return Twinning
	}
	return Ready
}

func (m *Machine) expect(a *storm.LocalAssignment) {
	if m.want == nil {
		m.expected, m.standbyFaults, m.standbyAt = a, 0, 0
	}
}

// tendExpected requests the files of the expected assignment. An assignment ends the expectation. So do newer files, whose update it would
// delay.
func (m *Machine) tendExpected() {
	if m.expected != nil && (m.want != nil || m.hold(m.expected).stale) {
		m.expected = nil
	}
}

// expectedHere reports whether the slot is empty and has the files of what it expects.
func (m *Machine) expectedHere() bool {
	return m.expected != nil && m.state == Empty && m.held[m.expected.TopologyID].ready
}
