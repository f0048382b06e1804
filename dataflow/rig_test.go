// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file drives the first task of each stage step by step, and provides a source and a sink that a test controls.

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

type rig struct {
	t     testing.TB
	graph *graph.Graph
	tasks []*rigTask
	now   time.Time
	woken chan struct{}
}

type rigTask struct {
	rig      *rig
	stage    int
	operator graph.Operator
	state    map[string][]byte
}

func (c *rigTask) Task() graph.Task {
	return graph.Task{Stage: c.stage, Tasks: c.rig.graph.Stages[c.stage].Tasks}
}
func (c *rigTask) State() graph.State { return c }
func (c *rigTask) Memory() int64      { return 1 << 20 }
func (c *rigTask) Now() time.Time     { return c.rig.now }
func (c *rigTask) Log() *zap.Logger   { return zap.NewNop() }

func (c *rigTask) Wake() {
	select {
	case c.rig.woken <- struct{}{}:
	default:
	}
}

// Send encodes every batch, as if the receiver were on another worker.
func (c *rigTask) Send(edge, _ int, batch graph.Batch) {
	e := c.rig.graph.Edges[edge]
	data, err := batch.Append(nil)
	c.rig.must(err)
	batch.Release()
	batch, err = e.Decode(data)
	c.rig.must(err)
	c.rig.must(c.rig.tasks[e.To].operator.Process(e.Input, batch))
	batch.Release()
}

func (c *rigTask) Get(dst, key []byte) ([]byte, bool, error) {
	value, ok := c.state[string(key)]
	return append(dst, value...), ok, nil
}

func (c *rigTask) Each(visit func(key, value []byte) error) error {
	for key, value := range c.state {
		if err := visit([]byte(key), value); err != nil {
			return err
		}
	}
	return nil
}

func newRig(tb testing.TB, df *Dataflow) *rig {
	tb.Helper()
	g, err := df.build()
	r := &rig{t: tb, graph: g, now: time.Date(2030, 1, 1, 0, 0, 0, 0, time.UTC), woken: make(chan struct{}, 1)}
	r.must(err)
	for i := range g.Stages {
		r.tasks = append(r.tasks, &rigTask{rig: r, stage: i, state: map[string][]byte{}})
	}
	tb.Cleanup(r.close)
	r.must(r.restart())
	return r
}

func (r *rig) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

func (r *rig) close() {
	for _, c := range r.tasks {
		if c.operator != nil {
			r.must(c.operator.Close())
			c.operator = nil
		}
	}
}

// restart replaces all operators by new ones that have the state of the last checkpoint.
func (r *rig) restart() error {
	r.close()
	for i, c := range r.tasks {
		c.operator = r.graph.Stages[i].New(c)
		if err := c.operator.Open(r.t.Context()); err != nil {
			return err
		}
	}
	return nil
}

// try steps the sources until they have nothing more, flushes all edges, and returns the status of the first stage.
func (r *rig) try(inherited progress.Ranges) (first graph.Status, err error) {
	for i, c := range r.tasks {
		for more := true; more; {
			status, err := c.operator.Step(inherited)
			if err != nil {
				return status, err
			}
			if more = status.More; i == 0 {
				first = status
			}
		}
		for edge, e := range r.graph.Edges {
			if e.From == i {
				err = errors.Join(err, c.operator.Flush(edge))
			}
		}
		if err = errors.Join(err, c.operator.Idle()); err != nil {
			break
		}
	}
	return first, err
}

func (r *rig) step(inherited progress.Ranges) graph.Status {
	r.t.Helper()
	status, err := r.try(inherited)
	r.must(err)
	return status
}

// expect steps, and checks what the first stage has finished.
func (r *rig) expect(inherited, want progress.Ranges) graph.Status {
	r.t.Helper()
	status := r.step(inherited)
	if !status.Finished.Equal(want) {
		r.t.Fatalf("finished %v, want %v", status.Finished, want)
	}
	return status
}

// snapshot takes a checkpoint. If keep is set, the checkpoint reaches the state, but the operators are not told yet.
func (r *rig) snapshot(checkpoint int64, keep bool) {
	for _, c := range r.tasks {
		var changes stateapi.Batch
		if r.must(c.operator.Snapshot(checkpoint, &changes)); !keep || changes.Len() == 0 {
			continue
		}
		r.must(stateapi.Operations(changes.Bytes(), func(op byte, key, value []byte) error {
			if c.state[string(key)] = slices.Clone(value); op == stateapi.OpDelete {
				delete(c.state, string(key))
			}
			return nil
		}))
	}
}

