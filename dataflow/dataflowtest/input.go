// SPDX-License-Identifier: Apache-2.0

package dataflowtest

// This file implements the source that a test feeds.

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/gust-stream/gust/dataflow"
)

// Input is a [dataflow.Source] with one split, to which a test adds records. It keeps them all, so it can replay them after a restart.
//
// An Input always has event time. Without an option, the times are those of [Input.SendAt], and advance only by [Input.Mark] and
// [Input.End]. With [dataflow.EventTime] or [dataflow.OutOfOrderness], the records advance it too.
type Input[T any] struct {
	mu sync.Mutex
	// steps has what the split does, in order.
	steps []func(*dataflow.Output[T])
	ended bool
}

// NewInput returns an input without records.
func NewInput[T any]() *Input[T] { return new(Input[T]) }

// Send adds records, with the start of the Unix epoch as their time unless the source has the option [dataflow.EventTime].
func (in *Input[T]) Send(values ...T) { in.SendAt(time.Unix(0, 0), values...) }

// SendAt adds records with the event time t.
func (in *Input[T]) SendAt(t time.Time, values ...T) {
	for _, value := range values {
		in.add(func(out *dataflow.Output[T]) { out.EmitAt(value, t) }, false)
	}
}

// Mark advances event time: it declares that no further records are before t.
func (in *Input[T]) Mark(t time.Time) { in.add(func(out *dataflow.Output[T]) { out.Mark(t) }, false) }

// End ends the input, which finishes all event time. Nothing may be added afterwards.
func (in *Input[T]) End() { in.add((*dataflow.Output[T]).End, true) }

func (in *Input[T]) add(step func(*dataflow.Output[T]), last bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.ended {
		panic("dataflowtest: the input has ended")
	}
	in.steps, in.ended = append(in.steps, step), last
}

// Describe implements [dataflow.Source].
func (*Input[T]) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "test", Tasks: 1, Marks: true}, nil
}

// Splits implements [dataflow.Source].
func (*Input[T]) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "input"}}, nil
}

// Open implements [dataflow.Source].
func (in *Input[T]) Open(context.Context, dataflow.Task) (dataflow.Reader[T], error) {
	return &inputReader[T]{input: in}, nil
}

// inputReader is also the reader of its only split.
type inputReader[T any] struct {
	input *Input[T]
	next  int
}

func (r *inputReader[T]) Assign(_ dataflow.Split, position []byte) (_ dataflow.SplitReader[T], err error) {
	if position != nil {
		r.next, err = strconv.Atoi(string(position))
	}
	return r, err
}

func (r *inputReader[T]) Read(out *dataflow.Output[T]) error {
	r.input.mu.Lock()
	steps := r.input.steps
	r.input.mu.Unlock()
	for ; r.next < len(steps) && out.Room() > 0; r.next++ {
		steps[r.next](out)
	}
	return nil
}

func (r *inputReader[T]) Position() ([]byte, error) { return []byte(strconv.Itoa(r.next)), nil }

func (*inputReader[T]) Close() error { return nil }
