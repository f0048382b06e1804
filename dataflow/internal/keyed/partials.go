// SPDX-License-Identifier: Apache-2.0

package keyed

// This file divides an aggregate between two sites: a stage in the sending site folds each pane, and the aggregate merges those results.
//
// The added stage has the aggregate's own input, so the same records are late as without it. It has a Stage of its own, because the
// aggregate would otherwise receive keys in the order of its tables. A straggler belongs to one window and to no pane, so it is passed on at once.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Partial is the accumulator of one key for one pane. Its event time lies in that pane.
type Partial[K comparable, A any] struct {
	Key   K
	Value A
}

// Division describes the two halves of an aggregate.
type Division[K comparable, T, A any] struct {
	// Input and Plan are those of the stage that folds panes, and Stage has its state.
	Input Input[T]
	Plan  Plan[Partial[K, A]]
	Stage *Stage[K]
	// Merge is the input by which the partial results reach the aggregate.
	Merge Input[Partial[K, A]]
	// Meaning describes them, apart from their types.
	Meaning string
}

// Combines reports whether an accumulator can be smaller than its records.
func (f Fold[T, A]) Combines() bool { return !f.collects }

// IsStraggler reports whether a time is one that Input.Stragglers has returned.
func IsStraggler(t int64) bool { return isStraggler(t) }

// panes returns the tumbling windows that are the panes of s.
func (s Shape) panes() Shape {
	if s.size == s.slide {
		return s
	}
	return NewShape(s.pane, s.pane, s.offset)
}

// Divide divides the aggregate that Aggregate has planned with the same arguments. name is that of the added stage.
func Divide[K comparable, T, A any](s *Stage[K], name string, key func(T) K, shape Shape, kind string, fold Fold[T, A]) Division[K, T, A] {
	own := NewStage[K](name, s.blame)
	_, plan := Aggregate(own, key, shape.panes(), kind, fold, func(key K, _ progress.Range, acc *A) Partial[K, A] { return Partial[K, A]{key, *acc} })
	lanes, merged := newFoldLanes(own, fold), newLane[A](s, partialBatch)
	if folding := plan.New; shape.size != shape.slide {
		plan.New = func(c graph.Context, out graph.Consumer[Partial[K, A]]) Operator {
			return &passing[K, T, A]{Operator: folding(c, out), lanes: lanes, fold: fold, out: Buffer[Partial[K, A]]{To: out}}
		}
	}
	merge := Input[Partial[K, A]]{Round: shape.round, Decode: merged.decode}
	merge.NewSender = func(c graph.Context, edge, groups int, _ bool) graph.Sender[Partial[K, A]] {
		return &partialSender[K, A]{out: merged.newScatter(c, edge, groups)}
	}
	return Division[K, T, A]{
		Input: lanes.input(key, fold, &shape), Plan: plan, Stage: own, Merge: merge,
		Meaning: fmt.Sprintf("partial results of %s for windows of %v", kind, shape),
	}
}

// passing is a window operator that passes stragglers on.
type passing[K comparable, T, A any] struct {
	Operator
	lanes foldLanes[K, T, A]
	fold  Fold[T, A]
	out   Buffer[Partial[K, A]]
}

func (p *passing[K, T, A]) Process(input int, b graph.Batch) (err error) {
	defer rescue(p.lanes.partials.stage.blame, &err)
	if rows := p.lanes.partials.rowsOf(b); rows != nil {
		passStragglers(rows, p.fold.merge, &p.out)
	} else if rows := p.lanes.records.rowsOf(b); rows != nil {
		passStragglers(rows, p.fold.add, &p.out)
	}
	if err := p.out.Flush(); err != nil {
		return err
	}
	return p.Operator.Process(input, b)
}

// passStragglers removes the stragglers from rows, and adds an accumulator for each to out.
func passStragglers[K comparable, V, A any](rows *columns[K, V], fold step[V, A], out *Buffer[Partial[K, A]]) {
	n := 0
	for i, t := range rows.times {
		if isStraggler(t) {
			acc := make([]A, 1)
			fold(acc, []slot{freshSlot}, rows.values[i:i+1], rows.times[i:i+1])
			out.Add(Partial[K, A]{rows.keys[i], acc[0]}, t)
			continue
		}
		if n < i {
			rows.keys[n], rows.orders[n], rows.values[n], rows.times[n] = rows.keys[i], rows.orders[i], rows.values[i], t
		}
		n++
	}
	rows.keys, rows.orders, rows.values, rows.times = rows.keys[:n], rows.orders[:n], rows.values[:n], rows.times[:n]
}

// partialSender sends partial results to the key groups of the aggregate.
type partialSender[K comparable, A any] struct {
	out  *scatter[K, A]
	rows columns[K, A]
}

func (s *partialSender[K, A]) Consume(partials []Partial[K, A], times []int64) error {
	s.rows.keys, s.rows.values = resized(s.rows.keys, len(partials)), resized(s.rows.values, len(partials))
	for i := range partials {
		s.rows.keys[i], s.rows.values[i] = partials[i].Key, partials[i].Value
	}
	s.out.add(s.rows.keys, s.rows.values, times)
	clear(s.rows.values)
	return nil
}

func (s *partialSender[K, A]) Idle() error { return s.Flush() }

func (s *partialSender[K, A]) Flush() error {
	s.out.flush()
	return nil
}
