// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file sets aside the records for which a stateless operator's function fails.

import (
	"errors"
	"fmt"
	"reflect"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Failure is a record for which the function of an operator has returned an error or has panicked. It keeps the record's event time.
type Failure[T any] struct {
	Operator string `json:"operator"`
	Record   T      `json:"record"`
	Reason   string `json:"reason"`
}

// TryMap is like [Map] for a function that can fail. An error rolls the job back, unless the dataflow reads [Failed].
func TryMap[T, U any](s Stream[T], f func(T) (U, error)) Stream[U] {
	n := addStateless(s, "TryMap")
	n.require(f != nil, "function")
	var out Stream[U]
	fuseFallible(n, s, &out, nil, func(value T, emit func(U)) error {
		result, err := f(value)
		emit(result)
		return err
	})
	out = outputOf[U](n)
	return out
}

// Failed returns the side output with the records for which the function of [Map], [TryMap], [Filter], [FlatMap] or [MapAsync] fails. s must
// be the result of that operator, and T is the type of its input, as in dataflow.Failed[string](orders). Such a record has no other results.
//
// Without this side output, a failure rolls the job back. An error of [Halt] stops the job in either case.
func Failed[T, U any](s Stream[U]) Stream[Failure[T]] {
	n := s.node()
	switch {
	case n.fallible == nil || s.out != n.outlets[0]:
		n.failf("only the results of Map, TryMap, Filter, FlatMap and MapAsync have a side output of failed records")
	case n.fallible != reflect.TypeFor[T]():
		n.failf("its records have the type %v, but Failed asks for %v", n.fallible, reflect.TypeFor[T]())
	case n.failed == nil:
		n.failed = outputOf[Failure[T]](n).out
		n.failed.label = "side output of failed records"
		fallthrough
	default:
		return Stream[Failure[T]]{n.failed}
	}
	return outputOf[Failure[T]](n)
}

// failures collects the failed records of one operator in one task.
type failures[T any] struct {
	name string
	// emit is nil unless the dataflow reads Failed.
	emit    graph.Consumer[Failure[T]]
	records records[Failure[T]]
}

func newFailures[T any](t *task, n *node) *failures[T] {
	f := &failures[T]{name: n.name}
	if n.failed != nil {
		f.emit = emitter(t, Stream[Failure[T]]{n.failed})
	}
	return f
}

// add sets a record aside, or returns the error with which it stops the task.
func (f *failures[T]) add(value T, t int64, cause error) error {
	if f.emit != nil && !errors.Is(cause, engine.ErrHalted) {
		f.records.add(&Failure[T]{Operator: f.name, Record: value, Reason: abbreviate(cause.Error())}, t)
		return nil
	}
	if p, ok := errors.AsType[*panickedError](cause); ok && p.blamed != nil {
		return p.blamed
	}
	return fmt.Errorf("operator %q, on the record %s: %w", f.name, abbreviate(fmt.Sprintf("%+v", value)), cause)
}

func (f *failures[T]) flush() error {
	if f.emit == nil {
		return nil
	}
	return f.records.drain(f.emit)
}

// panickedError is a panic in a user's function. blamed has its stack, unless the record can be set aside.
type panickedError struct {
	cause  any
	blamed error
}

func (e *panickedError) Error() string { return fmt.Sprint("panic: ", e.cause) }

func (e *panickedError) Unwrap() error {
	err, _ := e.cause.(error)
	return err
}

// rescue turns a panic into an error. It must itself be the deferred function, and may be called from any goroutine.
func (f *failures[T]) rescue(value *T, err *error) {
	if cause := recover(); cause != nil {
		p := &panickedError{cause: cause}
		if *err = p; f.emit == nil {
			p.blamed = panicError(f.name, *value, cause)
		}
	}
}

// fuseFallible is fuse for an operator that can have the side output Failed. With that output, or if create is nil, it calls try for each
// record, which is slower.
func fuseFallible[T, U any](n *node, s Stream[T], out *Stream[U], create func(t *task) graph.Consumer[T], try func(T, func(U)) error) {
	n.fallible = reflect.TypeFor[T]()
	fuse(n, s, func(t *task) graph.Consumer[T] {
		if n.failed == nil && create != nil {
			return create(t)
		}
		r := &trier[T, U]{try: try, next: emitter(t, *out), failures: newFailures[T](t, n), length: batchLength[U]()}
		r.emit = func(result U) { r.results.add(&result, r.time) }
		return r.consume
	})
}

// trier holds the results of each record until its function has returned.
type trier[T, U any] struct {
	try      func(T, func(U)) error
	emit     func(U)
	next     graph.Consumer[U]
	failures *failures[T]
	results  records[U]
	length   int
	time     int64
}

func (r *trier[T, U]) consume(values []T, times []int64) (err error) {
	for i := 0; i < len(values) && err == nil; i++ {
		before := len(r.results.values)
		r.time = times[i]
		if err = r.call(&values[i]); err != nil {
			r.results.values, r.results.times = r.results.values[:before], r.results.times[:before]
			err = r.failures.add(values[i], times[i], err)
		} else if len(r.results.values) >= r.length {
			err = r.results.drain(r.next)
		}
	}
	if err == nil {
		err = r.results.drain(r.next)
	}
	if err != nil {
		return err
	}
	return r.failures.flush()
}

func (r *trier[T, U]) call(value *T) (err error) {
	defer r.failures.rescue(value, &err)
	return r.try(*value, r.emit)
}
