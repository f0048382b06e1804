// SPDX-License-Identifier: Apache-2.0

package bridge

// This file runs a child process, and applies its messages on the goroutine that waits for them.

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/multilang"
	"github.com/gust-stream/gust/thrift/storm"
)

// child is a child process.
type child struct {
	events chan *multilang.Batch
	stop   context.CancelFunc
	gone   chan struct{}
	// ended is the reason why the process has ended, or nil.
	ended error
}

// childConfig describes a task's child process. topology has the component's streams.
func (h *home) childConfig(command []string, topology *storm.StormTopology) (multilang.Config, error) {
	settings, err := multilang.ParseSettings(h.Conf)
	settings.KillWait = cmp.Or(h.worker.KillWait, settings.KillWait)
	for _, warning := range settings.Warnings {
		h.log.Warn("a setting of a child process has no effect", zap.String("why", warning))
	}
	return multilang.Config{
		Command: command, Dir: h.Dir, PidDir: h.worker.Pids, Component: h.Component, Task: h.Task,
		Conf: maps.Clone(h.Conf), Context: multilang.Context(topology, h.Tasks, h.Task), Settings: settings,
	}, err
}

func newChild() *child {
	return &child{events: make(chan *multilang.Batch, 16), gone: make(chan struct{})}
}

// start starts the process. It outlives ctx, so that it can still be told of failed tuples when its task closes.
func (c *child) start(ctx context.Context, run func(context.Context) error) {
	ctx, c.stop = context.WithCancel(context.WithoutCancel(ctx))
	go func() {
		defer close(c.gone)
		_ = run(ctx) // its error is also the last batch
	}()
}

// errAlarm says that the time given to await has come.
var errAlarm = errors.New("the child process has not answered in time")

// await applies the child's messages until done reports true. alarm may be nil.
func (c *child) await(ctx context.Context, alarm <-chan time.Time, done func() bool) error {
	for c.ended == nil && !done() {
		select {
		case batch := <-c.events:
			c.ended = batch.Apply()
		case <-alarm:
			return errAlarm
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
	return c.ended
}

// close ends the process and waits until it is gone.
func (c *child) close() {
	c.stop()
	for {
		select {
		case <-c.events:
		case <-c.gone:
			return
		}
	}
}
