// SPDX-License-Identifier: Apache-2.0

// The supervisors and Nimbus instances that the model knows.

package model

import (
	"maps"
	"net"
	"slices"
	"strconv"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/thrift/storm"
)

// SetSupervisors replaces the registered supervisors. It reports whether one has joined, left, or changed its address, ports or
// resources, which calls for a scheduling pass.
func (m *Model) SetSupervisors(infos map[string]*storm.SupervisorInfo, now time.Time) (changed bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	changed = !maps.EqualFunc(infos, m.supervisors, func(a, b *storm.SupervisorInfo) bool {
		return a.Hostname == b.Hostname && a.GetServerPort() == b.GetServerPort() && slices.Equal(a.Meta, b.Meta) &&
			maps.Equal(a.ResourcesMap, b.ResourcesMap) && cluster.Address(a) == cluster.Address(b) &&
			cluster.IsLeaving(a) == cluster.IsLeaving(b)
	})
	m.supervisors = infos
	m.withheld = withheldSlots(infos)
	m.read = now
	m.followLeaving(now)
	m.version++
	return changed
}

// Supervisors returns the supervisors by id. The map must not be changed.
func (m *Model) Supervisors() map[string]*storm.SupervisorInfo {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.supervisors
}

func withheldSlots(infos map[string]*storm.SupervisorInfo) map[Slot]bool {
	slots := map[Slot]bool{}
	for node, info := range infos {
		for _, port := range cluster.WithheldPorts(info) {
			slots[Slot{Node: node, Port: port}] = true
		}
	}
	return slots
}

// WithheldSlots returns the slots whose ports other programs have. The map must not be changed.
func (m *Model) WithheldSlots() map[Slot]bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.withheld
}

// SupervisorsWithTime returns the supervisors by id and when they were read.
func (m *Model) SupervisorsWithTime() (map[string]*storm.SupervisorInfo, time.Time) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.supervisors, m.read
}

// SupervisorAddr returns the Thrift address of a supervisor and its registration. The registration is nil if the supervisor is not
// registered or has no Thrift port, or if the model is not loaded.
func (m *Model) SupervisorAddr(node string) (addr string, info *storm.SupervisorInfo) {
	info = m.Supervisors()[node]
	if info == nil || info.GetServerPort() == 0 || !m.Loaded() {
		return "", nil
	}
	return net.JoinHostPort(info.Hostname, strconv.Itoa(int(info.GetServerPort()))), info
}

// HostOf returns the host name of a supervisor, or "" if neither its registration nor an assignment has it.
func (m *Model) HostOf(node string) string {
	if info := m.Supervisors()[node]; info != nil {
		return info.Hostname
	}
	for _, t := range m.All() {
		if t.Assignment != nil && t.Assignment.NodeHost[node] != "" {
			return t.Assignment.NodeHost[node]
		}
	}
	return ""
}

// SetNimbuses records the running Nimbus instances and the leader.
func (m *Model) SetNimbuses(list []*storm.NimbusSummary, leader string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.nimbuses, m.leader = list, leader
	m.version++
}

// Nimbuses returns the running Nimbus instances as they registered themselves, and the leader's host:port:tlsPort.
func (m *Model) Nimbuses() (list []*storm.NimbusSummary, leader string) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.nimbuses, m.leader
}

// SetBlacklisted records the supervisors that the scheduler excludes.
func (m *Model) SetBlacklisted(ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	next := make(map[string]bool, len(ids))
	for _, id := range ids {
		next[id] = true
	}
	if !maps.Equal(next, m.blacklisted) {
		m.blacklisted = next
		m.version++
	}
}

// IsBlacklisted reports whether the scheduler excludes a supervisor.
func (m *Model) IsBlacklisted(id string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.blacklisted[id]
}

// SetTerm records the term of a takeover, before the model is loaded.
func (m *Model) SetTerm(term int64) { m.term.Store(term) }

// Term returns a number that is higher for each later leader. Read it before the data that it is to accompany.
func (m *Model) Term() int64 { return m.term.Load() }
