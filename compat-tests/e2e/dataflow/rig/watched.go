// SPDX-License-Identifier: Apache-2.0

// This file wraps sources and sinks, so that their calls are steps.

package rig

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/dataflow"
)

// WatchedSource is a source in whose calls a worker can be trapped.
type WatchedSource[T any] struct{ dataflow.Source[T] }

// Open implements dataflow.Source.
func (s WatchedSource[T]) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[T], error) {
	r, err := s.Source.Open(ctx, task)
	if err != nil {
		return nil, err
	}
	return reader[T]{r}, nil
}

type reader[T any] struct{ dataflow.Reader[T] }

func (r reader[T]) Assign(split dataflow.Split, position []byte) (dataflow.SplitReader[T], error) {
	defer passing("source-assign")()
	s, err := r.Reader.Assign(split, position)
	return splitReader[T]{s}, err
}

func (r reader[T]) Committed(positions map[string][]byte) error {
	if listener, ok := r.Reader.(dataflow.CommitListener); ok {
		return listener.Committed(positions)
	}
	return nil
}

type splitReader[T any] struct{ dataflow.SplitReader[T] }

func (s splitReader[T]) Position() ([]byte, error) {
	defer passing("source-position")()
	return s.SplitReader.Position()
}

// WatchedSink is a transactional sink in whose calls a worker can be trapped.
type WatchedSink[T any] struct{ dataflow.Sink[T] }

// Open implements dataflow.Sink.
func (s WatchedSink[T]) Open(ctx context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[T], error) {
	defer passing("sink-open")()
	w, err := s.Sink.Open(ctx, task, handle)
	if err != nil {
		return nil, err
	}
	transactional, ok := w.(dataflow.TransactionalWriter[T])
	if !ok {
		return nil, fmt.Errorf("%T is not transactional", w)
	}
	return writer[T]{transactional}, nil
}

type writer[T any] struct {
	dataflow.TransactionalWriter[T]
}

func (w writer[T]) Prepare(checkpoint int64) ([]byte, error) {
	reach("before-sink-prepare")
	handle, err := w.TransactionalWriter.Prepare(checkpoint)
	if handle != nil { // an empty transaction would prove nothing
		reach("after-sink-prepare")
	}
	return handle, err
}

func (w writer[T]) Commit(handle []byte) error {
	defer passing("sink-commit")()
	return w.TransactionalWriter.Commit(handle)
}
