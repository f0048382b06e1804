// SPDX-License-Identifier: Apache-2.0

// Package transfer carries tuples between the executors of a worker, and hands over those for other workers. It corresponds to
// Storm's WorkerState, WorkerTransfer, JCQueue and BackPressureTracker.
//
// An executor receives through one [Inbox] and sends through a [Router]. A router collects tuples for each receiver, and hands
// over a [Batch] when it is full or when the executor calls Flush. No lock is taken for a single tuple.
//
// An inbox has a high-water mark instead of a hard limit, so it always accepts a batch. A router whose receiver is above the mark
// is Full, and its executor stops until there is Room. [Gates] computes from the graph of components which receivers count, so
// that executors never wait for each other in a cycle.
//
// The package starts no goroutine and reads no clock.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package transfer
