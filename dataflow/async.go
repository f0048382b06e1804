// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements concurrent calls to other systems.
//
// Calls are started in the order of the records and wait in a queue, from whose front the results are passed on. The task empties the
// queue before it sends a tag or a barrier. So no result is behind the progress of event time, and a checkpoint has no call to remember.

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// MapAsync is like [Map] for a function that waits for another system. Each task runs up to limit calls at once, and passes on the results
// in the order of its records. A checkpoint waits for the calls that are running.
//
// A call that returns an error, or that has not returned after timeout, makes the job roll back. [Stream.Retry] repeats it first, and
// [Failed] sets its record aside instead.
func MapAsync[T, U any](s Stream[T], limit int, timeout time.Duration, call func(ctx context.Context, value T) (U, error)) Stream[U] {
	n := addStateless(s, "MapAsync")
	n.blocking, n.fallible, n.retries = true, reflect.TypeFor[T](), &Retries{Attempts: 1}
	n.require(call != nil, "function")
	n.refuseReplicas("it calls another system, whose answers can change")
	if limit < 1 {
		n.failf("its limit is %d, but must be at least 1", limit)
	}
	if timeout <= 0 {
		n.failf("its timeout is %v, but must be positive", timeout)
	}
	var out Stream[U]
	fuse(n, s, func(t *task) graph.Consumer[T] {
		c := &caller[T, U]{limit: limit, timeout: timeout, call: call, wake: t.Wake, emit: emitter(t, out)}
		c.retries, c.failures = n.retries, newFailures[T](t, n)
		t.helpers, t.slow = append(t.helpers, c), true
		return c.consume
	})
	out = outputOf[U](n)
	return out
}

type caller[T, U any] struct {
	limit      int
	timeout    time.Duration
	call       func(context.Context, T) (U, error)
	retries    *Retries
	failures   *failures[T]
	wake       func()
	emit       graph.Consumer[U]
	background background
	queue      []*pendingCall[T, U]
	results    records[U]
}

type pendingCall[T, U any] struct {
	value T
	time  int64
	// over is closed when the last attempt has returned, has timed out or was interrupted.
	over   chan struct{}
	result U
	err    error
}

func (c *caller[T, U]) open(ctx context.Context) error {
	c.background.open(ctx)
	return nil
}

// close does not wait for the calls, because one that ignores its context must not prevent the rollback.
func (c *caller[T, U]) close() { c.background.close() }

func (c *caller[T, U]) consume(values []T, times []int64) error {
	for i := range values {
		if len(c.queue) >= c.limit {
			if err := c.shorten(c.limit - 1); err != nil {
				return err
			}
		}
		c.start(values[i], times[i])
	}
	return nil
}

func (c *caller[T, U]) start(value T, t int64) {
	p := &pendingCall[T, U]{value: value, time: t, over: make(chan struct{})}
	c.queue = append(c.queue, p)
	go func(ctx context.Context) {
		defer c.wake()
		defer close(p.over)
		defer c.failures.rescue(&p.value, &p.err)
		p.err = c.retries.repeat(ctx, func() (err error) {
			p.result, err = c.attempt(ctx, value)
			return err
		})
	}(c.background.ctx)
}

// attempt makes one call, and returns when it has timed out or was interrupted even if it ignores its context.
func (c *caller[T, U]) attempt(ctx context.Context, value T) (none U, _ error) {
	ctx, cancel := context.WithTimeout(ctx, c.timeout)
	defer cancel()
	var result U
	var err error
	returned := make(chan struct{})
	go func() {
		defer close(returned)
		defer c.failures.rescue(&value, &err)
		result, err = c.call(ctx, value)
	}()
	select {
	case <-returned:
		return result, err
	case <-ctx.Done():
		return none, fmt.Errorf("the call did not return within %v: %w", c.timeout, context.DeadlineExceeded)
	}
}

func (c *caller[T, U]) release(all bool) error {
	if all {
		return c.shorten(0)
	}
	return c.shorten(c.limit)
}

// shorten passes on the results at the front of the queue that are ready, and waits for more while the queue is longer than length.
func (c *caller[T, U]) shorten(length int) error {
	for len(c.queue) > length || len(c.queue) > 0 && isClosed(c.queue[0].over) {
		p := c.queue[0]
		<-p.over
		switch {
		case c.background.ctx.Err() != nil:
			return c.background.ctx.Err()
		case p.err == nil:
			c.results.add(&p.result, p.time)
		default:
			if err := c.failures.add(p.value, p.time, p.err); err != nil {
				return err
			}
		}
		c.queue[0], c.queue = nil, c.queue[1:]
	}
	if err := c.results.drain(c.emit); err != nil {
		return err
	}
	return c.failures.flush()
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}
