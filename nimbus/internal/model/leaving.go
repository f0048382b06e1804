// SPDX-License-Identifier: Apache-2.0

// The supervisors that are about to stop. Each counts as drained for as long as its registration says so, and nothing is stored.

package model

import (
	"maps"
	"time"

	"github.com/gust-stream/gust/cluster"
)

// followLeaving derives the hand-overs from the registrations. The caller holds mu.
func (m *Model) followLeaving(now time.Time) {
	leaving := Drains{}
	for node, info := range m.supervisors {
		if !cluster.IsLeaving(info) {
			continue
		}
		order, known := m.leaving[node]
		if !known {
			order = Drain{Since: now.UnixMilli(), By: "its own shutdown", Handover: true}
		}
		leaving[node] = order
	}
	m.leaving = leaving
	m.mergeDrains()
}

// mergeDrains combines the hand-overs with the operators' orders. The caller holds mu.
func (m *Model) mergeDrains() {
	m.drains = Drains{}
	maps.Copy(m.drains, m.relieved)
	maps.Copy(m.drains, m.leaving)
	maps.Copy(m.drains, m.orders)
}

// IsLeaving reports whether a supervisor is handing its work over before it stops.
func (m *Model) IsLeaving(node string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	_, leaving := m.leaving[node]
	return leaving
}

// Safety describes the redundancy of the keyed states.
type Safety struct {
	// Live lists the supervisors that the replica-set records take to be alive.
	Live []string
	// Short is true if a state of a running task has fewer replicas than it asks for, or none outside its primary's failure domain.
	// Improving is true if such a state is getting more, or if one is being recovered.
	Short, Improving bool
	// CopyingFrom has the supervisors with a copy of a state that is getting another one.
	CopyingFrom map[string]bool
	// Exposed has the names of the topologies with a state whose complete copies are all on drained supervisors.
	Exposed map[string]bool
}
