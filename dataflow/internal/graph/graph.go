// SPDX-License-Identifier: Apache-2.0

package graph

// This file describes the shape of a dataflow.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/format/statetype"
)

// Graph is a checked dataflow. Every process of a job builds the same one, and nothing changes it afterwards.
type Graph struct {
	Name string
	// Stages are ordered so that each edge leads to a later stage.
	Stages []Stage
	Edges  []Edge
	// Interval is the time from the start of one checkpoint to the start of the next, and Timeout is how long one may make no progress.
	Interval, Timeout time.Duration
	// Memory is the number of bytes that all operators of one worker may cache. 0 lets the host choose.
	Memory int64
	// Replicas is the number of times that the dataflow runs, 1 or 2. Each replica has engines of its own.
	Replicas int
	// Removed names the stages of an earlier build whose state the user has chosen to abandon.
	Removed []string
	// Parts has a graph for each site that the operators name, ordered by Site. Clusters run those, and a local run this graph.
	Parts []*Graph
	// Site is empty unless the graph is such a part.
	Site string
}

// Kind says what a stage's first operator is.
type Kind uint8

// The kinds of stages.
const (
	Source Kind = iota + 1
	Keyed
	Sink
)

// Stage is one operator that has state, together with the stateless operators that follow it up to the next exchange.
type Stage struct {
	// Name is that of the first operator. It names the Storm component and the state, so an upgrade matches stages by it.
	Name string
	Kind Kind
	// Tasks is the number of tasks. Each task of a keyed stage is a key group.
	Tasks int
	// Operators names all operators of the stage, for display.
	Operators []string
	// StateType describes how the stage's state is encoded. State that was written with another description is refused, unless Convert
	// accepts that. Convert may be nil. Migrations describes the user's functions on which it relies.
	StateType  string
	Convert    func(stateType string) (Conversion, error)
	Migrations []statetype.Migration
	// Blocking says that calls to the operator may wait for other systems, so they must not occupy a goroutine that runs other tasks.
	Blocking bool
	// Guarantee is "exactly once" or "at least once" for a source or a sink, for display.
	Guarantee string
	// Timed says that the stage's first operator has event time, for display.
	Timed bool
	// Border is nil unless the stage is an outbox or an inbox.
	Border *Border
	// New creates the operator of one task. It opens nothing.
	New func(Context) Operator
	// Rescale divides the state that the stage has written with one number of tasks among another. It is nil if that is impossible.
	Rescale func(from, to int) Rescaler
}

// Conversion returns the value that an entry of an earlier build has in this one, or nil if that is the same. It keeps no reference to its
// arguments, and may be called from any goroutine.
type Conversion func(key, value []byte) ([]byte, error)

// Routing says how an edge's records find their task.
type Routing uint8

// The routings of edges.
const (
	// ByKey lets the sender name the task of each batch.
	ByKey Routing = iota + 1
	// Forward lets the engine choose one task for each sender and attempt, on the sender's worker if possible.
	Forward
)

// Edge carries records from the tasks of one stage to those of another. Several edges may connect the same two stages.
type Edge struct {
	// From and To are indexes into Graph.Stages.
	From, To int
	// Input tells the receiver which of its inputs this is. A join has 0 and 1, and the edges of a union share one number.
	Input   int
	Routing Routing
	// Round returns the part of a sender's finished ranges that matters to the receiver, such as whole panes. It must be monotonic, and
	// must keep progress.All. A tag is sent only when the result changes. If Round is nil, every change matters.
	Round func(progress.Ranges) progress.Ranges
	// Decode reads what Batch.Append wrote. It keeps no reference to data, and may be called from any goroutine.
	Decode func(data []byte) (Batch, error)
}

// Batch is a group of typed records on an edge. Whoever holds it owns it.
type Batch interface {
	// Len is the number of records.
	Len() int
	// Size estimates the batch's memory in bytes, for flow control.
	Size() int
	// Append encodes the batch for another worker.
	Append(dst []byte) ([]byte, error)
	// Release returns the batch to its pool. The engine calls it after Operator.Process or Append.
	Release()
}
