// SPDX-License-Identifier: Apache-2.0

package bridge

// This file describes the sources that run a spout, and drives both kinds of spouts.

import (
	"context"
	"errors"
	"fmt"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/multilang"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/tuple"
)

// Spout returns a source that runs a Go spout in each of its tasks, of which it has one by default. fields names the values that the spout
// emits on its default stream, and decode turns a tuple into a record. If decode fails, the tuple is rejected (see [dataflow.Rejected]).
//
// Tuples without an id are never acked, and can be lost. An error of Next is reported and stops nothing, as in a topology.
func Spout[T any](newSpout func() component.Spout, fields []string, decode func(*component.Tuple) (T, error), options ...Option) dataflow.Source[T] {
	return linkedSource(describe(newSpout != nil && decode != nil, fields, options), newSpout, decode)
}

func linkedSource[T any](d description, newSpout func() component.Spout, decode func(*component.Tuple) (T, error)) *source[T] {
	open := func(_ context.Context, h *home, r component.Runner) (spoutDriver, error) {
		s := &linkedSpout{spout: newSpout(), out: component.NewSpoutOutput(r, onlyStream(d.fields))}
		if opener, ok := s.spout.(component.Opener); ok {
			if err := opener.Open(&h.Context, s.out); err != nil {
				return nil, err
			}
		}
		if activator, ok := s.spout.(component.Activator); ok {
			activator.Activate()
		}
		return s, nil
	}
	return &source[T]{description: d, open: open, decode: decode}
}

// ShellSpout is like [Spout] for a child process that speaks the multilang protocol, such as {"python3", "lines.py"}. On a cluster the
// command runs in the directory that was given to "gust submit --resources", and otherwise in the current one. If the process ends, the
// job rolls back and starts another.
func ShellSpout[T any](command, fields []string, decode func(*component.Tuple) (T, error), options ...Option) dataflow.Source[T] {
	open := func(ctx context.Context, h *home, r component.Runner) (spoutDriver, error) {
		common := &storm.ComponentCommon{Streams: map[string]*storm.StreamInfo{tuple.DefaultStream: {OutputFields: fields}}}
		cfg, err := h.childConfig(command, &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{h.Component: {Common: common}}})
		if err != nil {
			return nil, dataflow.Halt(err)
		}
		s := &shellSpout{child: newChild()}
		s.spout = multilang.NewSpout(cfg, onlyStream(fields), r, s.events, h.log)
		s.start(ctx, s.spout.Run)
		s.spout.Activate()
		if err := s.await(ctx, nil, s.spout.Ready); err != nil {
			s.close()
			return nil, err
		}
		return s, nil
	}
	return &source[T]{description: describe(len(command) > 0 && decode != nil, fields, options), open: open, decode: decode}
}

type source[T any] struct {
	description
	open   func(context.Context, *home, component.Runner) (spoutDriver, error)
	decode func(*component.Tuple) (T, error)
	// tasks is the number of tasks, which Open learns before Splits is called.
	tasks atomic.Int64
}

func (s *source[T]) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "spout", Tasks: 1, Blocking: true, AtLeastOnce: true}, s.err
}

// Splits returns one split for each task, because the spouts divide their input themselves.
func (s *source[T]) Splits(context.Context) ([]dataflow.Split, error) {
	splits := make([]dataflow.Split, s.tasks.Load())
	for i := range splits {
		splits[i] = dataflow.Split{ID: "task " + strconv.Itoa(i+1), Number: uint64(i)}
	}
	return splits, nil
}

func (s *source[T]) Open(ctx context.Context, task dataflow.Task) (dataflow.Reader[T], error) {
	if count := int64(task.Count); !s.tasks.CompareAndSwap(0, count) && s.tasks.Load() != count {
		return nil, dataflow.Halt(errors.New("the same source was added twice with different numbers of tasks; create one for each operator"))
	}
	h, err := newHome(ctx, task, s.conf)
	if err != nil {
		return nil, err
	}
	r := newSpoutReader(ctx, h, s.fields, s.decode)
	if r.driver, err = s.open(ctx, h, r); err != nil {
		return nil, fmt.Errorf("open the spout: %w", err)
	}
	return r, nil
}

// spoutDriver calls a spout, and returns when it has answered. The spout emits through the component.Runner that it was opened with.
type spoutDriver interface {
	next(ctx context.Context) error
	ack(ctx context.Context, ids []any) error
	// finish fails tuples and closes the spout.
	finish(failed []any) error
}

type linkedSpout struct {
	spout component.Spout
	out   *component.SpoutOutput
}

func (s *linkedSpout) next(context.Context) error {
	if err := s.spout.Next(s.out); err != nil {
		s.out.Report(err)
	}
	return nil
}

func (s *linkedSpout) ack(_ context.Context, ids []any) error {
	if acker, ok := s.spout.(component.Acker); ok {
		for _, id := range ids {
			acker.Ack(id)
		}
	}
	return nil
}

func (s *linkedSpout) finish(failed []any) error {
	if acker, ok := s.spout.(component.Acker); ok {
		for _, id := range failed {
			acker.Fail(id)
		}
	}
	if activator, ok := s.spout.(component.Activator); ok {
		activator.Deactivate()
	}
	return closeComponent(s.spout)
}

// farewell is how long a child may take to hear of its failed tuples. It delays a rollback.
const farewell = time.Second

type shellSpout struct {
	*child
	spout *multilang.Spout
}

func (s *shellSpout) next(ctx context.Context) error {
	s.spout.Next()
	return s.await(ctx, nil, s.spout.Ready)
}

func (s *shellSpout) ack(ctx context.Context, ids []any) error {
	for _, id := range ids {
		s.spout.Ack(id)
	}
	return s.await(ctx, nil, s.spout.Ready)
}

func (s *shellSpout) finish(failed []any) error {
	defer s.close()
	for _, id := range failed {
		s.spout.Fail(id)
	}
	s.spout.Deactivate()
	_ = s.await(context.Background(), time.After(farewell), s.spout.Ready) // its successor emits whatever was not acked
	return nil
}
