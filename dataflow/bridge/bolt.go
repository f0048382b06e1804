// SPDX-License-Identifier: Apache-2.0

package bridge

// This file describes the sinks that run a bolt, and drives both kinds of bolts.

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/multilang"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/tuple"
)

// Bolt returns a sink that runs a Go bolt in each of its tasks, of which it has one by default. encode returns the values of a record's
// tuple, which fields names. Each sender uses one task, so records with the same key may reach different tasks over time.
//
// The bolt must ack or fail each tuple without waiting for later ones, unless it receives ticks (see [Conf]) or is a [component.Flusher].
// A tuple that fails is delivered again, and the job rolls back if the bolt acks nothing for 30 seconds. What the bolt emits on its
// default stream is discarded.
func Bolt[T any](newBolt func() component.Bolt, fields []string, encode func(T) []any, options ...Option) dataflow.Sink[T] {
	return linkedSink(describe(newBolt != nil && encode != nil, fields, options), newBolt, encode)
}

func linkedSink[T any](d description, newBolt func() component.Bolt, encode func(T) []any) *sink[T] {
	open := func(_ context.Context, f *feeder) (boltDriver, error) {
		b := &linkedBolt{bolt: newBolt(), out: component.NewOutput(f, onlyStream(nil)), ticks: f.tickSecs > 0}
		if preparer, ok := b.bolt.(component.Preparer); ok {
			if err := preparer.Prepare(&f.Context, b.out); err != nil {
				return nil, err
			}
		}
		return b, nil
	}
	return &sink[T]{description: d, open: open, encode: encode}
}

// ShellBolt is like [Bolt] for a child process that speaks the multilang protocol. The command runs like that of [ShellSpout].
func ShellBolt[T any](command, fields []string, encode func(T) []any, options ...Option) dataflow.Sink[T] {
	open := func(ctx context.Context, f *feeder) (boltDriver, error) {
		from := &storm.GlobalStreamId{ComponentId: f.source.Component, StreamId: tuple.DefaultStream}
		sender := &storm.ComponentCommon{Streams: map[string]*storm.StreamInfo{tuple.DefaultStream: {OutputFields: fields}}}
		own := &storm.ComponentCommon{Inputs: map[*storm.GlobalStreamId]*storm.Grouping{from: {LocalOrShuffle: storm.NewNullStruct()}}}
		cfg, err := f.childConfig(command, &storm.StormTopology{Bolts: map[string]*storm.Bolt{from.ComponentId: {Common: sender}, f.Component: {Common: own}}})
		if err != nil {
			return nil, dataflow.Halt(err)
		}
		b := &shellBolt{child: newChild()}
		b.bolt = multilang.NewBolt(cfg, onlyStream(nil), f, b.events, f.log)
		b.start(ctx, b.bolt.Run)
		if err := b.await(ctx, nil, b.bolt.Up); err != nil {
			b.close()
			return nil, err
		}
		return b, nil
	}
	return &sink[T]{description: describe(len(command) > 0 && encode != nil, fields, options), open: open, encode: encode}
}

type sink[T any] struct {
	description
	open   func(context.Context, *feeder) (boltDriver, error)
	encode func(T) []any
	// single is the reason why two replicas cannot use the sink, if there is one.
	single string
}

func (s *sink[T]) Describe() (dataflow.SinkInfo, error) {
	return dataflow.SinkInfo{Kind: "bolt", Tasks: 1, Nondeterministic: s.single}, s.err
}

func (s *sink[T]) Open(ctx context.Context, task dataflow.Task, _ []byte) (dataflow.Writer[T], error) {
	h, err := newHome(ctx, task, s.conf)
	if err != nil {
		return nil, err
	}
	f := newFeeder(ctx, h, s.description)
	if f.driver, err = s.open(ctx, f); err != nil {
		return nil, fmt.Errorf("prepare the bolt: %w", err)
	}
	f.startTicks()
	return &boltWriter[T]{f, s.encode}, nil
}

type boltWriter[T any] struct {
	*feeder
	encode func(T) []any
}

func (w *boltWriter[T]) Write(records []T, _ []int64) error {
	return w.feed(len(records), func(i int) []any { return w.encode(records[i]) })
}

// boltDriver calls a bolt, which acks and fails tuples through the feeder that it was opened with.
type boltDriver interface {
	execute(ctx context.Context, t *tuple.Tuple) error
	// flush lets the bolt work on all that it has been given, and waits until done reports true, but no longer than limit.
	flush(ctx context.Context, limit time.Duration, done func() bool) error
	finish() error
}

type linkedBolt struct {
	bolt  component.Bolt
	out   *component.Output
	ticks bool
}

func (b *linkedBolt) execute(_ context.Context, t *tuple.Tuple) error {
	if err := b.bolt.Execute(t, b.out); err != nil {
		b.out.Report(err)
		b.out.Fail(t)
	}
	return nil
}

func (b *linkedBolt) flush(ctx context.Context, limit time.Duration, done func() bool) error {
	if flusher, ok := b.bolt.(component.Flusher); ok {
		flusher.Flush(b.out)
	}
	switch {
	case done():
		return nil
	case !b.ticks: // Nothing would ever call it again.
		return errors.New("the bolt holds tuples that it has neither acked nor failed; " + batchAdvice)
	}
	return clock.Wait(ctx, limit)
}

func (b *linkedBolt) finish() error { return closeComponent(b.bolt) }

type shellBolt struct {
	*child
	bolt *multilang.Bolt
}

func (b *shellBolt) execute(ctx context.Context, t *tuple.Tuple) error {
	if b.bolt.Room() == 0 {
		b.bolt.Flush()
	}
	// Its answers are taken as they come, because a child that cannot write stops reading.
	if err := b.await(ctx, nil, func() bool { return len(b.events) == 0 && b.bolt.Room() > 0 }); err != nil {
		return err
	}
	b.bolt.Deliver(t)
	return nil
}

func (b *shellBolt) flush(ctx context.Context, limit time.Duration, done func() bool) error {
	b.bolt.Flush()
	alarm := time.NewTimer(limit)
	defer alarm.Stop()
	if err := b.await(ctx, alarm.C, done); !errors.Is(err, errAlarm) {
		return err
	}
	return nil
}

func (b *shellBolt) finish() error {
	b.close()
	return nil
}
