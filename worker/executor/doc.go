// SPDX-License-Identifier: Apache-2.0

// Package executor runs the executors of a worker. Each spout, bolt and acker executor runs its tasks on its own goroutine. The
// package corresponds to Storm's Executor, SpoutExecutor, BoltExecutor and Task.
//
// An [Engine] is built from a topology and the executors of this worker. It calls components that are linked into the binary
// directly, and runs all others as child processes through package multilang. Tuples for other workers leave through a
// [transfer.Remote], and tuples from them arrive through [Engine.Deliver]. Package worker runs an Engine under a supervisor, and
// package worker/local runs a whole topology in one.
//
// The package knows nothing of the cluster state, sockets or assignments. DESIGN.md describes the flow and the invariants.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package executor
