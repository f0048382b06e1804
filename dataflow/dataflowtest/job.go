// SPDX-License-Identifier: Apache-2.0

package dataflowtest

// This file runs the engine for a test.

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
)

// never replaces the interval and the timeout of checkpoints, so that real time plays no part.
const never = 10_000 * time.Hour

// Job is a dataflow under test. Its methods must be called from the test's goroutine.
type Job struct {
	tb     testing.TB
	graph  *graph.Graph
	state  engine.Memory
	clock  atomic.Int64
	starts uint64
	// engine is nil until the next Drain starts it. stop ends it and waits for that.
	engine *engine.Engine
	stop   func()
}

// Start builds a dataflow, and fails the test if it has mistakes. The job reads nothing before the first [Job.Drain], and ends with the test.
// Its processing time starts at the beginning of the year 2100, so that no usual event time lies in its future. Warnings, such as
// the one about a record beyond [dataflow.MaxJump], go to the log of the test.
func Start(tb testing.TB, df *dataflow.Dataflow) *Job {
	tb.Helper()
	j := &Job{tb: tb}
	j.clock.Store(time.Date(2100, 1, 1, 0, 0, 0, 0, time.UTC).UnixNano())
	j.Upgrade(df)
	tb.Cleanup(j.Restart)
	return j
}

// Drain processes all that the sources have, and takes a checkpoint. Afterwards the outputs have every result that is due. An error of the
// job fails the test. With a source that never runs out of records, Drain does not return.
func (j *Job) Drain() {
	j.tb.Helper()
	if err := j.TryDrain(); err != nil {
		j.tb.Fatal(err)
	}
}

// TryDrain is like [Job.Drain], but returns the job's error. After an error, the next Drain starts again from the last checkpoint.
func (j *Job) TryDrain() error {
	var err error
	if j.engine == nil {
		err = j.start()
	}
	if err == nil {
		err = j.engine.Drain(context.Background())
	}
	if err != nil {
		j.Restart()
	}
	return err
}

func (j *Job) start() error {
	const self = "test"
	j.starts++
	e := engine.New(engine.Config{
		Graph: j.graph, Name: j.graph.Name, Self: self, Incarnation: j.starts, Stores: j.state.Stores(j.graph), Now: j.Now,
		Log: zaptest.NewLogger(j.tb, zaptest.Level(zap.WarnLevel)),
	})
	if err := e.SetPlacement(engine.Alone(j.graph, self)); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		_ = e.Run(ctx) // Drain returns the same error.
	}()
	j.engine, j.stop = e, func() {
		cancel(errors.New("the test has stopped the job"))
		<-done
	}
	return nil
}

// Now returns the job's processing time.
func (j *Job) Now() time.Time { return time.Unix(0, j.clock.Load()).UTC() }

// Advance drains the job, moves its processing time forward by d, and drains it again. To advance event time, use [Input.Mark].
func (j *Job) Advance(d time.Duration) {
	j.tb.Helper()
	if d < 0 {
		j.tb.Fatalf("dataflowtest: the clock cannot go back by %v", -d)
	}
	j.Drain()
	j.clock.Add(int64(d))
	j.Drain()
}

// Restart ends the job as a crash would. The next [Job.Drain] creates all operators again from the checkpoint of the last one.
func (j *Job) Restart() {
	if j.engine != nil {
		j.stop()
		j.engine, j.stop = nil, nil
	}
}

// Upgrade is like [Job.Restart], but continues with another build of the job, whose operators find their state by name. Pass the same
// inputs to the new build. If the builds are incompatible, the next drain fails.
func (j *Job) Upgrade(df *dataflow.Dataflow) {
	j.tb.Helper()
	plan, err := df.Build()
	if err != nil {
		j.tb.Fatal(err)
	}
	j.Restart()
	j.graph = sealed.Graph(plan).Open()
	j.graph.Interval, j.graph.Timeout = never, never
}
