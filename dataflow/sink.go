// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the interfaces that a sink implements.

import (
	"context"
)

// Sink describes where records go. Its methods may be called concurrently, and in every process of the job.
//
// A sink either writes at once or is transactional. One that writes at once has the lowest latency, but receives some records again after
// a rollback. A transactional sink makes its output visible when a checkpoint is committed, and so exactly once.
type Sink[T any] interface {
	// Describe is called when the sink is added to a dataflow, and must not contact anything. Its error is reported as a mistake.
	Describe() (SinkInfo, error)
	// Open creates the writer of one task. It may block. ctx ends shortly before the writer is closed, and must interrupt its calls.
	//
	// For a transactional sink, handle is what this task's Prepare returned for the last committed checkpoint, or nil. Open must first
	// commit that transaction, which may have been committed already, and then abort all other transactions that the task has left.
	Open(ctx context.Context, task Task, handle []byte) (Writer[T], error)
}

// SinkInfo is what a dataflow needs to know about a sink before it runs.
type SinkInfo struct {
	// Kind names the connector and the format of its handles, such as "kafka". An upgrade that changes the kind of a transactional sink is
	// refused.
	Kind string
	// Tasks is the default number of tasks. 0 means 2.
	Tasks int
	// MaxTasks, unless it is 0, is the most tasks that the sink can have.
	MaxTasks int
	// Transactional says that Open returns a TransactionalWriter.
	Transactional bool
	// Idempotent says that writing a record again has no further effect.
	Idempotent bool
	// Nondeterministic, if not empty, says why two replicas cannot both write to the sink, as in "both would write the same files".
	Nondeterministic string
	// LocalOnly, if not empty, says why the sink works only in a local run, as in "its path is relative". A submit is then refused.
	LocalOnly string
}

// Writer writes the records of one task. Its methods may block, and are never called concurrently. After an error it is closed, and the
// job rolls back to the last checkpoint.
type Writer[T any] interface {
	// Write takes records and their event times, in milliseconds since the Unix epoch. It may buffer them, but must not keep the slices.
	Write(values []T, times []int64) error
	// Flush returns when the destination has all records that were written. It is called before each checkpoint that follows a Write and,
	// unless the sink is transactional, whenever the task runs out of input.
	Flush() error
	// Close releases the writer. It must neither commit nor abort a transaction that has been prepared.
	Close() error
}

// HandleSizer may be implemented by a [TransactionalWriter] whose handles contain its records. A handle may have 64 MiB, so the job takes a
// checkpoint early when the next one grows large, and pauses its sources if that is not enough.
type HandleSizer interface {
	// HandleBytes estimates the size of the handle that Prepare would return now.
	HandleBytes() int64
}

// TransactionalWriter is a [Writer] whose output becomes visible in two phases. Each checkpoint calls Prepare, and then Commit if all tasks
// of the job have prepared it. Write may be called between the two, and its records belong to the next transaction. Commit returns before
// the next Prepare, so at most one transaction is prepared at a time.
type TransactionalWriter[T any] interface {
	Writer[T]
	// Prepare ends the transaction that has the records since the last Prepare, so that it survives a crash but is not yet visible. It returns
	// a handle with which any process can commit it, or nil if there is nothing to commit. A checkpoint's number is used again after a rollback.
	Prepare(checkpoint int64) (handle []byte, err error)
	// Commit makes the prepared transaction visible. If it fails or is cut short, the next Sink.Open receives the handle.
	Commit(handle []byte) error
}
