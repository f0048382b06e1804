// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines the interfaces that a source implements.

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Source describes where records come from. Its data is divided into splits, such as partitions or files, each of which one task reads in
// order. The methods of a Source may be called concurrently, and in every process of the job.
type Source[T any] interface {
	// Describe is called when the source is added to a dataflow, and must not contact anything. Its error is reported as a mistake.
	Describe() (SourceInfo, error)
	// Splits lists all splits of the source. Each task calls it after Open, and then at the interval SourceInfo.Discover. It may block.
	Splits(ctx context.Context) ([]Split, error)
	// Open creates the reader of one task. It may block. ctx ends shortly before the reader is closed.
	Open(ctx context.Context, task Task) (Reader[T], error)
}

// SourceInfo is what a dataflow needs to know about a source before it runs.
type SourceInfo struct {
	// Kind names the connector and the format of its positions, such as "kafka". An upgrade that changes it is refused.
	Kind string
	// Tasks is the default number of tasks. 0 means 4.
	Tasks int
	// Timestamps says that the source gives each record a time, so the option OutOfOrderness can be used in place of EventTime.
	Timestamps bool
	// Marks says that the source gives each record a time and also calls Output.Mark, so it has event time without any option.
	Marks bool
	// Discover is the interval at which Splits is called to find new splits. With 0 the splits are fixed, and the source ends when all of
	// them have ended.
	Discover time.Duration
	// Blocking says that the readers' methods may wait briefly, for a disk for example, and so need a goroutine of their own.
	Blocking bool
	// AtLeastOnce says that the source cannot return to a position exactly, so records may be repeated after a rollback.
	AtLeastOnce bool
	// StartsAtPresent says that a split without a position begins wherever its data ends at that moment. A new job then takes a
	// checkpoint before it reads, so that a rollback returns to the same place.
	StartsAtPresent bool
	// Nondeterministic, if not empty, says why two replicas could read different records, as in "it starts at the latest offset".
	Nondeterministic string
	// LocalOnly, if not empty, says why the source works only in a local run, as in "its path is relative". A submit is then refused.
	LocalOnly string
}

// Split is a part of a source that is read in order.
type Split struct {
	// ID names the split in checkpoints and errors. It must be unique within the source. It is shown only up to any zero byte.
	ID string
	// Number chooses the task that reads the split, modulo the number of tasks. It must never change for an ID. Use consecutive numbers
	// if there are any, and otherwise a hash of the ID.
	Number uint64
	// From and To declare that the split has only event times from From up to, but not including, To. A split that back-fills an old period
	// then does not hold back other windows. Records outside the range are late. A zero value leaves that end open.
	From, To time.Time
	// Added is ignored in the result of Source.Splits. In Reader.Assign, it says that the split appeared after the job's first start,
	// and so should be read from its beginning.
	Added bool
}

// Task identifies one task of a source or a sink.
type Task struct {
	// Dataflow is the name under which the job was submitted, and Operator is the name of the source or sink.
	Dataflow, Operator string
	// JobID tells the job from others of the same name, such as those in other clusters. It is set only for a transactional sink, and not by
	// package dataflowtest. It is kept in the checkpoints, so it stays the same through restarts and upgrades.
	JobID string
	// Restored tells a transactional sink that its handle comes from an export or a backup, and so may have been committed long ago. Copied
	// says that it also comes from a job with another JobID, which may still be running, and whose transactions must not be aborted.
	Restored, Copied bool
	// Confirm, if not nil, returns an error if another process has taken over the task. Only Sink.Open may call it, after it has listed the
	// transactions to abort and before it aborts them. A process that was paused then cannot abort those of its successor.
	Confirm func() error
	// Index counts the operator's Count tasks from 0, and Replica counts the dataflow's replicas from 0.
	Index, Count, Replica int
	// Wake tells a source's task that a split has something to read. It may be called from any goroutine, and does not block.
	Wake func()
	// Now returns the processing time. It may be called only within the methods of a reader or writer.
	Now func() time.Time
	Log *zap.Logger
}

// Reader reads the splits of one task. Its methods and those of its split readers are never called concurrently. After an error it is
// closed, and the job rolls back to the last checkpoint.
type Reader[T any] interface {
	// Assign adds a split. position is what SplitReader.Position returned for the last checkpoint, or nil if there is none. A split that has
	// a position and has not ended is assigned even if Source.Splits no longer lists it.
	Assign(split Split, position []byte) (SplitReader[T], error)
	// Close releases the reader and all its split readers.
	Close() error
}

// SplitReader reads one split.
type SplitReader[T any] interface {
	// Read adds the records that are available to out, up to about out.Room(), and does not wait for more. It is called again soon if it
	// has added or rejected any. Otherwise the reader must call Task.Wake or Output.RetryAfter to be sure of another call.
	Read(out *Output[T]) error
	// Position describes the place after the last record that Read has added or rejected. It is called for each checkpoint, and once
	// more when the split has ended.
	Position() ([]byte, error)
}

// BacklogReporter may be implemented by a [SplitReader] whose backlog grows while it is not read, as under back-pressure.
type BacklogReporter interface {
	// Backlog returns the number of records that the split has not read yet, for display. It must not block.
	Backlog() int64
}

// Unreachable is the backlog of a split whose system does not answer. Such a split does not become idle, and is shown as a problem.
const Unreachable = graph.Unreachable

// StalenessReporter may be implemented by a [SplitReader] that learns its backlog by polling, at least every two seconds. The split then
// becomes idle only when a poll has confirmed that it is empty.
type StalenessReporter interface {
	// Staleness returns the time since the last successful poll began. It must not block.
	Staleness() time.Duration
}

// CommitListener may be implemented by a [Reader] that reports its progress to another system, such as a consumer group.
type CommitListener interface {
	// Committed receives the positions in a checkpoint that has been committed, by split ID. No record before them will be read again.
	// A crash can skip the call. It must not block, unless SourceInfo.Blocking is set.
	Committed(positions map[string][]byte) error
}

// EndListener may be implemented by a [Reader] that checks whether its splits stay as they were read.
type EndListener interface {
	// Ended is called after Open and before Source.Splits, for each split that has ended in the last checkpoint, with its final position.
	Ended(split Split, position []byte) error
}

// BadRecord is a record that a source could not decode.
type BadRecord struct {
	// Split and Offset say where the record is. The offset's unit, such as a line or a Kafka offset, depends on the source.
	Split  string
	Offset int64
	Data   []byte
	// Reason is the text of the decoder's error.
	Reason string
}
