// SPDX-License-Identifier: Apache-2.0

package engine

// This file defines what the engine needs from the process that runs it.

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Worker names a worker's slot.
type Worker string

// Placement gives the worker of each task, by stage and then by the task's index.
type Placement [][]Worker

// Config configures the engine of one worker.
type Config struct {
	Graph *graph.Graph
	// Name is the name under which the job was submitted, and Replica counts its replicas from 0.
	Name    string
	Replica int
	Self    Worker
	// Incarnation distinguishes this process from all others that have had or will have the slot.
	Incarnation uint64
	// Build identifies the program, and may be empty. Workers run together only if they have the same build and the same graph.
	Build string
	// Network may be nil if Self has all tasks.
	Network Network
	Stores  Stores
	// Memory is the number of bytes that all operators of this worker may cache. If it is 0, Graph.Memory or else 256 MiB applies.
	Memory int64
	// Now is the processing time that operators see, and defaults to the real time. Call Engine.Drain after moving such a clock.
	Now func() time.Time
	// Retry makes the engine roll back and try again, with a growing delay, after an operator's error. It also keeps the engine running
	// after all sources have ended. Without it, Run returns the first error, or nil once the final checkpoint is committed.
	Retry bool
	// Report makes an error known as that of a task. It must neither block nor call the engine, and may be nil.
	Report func(stage, task int, err error)
	Log    *zap.Logger
}

// Network carries frames between workers. The host calls the engine's Connected, Receive and Disconnected, in order for each peer. Between
// a Connected and the next Disconnected, frames arrive in order and without gaps, in both directions.
type Network interface {
	// Send queues a frame and takes ownership of it. It never blocks, because the engine's credit bounds what is queued. A frame for a worker
	// that is not connected is dropped. The engine holds its lock, so Send must not take a lock that is held during calls of the engine.
	Send(to Worker, frame []byte)
}

// MaxFrame is the length of the longest frame, in bytes.
const MaxFrame = 64 << 20

// Stores opens the state of tasks.
type Stores interface {
	// Open opens a task's state, which fences its earlier sessions. It may block. ctx ends when the session is about to be
	// closed, and should interrupt its calls.
	Open(ctx context.Context, stage, task int) (Store, error)
}

// Store is a session with one task's state. The methods of graph.State show committed data only, and may be called while one of the other
// methods runs. The others block, and are never called concurrently. An error that wraps stateapi.ErrFenced ends the engine.
type Store interface {
	graph.State
	// Prepared returns the transaction that was prepared, but not committed, when the session began.
	Prepared() (txid int64, ok bool)
	// Verify asks the server whether the session is still the task's latest, and changes nothing.
	Verify() error
	// Prepare makes an encoded stateapi.Batch durable. It keeps no reference to the batch.
	Prepare(txid int64, batch []byte) error
	// Commit commits the prepared batch, and returns when reads show it.
	Commit(txid int64) error
	// Rollback durably drops the prepared batch.
	Rollback() error
	Close() error
}

// SlowStore is a Store whose calls may wait for work that grows with the state, such as writing a recovered state to disk.
type SlowStore interface {
	// Advanced reports whether such work has advanced since the previous call. It may be called during any other call.
	Advanced() bool
}

// ErrHalted marks errors that another attempt cannot cure, such as a lost state or an incompatible upgrade. With Config.Retry, the
// engine reports such an error and waits. Otherwise Run returns it.
var ErrHalted = graph.ErrHalted

// Stats is the state of one worker's engine. Its counters never decrease while the process lives.
type Stats struct {
	// Phase is "starting", "running", "recovering", "ended" or "halted". Reason says what the engine is waiting for, or why it halted.
	Phase, Reason string
	// Attempt counts the attempts of the job, and Rollbacks those of this process that discarded work.
	Attempt, Rollbacks int64
	Tasks              []TaskStats
	// Checkpoints has the most recent checkpoints, oldest first.
	Checkpoints []CheckpointStats
	// DataBytes and ControlBytes count what was sent to other workers, and SentRecords counts the records in the former.
	DataBytes, ControlBytes, SentRecords int64
}

// TaskStats is the statistics of one task.
type TaskStats struct {
	Stage, Index int
	graph.Report
	// Received counts the records that the task has taken from each stage, by the stage's index.
	Received map[int]int64
	// Busy is the time spent in the operator, and Blocked the time spent waiting for room on an edge.
	Busy, Blocked time.Duration
	// Frontier is the time before which the task's input is complete. For a source it is that of its output.
	Frontier int64
}

// CheckpointStats describes this worker's part of one checkpoint.
type CheckpointStats struct {
	Number    int64
	Started   time.Time
	Duration  time.Duration
	Bytes     int64
	Committed bool
}
