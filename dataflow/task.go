// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file runs one task of a stage: the operator that has state, the stateless operators behind it, and the ends of its edges.

import (
	"cmp"
	"context"
	"fmt"
	"reflect"
	"runtime/debug"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// head is the first operator of a stage. Its methods are those of graph.Operator. It passes on all that it emits before Process or Step
// returns, and emits nothing in the other methods. Describe need not set Report.Out. A head may also have the method Idle.
type head interface {
	Open(ctx context.Context) error
	Process(input int, batch graph.Batch) error
	Step(finished progress.Ranges) (graph.Status, error)
	Snapshot(checkpoint int64, changes *stateapi.Batch) error
	Committed(checkpoint int64) error
	Describe(into *graph.Report)
	Close() error
}

// flusher is a graph.Sender without its type.
type flusher interface {
	Idle() error
	Flush() error
}

// helper is a stateless operator that has resources of its own, or that holds records between calls.
type helper interface {
	// open is called before the head is opened.
	open(ctx context.Context) error
	// release passes on the records that are ready. With all, it waits until it has passed on every record.
	release(all bool) error
	// restrain takes what its input has finished, and returns the latest such argument of which it has passed on all records.
	restrain(finished progress.Ranges) progress.Ranges
	// close ends the operator's goroutines.
	close()
}

// task is the graph.Operator of every stage.
type task struct {
	graph.Context
	tapping
	// name is that of the stage.
	name  string
	graph *graph.Graph
	// edges gives the index of the edge from this stage to each input that it reaches.
	edges map[*reader]int
	// detours is that of the site's part, or nil.
	detours map[*reader]*reader
	head    head
	// consumers has the graph.Consumer of each output that has been connected, so that operators behind a union exist only once.
	consumers map[*outlet]any
	// senders is indexed by edge, and is nil for the edges of other stages.
	senders []flusher
	// helpers has each operator that holds records after all that it emits to.
	helpers []helper
	// finished is what the head has finished, and holding says that the helpers had not at the last step.
	finished progress.Ranges
	holding  bool
	// slow says that the stage waits for another system for each record.
	slow bool
	sent int64
	// closed has the edges for which the record that is being emitted is too late.
	closed []int
	// ajar has the times with which that record still enters some windows behind a closed edge, and stragglers computes them for each edge.
	ajar       map[int][]int64
	stragglers []func(t int64, finished progress.Ranges) []int64
	// interrupted returns an error once the task is about to be closed, so that a long step ends early.
	interrupted func() error
}

// receivers returns the number of tasks at the other end of an edge.
func (t *task) receivers(edge int) int { return t.graph.Stages[t.graph.Edges[edge].To].Tasks }

// emitter returns the consumer that passes records to all readers of s, and creates those readers for t. It must be called while t is
// being created, for every output of the operator. The consumer accepts batches of any length, including 0.
func emitter[T any](t *task, s Stream[T]) graph.Consumer[T] {
	if known, ok := t.consumers[s.out].(graph.Consumer[T]); ok {
		return known
	}
	var consumers []graph.Consumer[T]
	for _, r := range s.out.readers {
		var consumer any
		if r.input != nil {
			consumer = cmp.Or(t.detours[r], r).input.connect(t, t.edges[r])
		} else {
			consumer = r.fuse(t)
		}
		consumers = append(consumers, consumer.(graph.Consumer[T])) //nolint:errcheck // a Stream[T] has only readers of T
	}
	all := graph.Consumer[T](func(values []T, times []int64) error {
		if len(values) == 0 {
			return nil
		}
		if t.taps.Open() {
			offer(t, s.out, values)
		}
		for _, consume := range consumers {
			if err := consume(values, times); err != nil {
				return err
			}
		}
		return nil
	})
	t.consumers[s.out] = all
	return all
}

// batchLength returns the number of records of type T in a batch that fits a core's first-level cache, together with their times.
func batchLength[T any]() int {
	return min(max(24<<10/(int(reflect.TypeFor[T]().Size())+8), 16), 1024)
}

// panicError describes a panic in a user's function. Call it from a function that is deferred once for each batch, and that finds the
// record by the loop's index. record may be nil.
func panicError(operator string, record, recovered any) error {
	where := ""
	if key, ok := record.(keyed.Key); ok {
		where = " for the key " + abbreviate(fmt.Sprintf("%+v", key.Value))
	} else if record != nil {
		where = " on the record " + abbreviate(fmt.Sprintf("%+v", record))
	}
	if overflow, ok := recovered.(keyed.OverflowError); ok {
		return Halt(fmt.Errorf("operator %q: the sum%s overflows: %w; let the function of dataflow.Sum return a larger type", operator, where, overflow))
	}
	cause, ok := recovered.(error)
	if !ok {
		cause = fmt.Errorf("%v", recovered)
	}
	return fmt.Errorf("operator %q panicked%s: %w\n%s", operator, where, cause, debug.Stack())
}

// blame turns a panic into an error that names values[*at]. It must itself be the deferred function.
func blame[T any](operator string, values []T, at *int, err *error) {
	if recovered := recover(); recovered != nil {
		var record any
		if *at < len(values) {
			record = values[*at]
		}
		*err = panicError(operator, record, recovered)
	}
}

// abbreviate shortens the text of a record for an error.
func abbreviate(text string) string {
	const limit = 1000
	if len(text) <= limit {
		return text
	}
	return strings.ToValidUTF8(text[:limit], "") + "..."
}

// guard turns a panic that concerns no record into an error. It must itself be the deferred function.
func guard(operator string, err *error) {
	if recovered := recover(); recovered != nil {
		*err = panicError(operator, nil, recovered)
	}
}

func (t *task) Open(ctx context.Context) (err error) {
	defer guard(t.name, &err)
	t.interrupted = ctx.Err
	for _, h := range t.helpers {
		if err := h.open(ctx); err != nil {
			return err
		}
	}
	return t.head.Open(ctx)
}

func (t *task) Process(input int, batch graph.Batch) (err error) {
	defer guard(t.name, &err)
	return t.head.Process(input, batch)
}

func (t *task) Step(finished progress.Ranges) (status graph.Status, err error) {
	defer guard(t.name, &err)
	if status, err = t.head.Step(finished); err != nil {
		return status, err
	}
	t.finished = status.Finished
	if err := t.release(false); err != nil {
		return status, err
	}
	for _, h := range slices.Backward(t.helpers) {
		status.Finished = h.restrain(status.Finished)
	}
	t.holding = t.helpers != nil && !status.Finished.Equal(t.finished)
	return status, nil
}

// Release implements graph.Holder.
func (t *task) Release() (_ progress.Ranges, err error) {
	defer guard(t.name, &err)
	if t.holding {
		t.holding = false
		t.Wake() // The engine takes in a status only after a step.
	}
	return t.finished, t.release(true)
}

func (t *task) release(all bool) error {
	for _, h := range slices.Backward(t.helpers) {
		if err := h.release(all); err != nil {
			return err
		}
	}
	return nil
}

func (t *task) Idle() (err error) {
	defer guard(t.name, &err)
	if h, ok := t.head.(interface{ Idle() error }); ok {
		if err := h.Idle(); err != nil {
			return err
		}
	}
	for _, sender := range t.senders {
		if sender != nil {
			if err := sender.Idle(); err != nil {
				return err
			}
		}
	}
	return nil
}

func (t *task) Flush(edge int) (err error) {
	defer guard(t.name, &err)
	if err := t.release(true); err != nil {
		return err
	}
	return t.FlushReady(edge)
}

// FlushReady implements graph.Holder.
func (t *task) FlushReady(edge int) (err error) {
	defer guard(t.name, &err)
	if t.senders[edge] == nil {
		return nil
	}
	return t.senders[edge].Flush()
}

func (t *task) Snapshot(checkpoint int64, changes *stateapi.Batch) (err error) {
	defer guard(t.name, &err)
	// Records are still held only if the stage has no edge to flush, so this sends nothing.
	if err := t.release(true); err != nil {
		return err
	}
	return t.head.Snapshot(checkpoint, changes)
}

func (t *task) Committed(checkpoint int64) (err error) {
	defer guard(t.name, &err)
	return t.head.Committed(checkpoint)
}

func (t *task) Describe(into *graph.Report) {
	t.head.Describe(into)
	into.Out = max(into.Out, t.sent)
}

func (t *task) Close() (err error) {
	defer guard(t.name, &err)
	for _, h := range t.helpers {
		h.close()
	}
	return t.head.Close()
}

// public describes the task to a connector.
func (t *task) public() Task {
	id := t.Task()
	return Task{
		Dataflow: id.Dataflow, Operator: t.name, Index: id.Index, Count: id.Tasks, Replica: id.Replica,
		Wake: t.Wake, Now: t.Now, Log: t.Log(),
	}
}
