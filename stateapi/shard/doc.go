// SPDX-License-Identifier: Apache-2.0

// Package shard is the local store of keyed state. It keeps one namespace for each task's state, with its
// session, its prepared batch and its commits. Changes are made durable by one journal and by snapshots, and
// are applied to tables in an arena that clients map and read directly. The package plays the part that Redis
// has for Storm's RedisKeyValueState. Sockets and access control belong to stateapi/server, and replication to
// stateapi/peer.
//
// Each protocol is described at the method that drives it: [Store.Open] for sessions, [Store.Prepare] and
// [Store.Commit] for checkpoints, Store.change for the path of every change, [Store.Snapshot] for snapshots,
// Store.start for restarts, and [Mirror] for migrations. ../DESIGN.md specifies the formats.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package shard
