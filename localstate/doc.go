// SPDX-License-Identifier: Apache-2.0

// Package localstate manages what a supervisor and its workers keep on their local disk: the location of each file, and the small
// records that survive a restart. Nimbus also keeps its topology history in such records.
//
// The main types and functions are:
//
//   - Layout names every directory and file under storm.local.dir and the workers' artifacts directory. The supervisor's packages
//     get all paths from it.
//   - Store is one LocalState directory. It keeps the four newest numbered versions, each of which holds named Thrift records.
//     The supervisor's store holds its id, the approved workers and the local assignments. Apache Storm and gust can read each
//     other's stores.
//   - HeartbeatReader follows the directory into which a worker writes a heartbeat every second.
//   - Pids reads the process ids that a worker has recorded.
//   - WriteFile replaces a file atomically: it writes an exclusive temporary file, syncs it, renames it and syncs the directory.
//
// The supervisor's stores keep a checksummed backup copy of their newest version next to the directory, and repair
// damage from it. Without a backup copy, a version that is torn, empty or not in Storm's format is skipped in favour of the next
// older one. An error occurs only if a directory has versions and none is readable. It is a *CorruptError, which names the files.
//
// The package caches nothing between Store calls and starts no goroutine. Package slot interprets a heartbeat's age and decides
// which workers may run.
//
// It corresponds to Storm's LocalState, VersionedStore and the path functions of ConfigUtils and ServerConfigUtils. The packages
// supervisor, container, localizer and worker call it, and nimbus uses a Store.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package localstate
