// SPDX-License-Identifier: Apache-2.0

// The versions of the topologies that have been updated.

package model

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/internal/control/update"
)

// Version is one version of a topology, as it is stored.
type Version struct {
	update.Version
	// Origin is the number of the version with which this code was first submitted.
	Origin int `json:"origin"`
	// Workers and Executors are the counts of its StormBase, and Blobs are its NamedBlobs. They are brought up to date when it is replaced.
	Workers   int32            `json:"workers"`
	Executors map[string]int32 `json:"executors,omitempty"`
	Blobs     []string         `json:"blobs,omitempty"`
	// Discards lists the components whose state it deletes.
	Discards []string `json:"discards,omitempty"`
	// Prior lists the bolts whose states are copied before it starts, by their names in the version before. Emptied are those that then start empty.
	Prior   []string `json:"prior,omitempty"`
	Emptied []string `json:"emptied,omitempty"`
	// Recovers is the id of the failed version whose copies this rollback puts back.
	Recovers string `json:"recovers,omitempty"`
	// Converts is true if the keyed states may have to be rescaled or renamed before it starts. Renamed has the new name of each component
	// of the version before that has one. Unconverted is why that has failed, or why a member site lacks it. Its workers then never start.
	Converts    bool              `json:"converts,omitempty"`
	Renamed     map[string]string `json:"renamed,omitempty"`
	Unconverted string            `json:"unconverted,omitempty"`
	// Rehashed has the bolts whose entries move to the tasks of the stable hash, each with the class of its grouped values.
	Rehashed map[string]string `json:"rehashed,omitempty"`

	// Released is when its workers were first allowed to start, in milliseconds since 1970, or 0.
	Released int64 `json:"released,omitempty"`

	// Inactive and Credentials come with the submit, and are kept until the switch.
	Inactive    bool              `json:"inactive,omitempty"`
	Credentials map[string]string `json:"credentials,omitempty"`
	// Awaits lists the supervisors of the previous version, and the other two say whether its spouts had emitted and completed tuples.
	Awaits        []string `json:"awaits,omitempty"`
	EmitsExpected bool     `json:"emits_expected,omitempty"`
	AcksExpected  bool     `json:"acks_expected,omitempty"`
}

// Versions is the stored history of a topology. It is immutable once it is in the model.
type Versions struct {
	Name string `json:"name"`
	// List has the versions that have run, the oldest first. The last one is the topology.
	List []Version `json:"list"`
	// Next is the version that is being prepared, or was abandoned last. It may be nil.
	Next *Version `json:"next,omitempty"`
}

// Current returns the version that is the topology.
func (v *Versions) Current() *Version { return &v.List[len(v.List)-1] }

// Pending returns the version that is about to replace the current one, or nil. The receiver may be nil.
func (v *Versions) Pending() *Version {
	if v == nil || v.Next == nil || v.Next.Status.Settled() {
		return nil
	}
	return v.Next
}

// Clone returns a copy whose versions may be replaced or have their fields set.
func (v *Versions) Clone() *Versions {
	next := &Versions{Name: v.Name, List: slices.Clone(v.List)}
	if v.Next != nil {
		next.Next = new(*v.Next)
	}
	return next
}

// kept returns the versions whose blobs must stay although they are not the topology.
func (v *Versions) kept() []Version {
	kept := slices.Clone(v.List[:len(v.List)-1])
	if next := v.Pending(); next != nil {
		kept = append(kept, *next)
	}
	return kept
}

// VersionsOf returns the history of a topology, or nil if it has never been updated.
func (m *Model) VersionsOf(t *Topology) *Versions {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if v := m.versions[t.Name()]; v != nil && v.Current().ID == t.ID {
		return v
	}
	return nil
}

// WithVersions returns the topology with a name, or nil, together with its history as of the same moment.
func (m *Model) WithVersions(name string) (*Topology, *Versions) {
	m.mu.RLock()
	defer m.mu.RUnlock()
	t, v := m.topologies[m.ids[name]], m.versions[name]
	if t == nil || v == nil || v.Current().ID != t.ID {
		return t, nil
	}
	return t, v
}

// AllVersions returns all histories, including those of topologies that have ended.
func (m *Model) AllVersions() []*Versions {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return slices.Collect(maps.Values(m.versions))
}

// LoadVersions replaces all histories.
func (m *Model) LoadVersions(all []*Versions) {
	m.mu.Lock()
	defer m.mu.Unlock()
	clear(m.versions)
	clear(m.kept)
	for _, v := range all {
		m.setVersions(v.Name, v)
	}
}

// SetVersions replaces the history of a name, or removes it if v is nil.
func (m *Model) SetVersions(name string, v *Versions) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.setVersions(name, v)
}

func (m *Model) setVersions(name string, v *Versions) {
	if old := m.versions[name]; old != nil {
		for _, version := range old.kept() {
			delete(m.kept, version.ID)
		}
		delete(m.versions, name)
	}
	if v != nil {
		m.versions[name] = v
		for _, version := range v.kept() {
			m.kept[version.ID] = v
		}
	}
	m.version++
}

// Succeed replaces a topology by its next version, so that no reader finds both or neither.
func (m *Model) Succeed(old string, next *Topology, v *Versions) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.replace(old, nil)
	m.replace(next.ID, next)
	m.ids[next.Name()] = next.ID
	m.setVersions(v.Name, v)
}

// KeepsBlobs reports whether an id is that of an earlier or the next version of a topology.
func (m *Model) KeepsBlobs(id string) bool {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.kept[id] != nil
}

// KeptDependencies returns the keys of the blobs that such versions name.
func (m *Model) KeptDependencies() map[string]bool {
	keys := map[string]bool{}
	for _, v := range m.AllVersions() {
		for _, version := range v.kept() {
			for _, key := range version.Blobs {
				keys[key] = true
			}
		}
	}
	return keys
}

// ByVersionID is like ByID, but also finds a topology by the id of another of its versions.
func (m *Model) ByVersionID(id string) *Topology {
	m.mu.RLock()
	defer m.mu.RUnlock()
	if v := m.kept[id]; v != nil {
		id = v.Current().ID
	}
	return m.topologies[id]
}
