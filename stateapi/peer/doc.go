// SPDX-License-Identifier: Apache-2.0

// Package peer replicates keyed state among the supervisors of a site. It performs the network and disk operations for the rules in
// stateapi/replica, whose package comment explains the protocol and its names. Storm has no counterpart.
//
// Every supervisor has two roles. Peers is the primary of the states whose tasks run on this machine. ReplicaHost stores replicas for the
// states of other machines.
//
// # Where to start
//
// Each of these files begins with a description of its protocol:
//
//	commit.go            how a committed value is replicated
//	resync.go            how a new or outdated replica gets a snapshot
//	host.go              how a replica host stores changes
//	open.go              how a primary opens a state after a restart
//	recover.go           how a new primary recovers a state from its replicas
//	migration_target.go  how a state moves away from a live primary
//	delete.go            who may delete a replica, and when
//	audit.go             what happens to data that no record accounts for
//	round.go             how snapshots are erasure-coded
//
// # Terms
//
// A record is the replica-set record of a state (replica.SetRecord), and a change is a numbered prepare, commit, rollback, write or clear
// (replica.Change). A part is the slice of a change's batch that belongs to one shard. A part is undecided while it belongs to a pending
// prepare, or to a write that may not be on all replicas yet. An image is the serialized form of one segment of a table. A replica consists
// of a base, which is a file of images, and a tail, which is the list of parts that were committed after the base.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package peer
