// SPDX-License-Identifier: Apache-2.0

// The supervisors that are set aside because they are sick. Package sickness chooses them, and nothing is stored.

package model

import (
	"maps"
	"time"
)

// Restriction says which work a sick supervisor keeps. A higher one is stricter.
type Restriction int

const (
	// LastChoice keeps its executors, and gets new ones only if no other supervisor has room.
	LastChoice Restriction = iota + 1
	// Relieved is like LastChoice, but its workers migrate as in a drain.
	Relieved
	// Evicted loses its executors as if they had died, and gets no new ones.
	Evicted
)

// SetRestrictions replaces the restrictions, which are indexed by supervisor, and reports whether they have changed.
func (m *Model) SetRestrictions(all map[string]Restriction, now time.Time) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if maps.Equal(all, m.restrictions) {
		return false
	}
	relieved := Drains{}
	for node, restriction := range all {
		if restriction != Relieved {
			continue
		}
		order, known := m.relieved[node]
		if !known {
			order = Drain{Since: now.UnixMilli(), By: "Nimbus, because its disk is slow or full", Handover: true}
		}
		relieved[node] = order
	}
	m.restrictions = all
	m.relieved = relieved
	m.mergeDrains()
	return true
}

// Restrictions returns the restrictions of the sick supervisors. The caller must not change them.
func (m *Model) Restrictions() map[string]Restriction {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.restrictions
}

// Departure orders a topology's executors off a supervisor, unless they were placed there after the order.
type Departure struct {
	Node    string
	Ordered time.Time
}

// SetDepartures replaces the departures, which are indexed by topology id, and reports whether they have changed.
func (m *Model) SetDepartures(all map[string]Departure) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed = !maps.Equal(all, m.departures)
	m.departures = all
	return changed
}

// Departures returns the departures. The caller must not change them.
func (m *Model) Departures() map[string]Departure {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.departures
}

// Closed returns the supervisors that get no new executors even if no other has room: the drained, the leaving and the evicted ones.
func (m *Model) Closed() Drains {
	m.mu.RLock()
	defer m.mu.RUnlock()
	closed := Drains{}
	maps.Copy(closed, m.leaving)
	maps.Copy(closed, m.orders)
	for node, restriction := range m.restrictions {
		if restriction == Evicted {
			closed[node] = Drain{}
		}
	}
	return closed
}
