// SPDX-License-Identifier: Apache-2.0

// The machines that operators have taken out of service.

package model

// Drain is the stored order to keep a machine empty.
type Drain struct {
	// Since is in milliseconds since 1970.
	Since int64  `json:"since"`
	By    string `json:"by,omitempty"`
	// Done is set once the machine has been empty.
	Done bool `json:"done,omitempty"`
	// Handover is set if there is no order, but the supervisor is about to stop or has a slow disk. Such a drain is not stored.
	Handover bool `json:"-"`
}

// Drains holds the drains by host name or supervisor id. It is replaced, never modified.
type Drains map[string]Drain

// Covers reports whether a supervisor on a host is drained.
func (d Drains) Covers(node, host string) bool {
	_, byID := d[node]
	_, byHost := d[host]
	return byID || byHost
}

// SetDrains replaces the drains that operators have ordered.
func (m *Model) SetDrains(d Drains) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.orders = d
	m.mergeDrains()
}

// OrderedDrains returns the drains that operators have ordered.
func (m *Model) OrderedDrains() Drains {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.orders
}

// Drains returns the ordered drains, and those of the supervisors that are leaving or relieved.
func (m *Model) Drains() Drains {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.drains
}

// IsDrained reports whether a supervisor must get no work.
func (m *Model) IsDrained(node string) bool {
	d := m.Drains()
	return len(d) > 0 && d.Covers(node, m.HostOf(node))
}

// IsEmptied reports whether a drain of a supervisor has ended, so that its machine may be switched off.
func (m *Model) IsEmptied(node string) bool {
	d := m.Drains()
	return d[node].Done || d[m.HostOf(node)].Done
}

// Holding counts the keyed states that have their primary or a replica on a supervisor.
type Holding struct {
	// Used counts those of running tasks, and Idle the others.
	Used, Idle int
	// Replicas maps the numbers of replicas that the used ones ask for to how many do so.
	Replicas map[int]int
	// Movable is the same for the idle ones that can leave, given enough other hosts.
	Movable map[int]int
}

// Holdings describes where keyed states are.
type Holdings struct {
	// ByNode is indexed by supervisor. It and Hosts must not be changed.
	ByNode map[string]*Holding
	// Hosts lists the supervisors that can take replicas.
	Hosts []string
	// Copying is true while a state of a running task has fewer replicas than it asks for, and is getting more.
	Copying bool
	Safety  Safety
}
