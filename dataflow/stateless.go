// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the operators that handle each record on its own.

import (
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/each"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Map returns the results of f for the records of s. Each result has the event time of its record.
func Map[T, U any](s Stream[T], f func(T) U) Stream[U] {
	n := addStateless(s, "Map")
	n.require(f != nil, "function")
	var out Stream[U]
	compute := func(values []T, results []U) error { return applyEach(n.name, f, values, results) }
	fuseFallible(n, s, &out, func(t *task) graph.Consumer[T] { return transformer(compute, emitter(t, out)) }, func(value T, emit func(U)) error {
		emit(f(value))
		return nil
	})
	out = outputOf[U](n)
	return out
}

// transform connects an operator that has one result for each record. create returns the function that computes them for one task.
func transform[T, U any](n *node, s Stream[T], create func(t *task) func(values []T, results []U) error) Stream[U] {
	var out Stream[U]
	fuse(n, s, func(t *task) graph.Consumer[T] { return transformer(create(t), emitter(t, out)) })
	out = outputOf[U](n)
	return out
}

func transformer[T, U any](compute func(values []T, results []U) error, emit graph.Consumer[U]) graph.Consumer[T] {
	length := batchLength[U]()
	var results []U
	return func(values []T, times []int64) error {
		for len(values) > 0 {
			count := min(len(values), length)
			results = slices.Grow(results[:0], count)[:count]
			if err := compute(values[:count], results); err != nil {
				return err
			}
			if err := emit(results, times[:count]); err != nil {
				return err
			}
			values, times = values[count:], times[count:]
		}
		return nil
	}
}

// records is a buffer of records with their event times.
type records[T any] struct {
	values []T
	times  []int64
}

func (r *records[T]) add(value *T, t int64) {
	r.values, r.times = append(r.values, *value), append(r.times, t)
}

// drain passes the records to emit, and empties the buffer.
func (r *records[T]) drain(emit graph.Consumer[T]) error {
	values, times := r.values, r.times
	r.values, r.times = values[:0], times[:0]
	return emit(values, times)
}

// Filter returns the records of s for which keep returns true.
func Filter[T any](s Stream[T], keep func(T) bool) Stream[T] {
	n := addStateless(s, "Filter")
	n.require(keep != nil, "function")
	var out Stream[T]
	fuseFallible(n, s, &out, func(t *task) graph.Consumer[T] {
		emit, d := emitter(t, out), &divider[T]{name: n.name, test: keep}
		return func(values []T, times []int64) error {
			if err := d.judge(values); err != nil {
				return err
			}
			return d.pass(true, values, times, emit)
		}
	}, func(value T, emit func(T)) error {
		if keep(value) {
			emit(value)
		}
		return nil
	})
	out = outputOf[T](n)
	return out
}

// Branch divides s into the records for which test returns true and, as a side output, the rest.
func Branch[T any](s Stream[T], test func(T) bool) (matching, rest Stream[T]) {
	n := addStateless(s, "Branch")
	n.require(test != nil, "function")
	fuse(n, s, func(t *task) graph.Consumer[T] {
		emitYes, emitNo, d := emitter(t, matching), emitter(t, rest), &divider[T]{name: n.name, test: test}
		return func(values []T, times []int64) error {
			if err := d.judge(values); err != nil {
				return err
			}
			if err := d.pass(true, values, times, emitYes); err != nil {
				return err
			}
			return d.pass(false, values, times, emitNo)
		}
	})
	matching = outputOf[T](n)
	rest = outputOf[T](n)
	return matching, rest
}

// applyEach sets each result to what f returns for the value with the same index.
func applyEach[T, U any](name string, f func(T) U, values []T, results []U) (err error) {
	var at int
	defer blame(name, values, &at, &err)
	each.Apply(f, values, results, &at)
	return nil
}

// divider selects records by a test.
type divider[T any] struct {
	name     string
	test     func(T) bool
	verdicts []bool
	indexes  []int32
	selected records[T]
}

// judge tests the records.
func (d *divider[T]) judge(values []T) error {
	d.verdicts = slices.Grow(d.verdicts[:0], len(values))[:len(values)]
	return applyEach(d.name, d.test, values, d.verdicts)
}

// pass emits the judged records that have the given verdict.
func (d *divider[T]) pass(verdict bool, values []T, times []int64, emit graph.Consumer[T]) error {
	indexes := each.Select(d.verdicts, verdict, slices.Grow(d.indexes[:0], len(values))[:len(values)])
	count := len(indexes)
	if d.indexes = indexes; count == len(values) {
		return emit(values, times)
	}
	selected := records[T]{slices.Grow(d.selected.values, count)[:count], slices.Grow(d.selected.times, count)[:count]}
	for k, i := range indexes {
		selected.values[k] = values[i]
		selected.times[k] = times[i]
	}
	d.selected = selected
	return d.selected.drain(emit)
}

// FlatMap returns all that f passes to emit for the records of s. Each result has the event time of its record. emit may be called only
// until f returns.
func FlatMap[T, U any](s Stream[T], f func(value T, emit func(U))) Stream[U] {
	n := addStateless(s, "FlatMap")
	n.require(f != nil, "function")
	var out Stream[U]
	fuseFallible(n, s, &out, func(t *task) graph.Consumer[T] {
		m := &flatMapper[T, U]{name: n.name, f: f, next: emitter(t, out), length: batchLength[U]()}
		m.emit = m.add
		return func(values []T, times []int64) error {
			if err := m.expand(values, times); err != nil {
				return err
			}
			return m.results.drain(m.next)
		}
	}, func(value T, emit func(U)) error {
		f(value, emit)
		return nil
	})
	out = outputOf[U](n)
	return out
}

type flatMapper[T, U any] struct {
	name    string
	f       func(T, func(U))
	emit    func(U)
	next    graph.Consumer[U]
	results records[U]
	length  int
	// time is that of the current record.
	time int64
	// err is the first error of the operators behind this one.
	err error
}

func (m *flatMapper[T, U]) add(result U) {
	if m.err != nil {
		return
	}
	if m.results.add(&result, m.time); len(m.results.values) >= m.length {
		m.err = m.results.drain(m.next)
	}
}

func (m *flatMapper[T, U]) expand(values []T, times []int64) (err error) {
	var at int
	defer blame(m.name, values, &at, &err)
	for i := 0; i < len(values) && m.err == nil; i++ {
		at, m.time = i, times[i]
		m.f(values[i], m.emit)
	}
	return m.err
}

// Union returns the records of all the streams, in no particular order. It has event time if all of them have.
func Union[T any](first Stream[T], others ...Stream[T]) Stream[T] {
	n := addStateless(first, "Union")
	var out Stream[T]
	for _, s := range append([]Stream[T]{first}, others...) {
		fuse(n, s, func(t *task) graph.Consumer[T] { return emitter(t, out) })
	}
	out = outputOf[T](n)
	return out
}
