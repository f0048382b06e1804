// SPDX-License-Identifier: Apache-2.0

package dataflowtest

// This file implements the sink that a test inspects.

import (
	"context"
	"errors"
	"strconv"
	"sync"

	"github.com/gust-stream/gust/dataflow"
)

// Output has the records of a stream that checkpoints have committed, each exactly once. It is a [dataflow.Sink] with one task, so a new
// build of a job can write to the same Output with [dataflow.To]. It is transactional, so the dataflow must have one replica.
type Output[T any] struct {
	mu        sync.Mutex
	committed []T
	// prepared has the records of the transaction whose handle is the number transaction.
	prepared    []T
	transaction int
}

// Collect adds a sink with the given name to s, which may be a side output, and returns its records.
func Collect[T any](s dataflow.Stream[T], name string) *Output[T] {
	out := new(Output[T])
	dataflow.To(s, name, out)
	return out
}

// Take returns the records that have arrived since the last Take. Records of different keys or sources are in no particular order.
func (o *Output[T]) Take() []T {
	o.mu.Lock()
	defer o.mu.Unlock()
	taken := o.committed
	o.committed = nil
	return taken
}

// Describe implements [dataflow.Sink].
func (*Output[T]) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "test", Tasks: 1, Transactional: true}, nil
}

// Open implements [dataflow.Sink].
func (o *Output[T]) Open(_ context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[T], error) {
	if task.Count != 1 {
		return nil, errors.New("a test's Output must have one task")
	}
	w := &outputWriter[T]{output: o}
	return w, w.Commit(handle)
}

type outputWriter[T any] struct {
	output  *Output[T]
	written []T
}

func (w *outputWriter[T]) Write(values []T, _ []int64) error {
	w.written = append(w.written, values...)
	return nil
}

func (w *outputWriter[T]) Prepare(int64) ([]byte, error) {
	o := w.output
	o.mu.Lock()
	defer o.mu.Unlock()
	o.prepared, w.written = w.written, nil
	o.transaction++
	return []byte(strconv.Itoa(o.transaction)), nil
}

// Commit commits the prepared transaction if it has the handle, and otherwise aborts it.
func (w *outputWriter[T]) Commit(handle []byte) error {
	o := w.output
	o.mu.Lock()
	defer o.mu.Unlock()
	if string(handle) == strconv.Itoa(o.transaction) {
		o.committed = append(o.committed, o.prepared...)
	}
	o.prepared = nil
	return nil
}

func (*outputWriter[T]) Flush() error { return nil }

func (*outputWriter[T]) Close() error { return nil }
