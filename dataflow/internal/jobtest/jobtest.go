// SPDX-License-Identifier: Apache-2.0

package jobtest

// This file starts and ends jobs, and collects their output.

import (
	"context"
	"errors"
	"slices"
	"sync"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/internal/testbed"
)

// New returns a dataflow that takes checkpoints often.
func New(name string) *dataflow.Dataflow {
	df := dataflow.New(name)
	df.CheckpointInterval, df.CheckpointTimeout, df.KeyGroups = 20*time.Millisecond, 10*time.Minute, 2
	return df
}

// Job is a running dataflow.
type Job struct {
	*engine.Engine

	tb     testing.TB
	cancel func()
	done   chan struct{}
	err    error
}

// Start runs a dataflow from the checkpoint in state, which may be nil. With retry, it rolls back after errors, as on a cluster.
func Start(tb testing.TB, df *dataflow.Dataflow, state *engine.Memory, retry bool) *Job {
	tb.Helper()
	plan, err := df.Build()
	testbed.Must(tb, err)
	if state == nil {
		state = new(engine.Memory)
	}
	g := sealed.Graph(plan).Open()
	const self = "test"
	e := engine.New(engine.Config{Graph: g, Name: g.Name, Self: self, Incarnation: 1, Stores: state.Stores(g), Retry: retry, Log: zap.NewNop()})
	testbed.Must(tb, e.SetPlacement(engine.Alone(g, self)))
	ctx, cancel := context.WithTimeout(tb.Context(), 5*time.Minute)
	j := &Job{Engine: e, tb: tb, cancel: cancel, done: make(chan struct{})}
	go func() {
		defer close(j.done)
		j.err = e.Run(ctx)
	}()
	tb.Cleanup(j.Kill)
	return j
}

// Wait returns the job's result.
func (j *Job) Wait() error {
	<-j.done
	return j.err
}

// Finish takes a last checkpoint, and ends the job.
func (j *Job) Finish() {
	j.tb.Helper()
	j.Stop()
	testbed.Must(j.tb, j.Wait())
}

// Kill ends the job without a checkpoint.
func (j *Job) Kill() {
	j.cancel()
	<-j.done
}

// Await waits for a condition, and fails the test if the job ends first.
func (j *Job) Await(what string, holds func() bool) {
	j.tb.Helper()
	testbed.Must(j.tb, testbed.Await(j.tb.Context(), what, 10*time.Millisecond, func() (bool, error) {
		select {
		case <-j.done:
			if !holds() {
				return false, errors.Join(errors.New("the job has ended"), j.err)
			}
		default:
		}
		return holds(), nil
	}))
}

// Collected has the records that a sink has received.
type Collected[T any] struct {
	mu     sync.Mutex
	values []T
}

// Collect adds a sink that writes at once.
func Collect[T any](s dataflow.Stream[T], name string) *Collected[T] {
	c := new(Collected[T])
	dataflow.To(s, name, dataflow.Func(func(value T) error {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.values = append(c.values, value)
		return nil
	}))
	return c
}

// Values returns the records so far.
func (c *Collected[T]) Values() []T {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.values)
}
