// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the operators that handle each record on its own.

import (
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Map returns the results of f for the records of s. Each result has the event time of its record.
func Map[T, U any](s Stream[T], f func(T) U) Stream[U] {
	n := addStateless(s, "Map")
	n.require(f != nil, "function")
	return transform(n, s, func(*task) func([]T, []U) error {
		return func(values []T, results []U) (err error) {
			var at int
			defer blame(n.name, values, &at, &err)
			for i := range values {
				at = i
				results[i] = f(values[i])
			}
			return nil
		}
	})
}

// transform connects an operator that has one result for each record. create returns the function that computes them for one task.
func transform[T, U any](n *node, s Stream[T], create func(t *task) func(values []T, results []U) error) Stream[U] {
	var out Stream[U]
	fuse(n, s, func(t *task) graph.Consumer[T] {
		compute, emit, length := create(t), emitter(t, out), batchLength[U]()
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
	})
	out = outputOf[U](n)
	return out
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
	fuse(n, s, func(t *task) graph.Consumer[T] {
		emit, kept := emitter(t, out), new(records[T])
		return func(values []T, times []int64) error {
			if err := divide(n.name, keep, values, times, kept, nil); err != nil {
				return err
			}
			return kept.drain(emit)
		}
	})
	out = outputOf[T](n)
	return out
}

// Branch divides s into the records for which test returns true and, as a side output, the rest.
func Branch[T any](s Stream[T], test func(T) bool) (matching, rest Stream[T]) {
	n := addStateless(s, "Branch")
	n.require(test != nil, "function")
	fuse(n, s, func(t *task) graph.Consumer[T] {
		emitYes, emitNo, yes, no := emitter(t, matching), emitter(t, rest), new(records[T]), new(records[T])
		return func(values []T, times []int64) error {
			if err := divide(n.name, test, values, times, yes, no); err != nil {
				return err
			}
			if err := yes.drain(emitYes); err != nil {
				return err
			}
			return no.drain(emitNo)
		}
	})
	matching = outputOf[T](n)
	rest = outputOf[T](n)
	return matching, rest
}

// divide adds each record to yes or to no, which may be nil.
func divide[T any](name string, test func(T) bool, values []T, times []int64, yes, no *records[T]) (err error) {
	var at int
	defer blame(name, values, &at, &err)
	times = times[:len(values)]
	for i := range values {
		at = i
		if test(values[i]) {
			yes.add(&values[i], times[i])
		} else if no != nil {
			no.add(&values[i], times[i])
		}
	}
	return nil
}

// FlatMap returns all that f passes to emit for the records of s. Each result has the event time of its record. emit may be called only
// until f returns.
func FlatMap[T, U any](s Stream[T], f func(value T, emit func(U))) Stream[U] {
	n := addStateless(s, "FlatMap")
	n.require(f != nil, "function")
	var out Stream[U]
	fuse(n, s, func(t *task) graph.Consumer[T] {
		m := &flatMapper[T, U]{name: n.name, f: f, next: emitter(t, out), length: batchLength[U]()}
		m.emit = m.add
		return func(values []T, times []int64) error {
			if err := m.expand(values, times); err != nil {
				return err
			}
			return m.results.drain(m.next)
		}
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
