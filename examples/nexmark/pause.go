// SPDX-License-Identifier: Apache-2.0

package main

// This file implements a source that pauses after its events instead of ending, so that a later run can continue with more of them.

import (
	"context"
	"strconv"
	"sync/atomic"

	"github.com/gust-stream/gust/dataflow"
)

// pauses calls stop when no split is running any more.
type pauses struct {
	running atomic.Int64
	stop    func()
}

// pausingSource is its own dataflow.Reader. The embedded source describes it and lists its splits.
type pausingSource[T any] struct {
	dataflow.Source[T]
	count  int64
	fill   func(split int, first int64, events []T, times []int64)
	pauses *pauses
}

func (s *pausingSource[T]) Open(context.Context, dataflow.Task) (dataflow.Reader[T], error) {
	return s, nil
}

func (s *pausingSource[T]) Close() error { return nil }

func (s *pausingSource[T]) Assign(split dataflow.Split, position []byte) (_ dataflow.SplitReader[T], err error) {
	r := &pausingSplit[T]{source: s, split: int(split.Number), end: (s.count + splits - 1 - int64(split.Number)) / splits}
	if position != nil {
		r.next, err = strconv.ParseInt(string(position), 10, 64)
	}
	return r, err
}

type pausingSplit[T any] struct {
	source    *pausingSource[T]
	split     int
	next, end int64
	paused    bool
}

func (r *pausingSplit[T]) Read(out *dataflow.Output[T]) error {
	if r.next < r.end {
		events, times := out.Extend(int(min(int64(out.Room()), r.end-r.next)))
		r.source.fill(r.split, r.next, events, times)
		r.next += int64(len(events))
	} else if p := r.source.pauses; !r.paused {
		if r.paused = true; p.running.Add(-1) == 0 {
			p.stop()
		}
	}
	return nil
}

func (r *pausingSplit[T]) Position() ([]byte, error) { return strconv.AppendInt(nil, r.next, 10), nil }
