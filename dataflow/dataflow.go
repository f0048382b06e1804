// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines a dataflow, its settings and its streams.

import (
	"time"
)

// Dataflow is a graph of operators under construction. Create one with [New], change its settings as needed, and add operators with [From]
// and the functions that take a [Stream]. Those functions return no errors: [Dataflow.Build] reports all mistakes together.
// A Dataflow must be built by one goroutine, and in the same way in every process of the job.
type Dataflow struct {
	// CheckpointInterval is the time from the start of one checkpoint to the start of the next. A transactional sink's output becomes
	// visible at this interval. The default is one second.
	CheckpointInterval time.Duration
	// CheckpointTimeout is how long a checkpoint may make no progress before the job rolls back. One that waits behind records which are
	// being processed is making progress. The default is one minute.
	CheckpointTimeout time.Duration
	// KeyGroups is the number of tasks of each keyed operator, and so the most cores that it can use. An update changes it, and so does
	// "gust state rescale" with the new build after a kill. The default is 32.
	KeyGroups int
	// Workers is the number of worker processes of each replica on a cluster. The default is 1.
	Workers int
	// Replicas is the number of times that the dataflow runs, 1 (the default) or 2. With 2, the loss of a machine leaves no gap in the
	// output. Both replicas write every result, so the destination must deduplicate, and operators whose results could differ between the
	// replicas are refused.
	Replicas int
	// Memory is the number of bytes of state that the operators of one worker may cache. The default, 0, lets the worker choose.
	Memory int64
	// DisableCombiner makes aggregates send every record to its key group. By default a sender combines records into partial results for
	// as long as that saves much, and a site sends another only partial results.
	DisableCombiner bool
	// OutboxBytes limits what waits for another site on each edge between sites. An edge that has reached it pauses the sources that feed
	// it. The default, 0, means 256 MiB.
	OutboxBytes int64
	// OutboxTasks is the number of tasks at each end of such an edge. It cannot change after the first submit. The default, 0, means 1.
	OutboxTasks int
	// Removed names operators of an earlier build of the job whose state may be abandoned. An upgrade that lacks any other operator with
	// state is refused.
	Removed []string
	// Conf has further keys for the topology's Storm configuration.
	Conf map[string]any

	name  string
	nodes []*node
}

// New returns an empty dataflow with the default settings. The name becomes that of the topology.
func New(name string) *Dataflow {
	return &Dataflow{
		CheckpointInterval: time.Second, CheckpointTimeout: time.Minute, KeyGroups: 32, Workers: 1, Replicas: 1,
		Conf: map[string]any{}, name: name,
	}
}

// Stream is the output of an operator: records of type T, each with an event time. Any number of operators may read a stream, and each
// of them receives all records. Records are passed on without a deep copy, so a function must not change anything that a record points to.
//
// The functions given to operators are called by several tasks at once, and again for the same records after a rollback.
type Stream[T any] struct{ out *outlet }

// Named names the stateless operator that produces s, for errors and for the web page, and returns s. The default name is the operator's
// kind and its place in the source, such as "Map at main.go:23". Operators that have state get their names when they are added.
func (s Stream[T]) Named(name string) Stream[T] {
	switch n := s.node(); {
	case n.stage != nil:
		n.failf("it has state and cannot be renamed to %q", name)
	default:
		n.name, n.named = name, true
	}
	return s
}

// node returns the operator that produces s.
func (s Stream[T]) node() *node {
	if s.out == nil {
		panic("dataflow: a zero Stream was used; streams come from dataflow.From and from other operators")
	}
	return s.out.node
}

// Discard declares that nothing reads s. Without it, a stream that leads nowhere is a mistake.
func Discard[T any](s Stream[T]) {
	s.node()
	s.out.discarded = true
}
