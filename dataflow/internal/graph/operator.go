// SPDX-License-Identifier: Apache-2.0

package graph

// This file defines what the engine and the operator of one task ask of each other.

import (
	"context"
	"errors"
	"iter"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// ErrHalted marks an operator's error that a rollback cannot cure.
var ErrHalted = errors.New("the dataflow is halted")

// Operator runs one task of a stage. The engine never calls two of its methods at once. After an error it calls only Close, and a
// rollback closes the operator and creates another. A panic in a user's function is returned as an error.
type Operator interface {
	// Open restores the operator from the committed state. It may block. The engine calls it only after every task has durably applied
	// the decision about the last checkpoint. ctx ends when the operator is about to be closed, and interrupts all its blocking calls.
	Open(ctx context.Context) error
	// Process handles a batch of one input. It keeps no reference to the batch.
	Process(input int, batch Batch) error
	// Step does a bounded amount of the work that no batch causes: a source reads, and other operators fire windows and timers.
	// For a source, finished is what its idle splits inherit from the other sources. For other stages it is what all senders have finished,
	// and their records in those ranges have been processed. It starts empty for each operator, and then only grows.
	// The engine calls Step after Open, after Process and Committed, when finished has grown, after Context.Wake, and as Status asks.
	// It does not call a source's Step while that source is paused.
	Step(finished progress.Ranges) (Status, error)
	// Idle is called when the task has run out of work. It sends batches that are not full, and flushes a sink. Combiners keep their contents.
	Idle() error
	// Flush sends everything that is held for an edge, including the contents of its combiner. It precedes each tag and barrier on the edge.
	Flush(edge int) error
	// Snapshot adds what has changed since the last Snapshot to changes. All edges have been flushed, and it sends nothing.
	// Keys that begin with the byte 0 belong to the engine.
	Snapshot(checkpoint int64, changes *stateapi.Batch) error
	// Committed says that every task has prepared the checkpoint, and that State now shows it. It precedes the next Snapshot,
	// and sends nothing.
	Committed(checkpoint int64) error
	// Describe fills in the operator's statistics.
	Describe(into *Report)
	// Close releases the operator's resources, also after a failed Open. It never commits output, and aborts nothing that Snapshot has seen.
	Close() error
}

// Holder is an Operator that may hold records between its calls, and whose Status.Finished then waits for them. Flush waits for them too.
type Holder interface {
	// FlushReady is like Flush without those records. It precedes a tag in place of Flush.
	FlushReady(edge int) error
	// Release precedes a barrier. It passes on all those records, and returns what the task has finished then.
	Release() (progress.Ranges, error)
}

// Pace is what a source's task says about its splits, so that the tasks of its stage read at about the same event time.
type Pace struct {
	// Behind says that a split has more to deliver. At is the event time of the slowest such split.
	Behind bool
	At     int64
	// Waits asks for a step when Aligner.Slowest has reached Until.
	Waits bool
	Until int64
}

// Aligner is a Context that knows the Pace of the other tasks.
type Aligner interface {
	// Slowest returns the least Pace.At in the stage, or progress.End. It may be called only in the Step of a source.
	Slowest() int64
}

// Status is the result of a step.
type Status struct {
	// Finished has the times of which the task will emit no more records. It only grows, and is progress.All when the task has ended.
	Finished progress.Ranges
	// More asks for another step as soon as the task's output has room.
	More bool
	// WakeAt asks for a step at that time. The zero value asks for none.
	WakeAt time.Time
	// Idle says that a source has no split that is being read or that holds event time back, so it wants to inherit.
	Idle bool
	// Waiting says that an idle source still expects records, so it must inherit only from the other tasks of its stage.
	Waiting bool
	// Reached has the times that a source which has ended had finished before that. Idle sources inherit them.
	Reached progress.Ranges
	// Pace is set only by sources.
	Pace Pace
	// Dirty estimates the bytes that the next Snapshot would write. The engine starts a checkpoint early, and then pauses the sources,
	// if there are too many. More than Context.Memory always starts a checkpoint.
	Dirty int64
	// Full says that an outbox has reached its limit, which pauses the sources that lead to it.
	Full bool
	// Undelivered says that an outbox still has something for the other site, so it has not ended even if its input has.
	Undelivered bool
	// Urgent asks for a checkpoint at once, because an outbox has the end of its input and can send that only after a commit.
	Urgent bool
}

// Task identifies a task.
type Task struct {
	// Dataflow is the name under which the job was submitted.
	Dataflow string
	// Stage is an index into Graph.Stages, and Index counts the stage's Tasks from 0.
	Stage, Index, Tasks int
	// Replica counts the dataflow's replicas from 0.
	Replica int
	// Checkpoint is the number of the checkpoint from which the job continues when the operator is created, or 0.
	Checkpoint int64
	// Returning says that the task is an inbox which an earlier build had removed, and that State shows what it had then. Inexact says that
	// this state is gone, or is not that of the checkpoint from which the job went on without it.
	Returning, Inexact bool
}

// Context is what the engine offers to an operator. Only Wake may be called outside the operator's methods.
type Context interface {
	Task() Task
	// Send hands a batch to a task at the other end of an edge. On a Forward edge, task is ignored. The engine gives the sender no
	// more work until the edge has room again. Send itself waits for room only if the operator has already sent megabytes in this turn.
	Send(edge, task int, batch Batch)
	// State reads the task's state as of the last call to Committed, or as of Open.
	State() State
	// Memory is the number of bytes that this task may cache.
	Memory() int64
	// Now is the processing time.
	Now() time.Time
	// Wake asks for a step. It may be called from any goroutine, and does not block.
	Wake()
	Log() *zap.Logger
}

// Confirmer is a Context whose task can be replaced by another process.
type Confirmer interface {
	// Confirm returns an error if that has happened. It may be called only in the Open of a sink.
	Confirm() error
}

// State reads the committed state of a task. An operator keeps every changed entry, and a mark for every deleted one, in its cache until
// the checkpoint that contains the change is committed. It therefore never needs to read uncommitted data, and never reads an entry that a
// commit is changing.
type State interface {
	// Get appends the value of key to dst, and reports whether the key exists.
	Get(dst, key []byte) ([]byte, bool, error)
	// Each visits all entries in no particular order. The slices are valid during the call. It may be used only in Operator.Open.
	Each(visit func(key, value []byte) error) error
}

// AheadReader is a State that can fetch several keys faster together than singly.
type AheadReader interface {
	// ReadAhead announces calls of Get. It calls keys only if that is of use, and keeps none of them.
	ReadAhead(keys iter.Seq[[]byte]) error
}

// CatalogedState is a State from which an operator can open in a time that does not grow with its number of keys.
type CatalogedState interface {
	State
	// List replaces Each in Operator.Open. It visits the entries whose keys listed accepts, with the length of each value and at least its
	// first 20 bytes. From then on, each checkpoint stores that list. If the last one has not, List visits all entries, and sets scanned.
	List(listed func(key []byte) bool, visit func(key, head []byte, size int) error) (scanned bool, err error)
	// KeysFrom visits some keys, and returns the cursor for the next call, which is 0 at first and at the end. The calls visit at least
	// the keys that exist throughout. ok is false if the call would have to wait, and should be repeated later.
	KeysFrom(cursor uint64, visit func(key []byte)) (next uint64, ok bool)
}

// Report is an operator's statistics. The counters start at 0 when the operator is created.
type Report struct {
	// In counts the records that the stage has read or received, and Out those that it has sent on or written.
	In, Out int64
	// Late counts records behind their split's progress, Rejected those that could not be decoded, and Future those whose time
	// was too far ahead to advance their split.
	Late, Rejected, Future int64
	// Cached estimates the bytes in the operator's cache.
	Cached int64
	Splits []Split
	// Warning, if not empty, describes a fault of the user's code or input that does not stop the task.
	Warning string
	// Border is nil unless the stage is an outbox or an inbox.
	Border *BorderReport
}

// Unreachable is the backlog of a split that cannot be read at present.
const Unreachable = -2

// Split is the state of one split of a source.
type Split struct {
	ID string
	// Frontier is the time before which the split has finished everything.
	Frontier int64
	// Backlog is the number of records that the split has not read yet, -1 if that is unknown, or Unreachable.
	Backlog     int64
	Idle, Ended bool
}

// Consumer takes records with their event times. The slices are valid only during the call, and must not be changed.
type Consumer[T any] func(values []T, times []int64) error

// Sender is the end of an edge in the sending task. It collects records into batches, and may combine them first.
type Sender[T any] interface {
	// Consume is a Consumer.
	Consume(values []T, times []int64) error
	// Idle and Flush do for this edge what the methods of Operator describe.
	Idle() error
	Flush() error
}
