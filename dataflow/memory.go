// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the sources and the sink that need no other system.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"strconv"
)

// Slice returns a source that has the values in one split, and then ends. Every process of the job must pass the same values.
func Slice[T any](values []T) Source[T] {
	return &generator[T]{kind: "slice", splits: 1, count: int64(len(values)), fill: func(_ int, first int64, into []T, times []int64) {
		copy(into, values[first:])
		clear(times)
	}}
}

// Generate returns a source that computes count records, divided evenly among a number of splits, each with a task of its own. With a
// negative count it never ends.
//
// fill writes the records of a split that have the indexes from first on, counted from 0 in each split, to values. It writes their event
// times to times, in milliseconds since the Unix epoch, unless the source has the option [EventTime]. Both slices have arbitrary contents
// before, and nothing that these point to may be reused. A record must depend only on its split and index, because it is generated again
// after a rollback.
func Generate[T any](splits int, count int64, fill func(split int, first int64, values []T, times []int64)) Source[T] {
	return &generator[T]{kind: "generator", splits: splits, count: count, fill: fill, timestamps: true}
}

// generator is its own Reader, which needs no state.
type generator[T any] struct {
	kind       string
	splits     int
	count      int64
	fill       func(split int, first int64, values []T, times []int64)
	timestamps bool
}

func (g *generator[T]) Describe() (SourceInfo, error) {
	info := SourceInfo{Kind: g.kind, Tasks: max(g.splits, 1), Timestamps: g.timestamps}
	if g.splits < 1 || g.fill == nil {
		return info, errors.New("a generator needs at least one split, and a function")
	}
	return info, nil
}

func (g *generator[T]) Splits(context.Context) ([]Split, error) {
	splits := make([]Split, g.splits)
	for i := range splits {
		splits[i] = Split{ID: strconv.Itoa(i), Number: uint64(i)}
	}
	return splits, nil
}

func (g *generator[T]) Open(context.Context, Task) (Reader[T], error) { return g, nil }

func (g *generator[T]) Close() error { return nil }

func (g *generator[T]) Assign(split Split, position []byte) (SplitReader[T], error) {
	s := &generatedSplit[T]{fill: g.fill, split: int(split.Number), count: -1}
	if s.split >= g.splits {
		return nil, Halt(fmt.Errorf("the generator now has only %d splits", g.splits))
	}
	if splits := int64(g.splits); g.count >= 0 {
		s.count = (g.count + splits - 1 - int64(s.split)) / splits
	}
	if position != nil {
		var n int
		if s.next, n = binary.Varint(position); n != len(position) || s.next < 0 {
			return nil, Halt(fmt.Errorf("the position %x is damaged", position))
		}
	}
	return s, nil
}

type generatedSplit[T any] struct {
	fill  func(split int, first int64, values []T, times []int64)
	split int
	// next is the index of the next record, and count is negative if the split has no end.
	next, count int64
}

func (s *generatedSplit[T]) Read(out *Output[T]) error {
	n := int64(out.Room())
	if s.count >= 0 {
		n = min(n, s.count-s.next)
		if out.SetBacklog(s.count - s.next - n); s.next+n == s.count {
			out.End()
		}
	}
	if n > 0 {
		values, times := out.Extend(int(n))
		s.fill(s.split, s.next, values, times)
		s.next += n
	}
	return nil
}

func (s *generatedSplit[T]) Position() ([]byte, error) { return binary.AppendVarint(nil, s.next), nil }

// Func returns a sink that calls write for each record. It writes at once, so a record may be passed again after a rollback. The sink has
// one task unless [Tasks] says otherwise, and so makes one call at a time.
func Func[T any](write func(T) error) Sink[T] { return &funcSink[T]{write: write} }

// funcSink is its own Writer.
type funcSink[T any] struct {
	write func(T) error
	name  string
}

func (f *funcSink[T]) Describe() (SinkInfo, error) {
	info := SinkInfo{Kind: "function", Tasks: 1}
	if f.write == nil {
		return info, errors.New("its function is nil")
	}
	return info, nil
}

func (f *funcSink[T]) Open(_ context.Context, task Task, _ []byte) (Writer[T], error) {
	return &funcSink[T]{write: f.write, name: task.Operator}, nil
}

func (f *funcSink[T]) Write(values []T, _ []int64) (err error) {
	var at int
	defer blame(f.name, values, &at, &err)
	for i := range values {
		at = i
		if err := f.write(values[i]); err != nil {
			return fmt.Errorf("the record %s: %w", abbreviate(fmt.Sprintf("%+v", values[i])), err)
		}
	}
	return nil
}

func (f *funcSink[T]) Flush() error { return nil }

func (f *funcSink[T]) Close() error { return nil }
