// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the sending ends of the keyed exchange.

import (
	"github.com/gust-stream/gust/dataflow/internal/each"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// apply sets each result to what f returns for the value with the same index.
func apply[T, U any](results []U, values []T, f func(T) U) {
	var at int
	defer annotate(values, &at)
	each.Apply(f, values, results, &at)
}

// recordSender sends each record as it is.
type recordSender[K comparable, T any] struct {
	key  func(T) K
	keys []K
	out  *scatter[K, T]
}

func recordInput[K comparable, T any](l *lane[K, T], key func(T) K, round func(progress.Ranges) progress.Ranges) Input[T] {
	return Input[T]{Round: round, Decode: l.decode, NewSender: func(c graph.Context, edge, groups int, _ bool) graph.Sender[T] {
		return &recordSender[K, T]{key: key, out: l.newScatter(c, edge, groups)}
	}}
}

func (s *recordSender[K, T]) Consume(values []T, times []int64) (err error) {
	defer rescue(s.out.lane.stage.blame, &err)
	s.keys = resized(s.keys, len(values))
	apply(s.keys, values, s.key)
	s.out.add(s.keys, values, times)
	return nil
}

func (s *recordSender[K, T]) Idle() error { return s.Flush() }

func (s *recordSender[K, T]) Flush() error {
	s.out.flush()
	return nil
}

// toFrontier is the Round of operators that use only the frontier.
func toFrontier(finished progress.Ranges) progress.Ranges {
	if finished.Frontier() == progress.Start {
		return nil
	}
	return finished[:1:1]
}

// foldLanes has the lanes of an aggregate. records is nil if the fold lifts records, whose type then need not be encodable.
type foldLanes[K comparable, T, A any] struct {
	records  *lane[K, T]
	partials *lane[K, A]
}

func newFoldLanes[K comparable, T, A any](s *Stage[K], fold Fold[T, A]) foldLanes[K, T, A] {
	var l foldLanes[K, T, A]
	if fold.lift == nil {
		l.records = newLane[T](s, recordBatch)
	}
	l.partials = newLane[A](s, partialBatch)
	return l
}

func (l foldLanes[K, T, A]) decode(data []byte) (graph.Batch, error) {
	if l.records != nil && len(data) > 0 && data[0] == recordBatch {
		return l.records.decode(data)
	}
	return l.partials.decode(data)
}

// input returns the input of an aggregate. shape is nil for sessions, which have no panes to combine by.
func (l foldLanes[K, T, A]) input(key func(T) K, fold Fold[T, A], shape *Shape) Input[T] {
	in := Input[T]{Round: toFrontier, Decode: l.decode}
	if shape != nil {
		in.Round, in.Stragglers = shape.round, shape.stragglers
	}
	in.NewSender = func(c graph.Context, edge, groups int, combine bool) graph.Sender[T] {
		s := &foldSender[K, T, A]{key: key, fold: fold, partials: l.partials.newScatter(c, edge, groups)}
		if l.records != nil {
			s.records = l.records.newScatter(c, edge, groups)
		}
		if combine && shape != nil && !fold.collects {
			s.combiner = &combiner[K, A]{shape: *shape, out: s.partials, index: map[int64]*combinedPane[K, A]{}}
		}
		return s
	}
	return in
}

// foldSender sends the records of an aggregate, or accumulators in their place.
type foldSender[K comparable, T, A any] struct {
	key      func(T) K
	fold     Fold[T, A]
	records  *scatter[K, T]
	partials *scatter[K, A]
	combiner *combiner[K, A]
	keys     []K
	lifted   []A
}

func (s *foldSender[K, T, A]) Consume(values []T, times []int64) (err error) {
	defer rescue(s.partials.lane.stage.blame, &err)
	s.keys = resized(s.keys, len(values))
	apply(s.keys, values, s.key)
	if s.fold.lift == nil {
		return route(s.combiner, s.records, s.keys, values, times, s.fold.add)
	}
	s.lifted = resized(s.lifted, len(values))
	s.fold.lift(s.lifted, values)
	return route(s.combiner, s.partials, s.keys, s.lifted, times, s.fold.merge)
}

// route gives rows to the combiner, unless there is none or it is switched off.
func route[K comparable, V, A any](c *combiner[K, A], direct *scatter[K, V], keys []K, values []V, times []int64, fold step[V, A]) error {
	if c == nil || c.bypasses(len(keys)) || len(times) > 0 && isStraggler(times[0]) {
		direct.add(keys, values, times)
		return nil
	}
	return combine(c, keys, values, times, fold)
}

func (s *foldSender[K, T, A]) Idle() error {
	if s.records != nil {
		s.records.flush()
	}
	s.partials.flush()
	return nil
}

func (s *foldSender[K, T, A]) Flush() error {
	if s.combiner != nil {
		s.combiner.drain()
	}
	return s.Idle()
}
