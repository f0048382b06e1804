// SPDX-License-Identifier: Apache-2.0

// This file describes a stored replica, and derives from the placement what it is needed for.

package remotereplica

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/internal/mirror"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// replicaKey identifies a replica: one state of one task, in one placement epoch (Tenure) of one topology.
type replicaKey struct {
	Topology string
	Task     int32
	State    string
	Tenure   string
}

func (h Hello) key() replicaKey { return replicaKey{h.Topology, h.Task, h.State, h.Tenure} }

// sameTask reports whether two replicas belong to the same task and placement epoch.
func (k replicaKey) sameTask(other replicaKey) bool {
	return k.Topology == other.Topology && k.Task == other.Task && k.Tenure == other.Tenure
}

// entry describes one replica. Its exported fields are stored in the index under their names, and must not be renamed.
type entry struct {
	// Hello is that of the last accepted stream, without its Record.
	Hello Hello
	// Whole is the namespace that holds the complete replica, and has an empty Topology if there is none. A new stream fills
	// another namespace, which replaces this one only when it is in sync.
	Whole stateapi.Definition
	// Step is when the replica was last known to be in sync.
	Step time.Time
	// Sent is when the primary completed the transfer that Whole continues. It stays with the data in mirrors and handovers.
	Sent time.Time `json:",omitzero"`
	// Taken reports that the state has arrived on a supervisor of this site, and that its keys have been deleted here.
	Taken bool
	// Stamp identifies the history and version of the data in Whole. Sender is the history of the last stream.
	Stamp  replica.Stamp `json:",omitzero"`
	Sender uint64        `json:",omitempty"`
	// Progress is how far the primary had come with the newest round in Whole; see progress.go.
	Progress replica.Progress `json:",omitzero"`
	// Of is the task, and Seen the version, of the last placement that called for the replica. Orphaned is the time since
	// which no placement does.
	Of       Origin    `json:",omitzero"`
	Seen     string    `json:",omitempty"`
	Orphaned time.Time `json:",omitzero"`
	// Disputed is set once a later topology has offered another history for the task. The replica then does not expire.
	Disputed bool `json:",omitempty"`
	// Elsewhere is set if the newest complete replica lies on the disk of another gateway of this site. Stamp is then that of
	// the newest replica, and Whole is empty or holds an older one, which must not be used.
	Elsewhere sitestore.GatewayID `json:",omitzero"`
	// Mirrors names the standbys that are in sync with the newest replica. It is used only together with Elsewhere.
	Mirrors *mirror.Holders `json:",omitempty"`
	// MirrorOf is set on a standby, and is the disk of the gateway whose replica Whole mirrors. MirrorHost is that gateway's host.
	// Continues is the Owner of that replica's namespace, and stays if the mirror takes its place.
	MirrorOf   string `json:",omitempty"`
	MirrorHost string `json:",omitempty"`
	Continues  string `json:",omitempty"`

	// conflict is the stamp of the data that the last stream would have replaced, if it was refused for that reason.
	conflict replica.Stamp
	// completed is the version of the index with which the replica became complete on this disk.
	completed uint64
	// unstored is set on a new entry until the index has been written with it.
	unstored bool
	// superseded is set on an orphan once a replica of the same task in a newer topology has replaced it.
	superseded bool
	// rescaledTo is set on an orphan whose task's state now has another number of tasks, and is that number.
	rescaledTo int32
	// promised is the version of the slide's placement that the last in-sync round named. It is not stored, so the primary
	// has to promise again after a restart.
	promised string
	sealed   bool    // see Store.seal
	fault    string  // why the replica cannot be stored; this makes the home abandon a slide
	stream   *stream // the stream that writes the replica, or nil
	parked   *intake // the transfer that the next stream may resume, or nil
	senders  senders // forward the replica while its task is here but its state has not arrived
}

// replicaRole says what the current placement needs a replica for. It is zero if no running topology has the task.
type replicaRole struct {
	multisite.Record
	component multisite.Component
	// from is the only site that may write the replica, or "" if the placement allows none to.
	from string
	// arrives reports that the task has moved to this site, and that its state starts from this replica.
	arrives bool
}

// roleOf derives the role of a replica from the placement of its topology.
func (d *Store) roleOf(records []multisite.Record, k replicaKey) replicaRole {
	i := slices.IndexFunc(records, func(s multisite.Record) bool { return s.ID == k.Topology && !s.Ended })
	if i < 0 {
		return replicaRole{}
	}
	s := replicaRole{Record: records[i]}
	var ok bool
	if s.component, ok = s.Plan.Holder(k.Task, k.State); !ok {
		return replicaRole{}
	}
	site, came := s.Plan.Placement.SiteOf(s.component, k.Task), s.Plan.Placement.Came[k.Task]
	s.arrives = site == d.cfg.Site && came.Version != "" && came.Of == k.Tenure
	wantedHere := func(w multisite.Want) bool { return w.Site == d.cfg.Site }
	if came.Version == k.Tenure && slices.ContainsFunc(s.Wants(s.component, k.Task), wantedHere) {
		s.from = site
	}
	return s
}

// nameOf returns the name that the replica's state has on this site's supervisors.
func (s replicaRole) nameOf(k replicaKey) stateapi.Name {
	return stateapi.Name{Topology: s.Name, Owner: s.Owner, Component: k.State, Task: k.Task - s.component.First}
}

// complete reports whether this disk has a replica that has been in sync at least once, and that is the site's newest.
func (e *entry) complete() bool { return e.Whole.Topology != "" && !e.isElsewhere() }

// exists reports whether any gateway of the site has a complete replica.
func (e *entry) exists() bool { return e.complete() || e.isElsewhere() }

func (e *entry) isElsewhere() bool { return e.Elsewhere.Disk != "" }

// Origin identifies a task independently of its topology's id, so that a resubmitted topology finds the replicas of its
// predecessor.
type Origin struct {
	Home     string `json:"home"`
	Topology string `json:"topology"`
	// Site is where the task runs. Task is its index within its component, which has Tasks tasks.
	Site  string `json:"site"`
	Task  int32  `json:"task"`
	Tasks int32  `json:"tasks"`
}

func originOf(s multisite.Record, c multisite.Component, task int32) Origin {
	return Origin{Home: s.Home, Topology: s.Name, Site: s.Plan.Placement.SiteOf(c, task), Task: task - c.First, Tasks: int32(c.Tasks())}
}

func (o Origin) definition(state string) stateapi.Definition {
	return stateapi.Definition{Topology: o.Topology, Component: state, Task: o.Task, Tasks: o.Tasks}
}
