// SPDX-License-Identifier: Apache-2.0

// Package client is the Go client of keyed state. It reads a task's state directly from the state server's
// shared memory, and sends changes to the server over its socket. It is the Go counterpart of the Java
// plug-in's KeyValueState.
//
// [Open] opens any task's state. [ForTask] opens that of a bolt, whether the bolt is linked into a Go worker or
// runs as a child process of any worker. A [State] buffers changes until Prepare or CommitNow. It also keeps
// committed changes until the shared table has them, so Get always sees them. [Task.AckAfterCommit] commits in the background.
//
// [OpenBatches] opens a state for a client that buffers and encodes its changes itself, as a dataflow does.
//
// While the server is unavailable, calls log a warning and wait for at most [Config].Wait. They then continue
// in the same session. They wait longer while a recovery makes progress. The package starts no server and stores nothing on disk.
package client
