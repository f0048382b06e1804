// SPDX-License-Identifier: Apache-2.0

// The in-memory copy of the cluster state: the topologies, and the lock that serializes changes to them.

package model

import (
	"cmp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/thrift/storm"
)

// Model is Nimbus's in-memory copy of the cluster state. It is safe for concurrent use.
type Model struct {
	// site is the name of this site, or "" if the cluster is not a site.
	site string

	// changing serializes changes to topologies; see Change. It is taken before mu.
	changing sync.Mutex

	// term numbers the leadership for which the model is loaded; see Term.
	term atomic.Int64

	// stateRooms maps the id of a supervisor to its StateRoom.
	stateRooms sync.Map

	// mu guards the remaining fields.
	mu sync.RWMutex
	// loaded is true from the end of a takeover until this Nimbus resigns.
	loaded bool
	// version grows with each change, and invalidates cached answers.
	version     uint64
	topologies  map[string]*Topology // by id
	sorted      []*Topology          // the same, oldest first
	byNode      publishedIndex
	byHost      publishedIndex
	ids         map[string]string        // topology ids by name
	submitting  map[string]chan struct{} // by name; closed when the submit that holds the name ends
	incoming    map[string]bool          // the ids whose blobs are being stored
	supervisors map[string]*storm.SupervisorInfo
	withheld    map[Slot]bool
	// read is when the supervisors were read. Their uptimes are extrapolated from it.
	read        time.Time
	nimbuses    []*storm.NimbusSummary
	leader      string // the leader's host:port:tlsPort
	blacklisted map[string]bool
	// drains combines orders, which operators have given, with leaving and relieved, which the registrations and restrictions amount to.
	drains, orders, leaving, relieved Drains
	restrictions                      map[string]Restriction
	departures                        map[string]Departure
	// retained holds the ids of unknown topologies whose blobs must not be deleted.
	retained map[string]bool
	// versions holds the histories by name, and kept by the ids of their versions that do not run.
	versions, kept map[string]*Versions
}

// New returns an empty model that is not loaded. site is the name of this site, or "".
func New(site string) *Model {
	return &Model{
		site:        site,
		topologies:  map[string]*Topology{},
		byNode:      publishedIndex{},
		byHost:      publishedIndex{},
		ids:         map[string]string{},
		submitting:  map[string]chan struct{}{},
		incoming:    map[string]bool{},
		supervisors: map[string]*storm.SupervisorInfo{},
		blacklisted: map[string]bool{},
		versions:    map[string]*Versions{},
		kept:        map[string]*Versions{},
	}
}

// Load replaces the topologies and supervisors with those read from the cluster state.
func (m *Model) Load(topologies []*Topology, supervisors map[string]*storm.SupervisorInfo, now time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.topologies, m.sorted, m.ids = map[string]*Topology{}, nil, map[string]string{}
	clear(m.byNode)
	clear(m.byHost)
	for _, t := range topologies {
		if t == nil { // The topology was removed while the cluster state was being read.
			continue
		}
		m.replace(t.ID, t)
		m.ids[t.Name()] = t.ID
	}
	m.supervisors, m.read = supervisors, now
	m.withheld = withheldSlots(supervisors)
	m.loaded = true
	m.version++
}

// Unload marks the model as out of date, so that calls are refused until the next Load.
func (m *Model) Unload() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.loaded = false
	m.version++
}

// Loaded reports whether the model reflects the cluster state.
func (m *Model) Loaded() bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.loaded
}

// ByID returns the topology with this id, or nil.
func (m *Model) ByID(id string) *Topology {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.topologies[id]
}

// ByName returns the topology with this name, or nil.
func (m *Model) ByName(name string) *Topology {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.topologies[m.ids[name]]
}

// Has reports whether a topology with this id exists.
func (m *Model) Has(id string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.topologies[id] != nil
}

// NeedsBlobs reports whether a topology exists or is being submitted, so that its blobs must not be deleted.
func (m *Model) NeedsBlobs(id string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.topologies[id] != nil || m.incoming[id]
}

// All returns all topologies, oldest first, which is the order in which they get scarce slots.
func (m *Model) All() []*Topology {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Clone(m.sorted)
}