func (r *rig) checkpoint(checkpoint int64) {
	r.snapshot(checkpoint, true)
	for _, c := range r.tasks {
		r.must(c.operator.Committed(checkpoint))
	}
}

func (r *rig) report() (report graph.Report) {
	r.tasks[0].operator.Describe(&report)
	return report
}

// rigCollect returns the list to which the records of s are appended.
func rigCollect[T any](s Stream[T], name string) *[]T {
	got := new([]T)
	To(s, name, Func(func(v T) error { *got = append(*got, v); return nil }))
	return got
}

func rigEqual[T any](tb testing.TB, got, want T) {
	tb.Helper()
	if diff := cmp.Diff(want, got, cmpopts.EquateEmpty()); diff != "" {
		tb.Fatalf("(-want +got):\n%s", diff)
	}
}

func rigFails(tb testing.TB, err error, parts ...string) {
	tb.Helper()
	for _, part := range parts {
		if err == nil || !strings.Contains(err.Error(), part) {
			tb.Errorf("the error lacks %q: %v", part, err)
		}
	}
}

// fakeSource has splits of lines. A line is a JSON number, "mark N" or "end".
type fakeSource struct {
	info      SourceInfo
	mu        sync.Mutex
	splits    []Split
	lines     map[string][]string
	assigned  []Split
	committed map[string][]byte
	format    Format[int64]
}

func newFakeSource(ids ...string) *fakeSource {
	f := &fakeSource{info: SourceInfo{Tasks: 1}, lines: map[string][]string{}, format: JSON[int64]()}
	for _, id := range ids {
		f.list(Split{ID: id})
	}
	return f
}

func (f *fakeSource) list(split Split) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.splits = append(f.splits, split)
}

func (f *fakeSource) add(id string, lines ...any) {
	for _, line := range lines {
		f.lines[id] = append(f.lines[id], fmt.Sprint(line))
	}
}

func (f *fakeSource) Splits(context.Context) ([]Split, error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	return slices.Clone(f.splits), nil
}

func (f *fakeSource) Describe() (SourceInfo, error)                     { return f.info, nil }
func (f *fakeSource) Open(context.Context, Task) (Reader[int64], error) { return f, nil }
func (f *fakeSource) Close() error                                      { return nil }

func (f *fakeSource) Committed(positions map[string][]byte) error {
	f.committed = maps.Clone(positions)
	return nil
}

func (f *fakeSource) Assign(split Split, position []byte) (SplitReader[int64], error) {
	f.assigned = append(f.assigned, split)
	next, _ := strconv.Atoi(string(position))
	return &fakeSplit{f, split.ID, next}, nil
}

type fakeSplit struct {
	source *fakeSource
	id     string
	next   int
}

func (s *fakeSplit) Position() ([]byte, error) { return []byte(strconv.Itoa(s.next)), nil }

func (s *fakeSplit) Read(out *Output[int64]) error {
	for lines := s.source.lines[s.id]; s.next < len(lines) && out.Room() > 0; s.next++ {
		var mark int64
		if _, err := fmt.Sscanf(lines[s.next], "mark %d", &mark); err == nil {
			out.Mark(time.UnixMilli(mark))
		} else if lines[s.next] == "end" {
			out.End()
		} else {
			out.Decode(s.source.format, []byte(lines[s.next]), int64(s.next), time.Time{})
		}
	}
	return nil
}

// fakeSink logs the calls that it receives. A handle lists the records of its transaction.
type fakeSink struct {
	info  SinkInfo
	open  []int64
	calls []string
	jobID string
}

func (f *fakeSink) log(call string) error {
	f.calls = append(f.calls, call)
	return nil
}

func (f *fakeSink) Describe() (SinkInfo, error) { return f.info, nil }
func (f *fakeSink) Flush() error                { return f.log("flush") }
func (f *fakeSink) Commit(handle []byte) error  { return f.log("commit " + string(handle)) }
func (f *fakeSink) Close() error                { return nil }

func (f *fakeSink) Open(_ context.Context, task Task, handle []byte) (Writer[int64], error) {
	f.open, f.jobID = nil, task.JobID
	return f, f.log("open " + string(handle))
}

func (f *fakeSink) Write(values, _ []int64) error {
	f.open = append(f.open, values...)
	return nil
}

func (f *fakeSink) Prepare(int64) (handle []byte, err error) {
	if len(f.open) > 0 {
		handle, f.open = fmt.Append(nil, f.open), nil
	}
	return handle, nil
}