func byAge(a, b *Topology) int {
	return cmp.Or(cmp.Compare(a.Base.GetLaunchTimeSecs(), b.Base.GetLaunchTimeSecs()), cmp.Compare(a.ID, b.ID))
}

// replace puts next, which may be nil, in the place of the topology with an id. The caller holds mu.
func (m *Model) replace(id string, next *Topology) {
	m.publish(m.topologies[id], next)
	if old := m.topologies[id]; old != nil {
		at := slices.Index(m.sorted, old)
		m.sorted = slices.Delete(m.sorted, at, at+1)
		delete(m.topologies, id)
	}
	if next != nil {
		at, _ := slices.BinarySearchFunc(m.sorted, next, byAge)
		m.sorted = slices.Insert(m.sorted, at, next)
		m.topologies[id] = next
	}
}

// Put adds or replaces a topology.
func (m *Model) Put(t *Topology) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replace(t.ID, t)
	m.ids[t.Name()] = t.ID
	m.version++
}

// Update replaces a topology with the result of f, which receives a shallow copy and must not modify its maps. It does nothing if
// the topology has been removed.
func (m *Model) Update(id string, f func(Topology) Topology) {
	m.mu.Lock()
	defer m.mu.Unlock()
	old := m.topologies[id]
	if old == nil {
		return
	}
	next := f(*old)
	m.replace(id, &next)
	m.version++
}

// Remove removes a topology and frees its name.
func (m *Model) Remove(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	t := m.topologies[id]
	if t == nil {
		return
	}
	m.replace(id, nil)
	if m.ids[t.Name()] == id {
		delete(m.ids, t.Name())
	}
	m.version++
}

// Reserve holds a name for a submit until free is called. If a topology has the name, both results are nil. If another submit holds
// it, wait is closed when that submit ends.
func (m *Model) Reserve(name string) (free func(), wait <-chan struct{}) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.ids[name] != "" {
		return nil, nil
	}
	if other := m.submitting[name]; other != nil {
		return nil, other
	}
	done := make(chan struct{})
	m.submitting[name] = done
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.submitting, name)
		close(done)
	}, nil
}

// ExpectBlobs protects the blobs of a topology that is being submitted from the cleaner, until done is called.
func (m *Model) ExpectBlobs(id string) (done func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.incoming[id] = true
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		delete(m.incoming, id)
	}
}

// Version returns a number that grows with each change. Caches read it before they read the model.
func (m *Model) Version() uint64 {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.version
}

// SetRetained replaces the set of topology ids whose blobs the cleaner must keep although the topologies are unknown.
func (m *Model) SetRetained(ids map[string]bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.retained = ids
}

// Retain adds an id to the set of SetRetained.
func (m *Model) Retain(id string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.retained == nil {
		m.retained = map[string]bool{}
	}
	m.retained[id] = true
}

// IsRetained reports whether an id is in the set of SetRetained.
func (m *Model) IsRetained(id string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.retained[id]
}

// Change runs change while no other topology change can run. It passes the current topology with this id, or nil if there is none.
//
// The function must write to the cluster state first and call Update or Remove afterwards, so that a crash between the two loses
// nothing. It must not call Change or ChangeAll, nor anything that takes the multi-site lock, which comes first in the lock order.
func (m *Model) Change(id string, change func(t *Topology) error) error {
	return m.ChangeAll(func() error { return change(m.ByID(id)) })
}

// ChangeAll is like Change for work that concerns all topologies, such as a scheduling pass.
func (m *Model) ChangeAll(change func() error) error {
	m.changing.Lock()
	defer m.changing.Unlock()
	return change()
}

// BySiteName finds a topology by NAME or by HOME/NAME, where HOME is its home site. It returns nil if there is none.
func (m *Model) BySiteName(name string) *Topology {
	site, plain, ok := strings.Cut(name, "/")
	if !ok || site == "" {
		return m.ByName(name)
	}
	t, home := m.ByName(plain), m.site
	if t != nil && t.MultiSite != nil {
		home = t.MultiSite.Home
	}
	if home != site {
		return nil
	}
	return t
}
