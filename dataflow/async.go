// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements concurrent calls to other systems.
//
// Calls are started in the order of the records and wait in a queue, from whose front the results are passed on. The progress of event
// time waits in that queue too, so no result is behind it. The task empties the queue before a barrier, so a checkpoint has no call to remember.

import (
	"context"
	"fmt"
	"reflect"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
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
	// finished has the times whose results have all been passed on.
	finished progress.Ranges
}

type pendingCall[T, U any] struct {
	value T
	time  int64
	// attempts counts those that have ended.
	attempts int
	// over is closed when the last attempt has returned, has timed out or was interrupted.
	over   chan struct{}
	result U
	err    error
	// finished, if not nil, is what the input had finished before the next record.
	finished progress.Ranges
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
	go c.attempt(c.background.ctx, p)
}

// attempt makes one call. If that times out or is interrupted, another goroutine goes on in its place, because the call may ignore its context.
func (c *caller[T, U]) attempt(ctx context.Context, p *pendingCall[T, U]) {
	limited, cancel := context.WithTimeout(ctx, c.timeout)
	stop := context.AfterFunc(limited, func() { c.conclude(ctx, p, c.timedOut()) })
	result, err := c.invoke(limited, &p.value)
	if err != nil && limited.Err() != nil {
		err = c.timedOut()
	}
	inTime := stop()
	if cancel(); inTime {
		p.result = result
		c.conclude(ctx, p, err)
	}
}

func (c *caller[T, U]) invoke(ctx context.Context, value *T) (_ U, err error) {
	defer c.failures.rescue(value, &err)
	return c.call(ctx, *value)
}

func (c *caller[T, U]) timedOut() error {
	return fmt.Errorf("the call did not return within %v: %w", c.timeout, context.DeadlineExceeded)
}

// conclude takes the outcome of an attempt, and either starts the next or ends the call.
func (c *caller[T, U]) conclude(ctx context.Context, p *pendingCall[T, U], err error) {
	if p.attempts++; err != nil && c.retry(ctx, p, err) {
		go c.attempt(ctx, p) // this goroutine ends, so that its stack does not grow with the attempts
		return
	}
	close(p.over)
	c.wake()
}

// retry waits until the next attempt is due, or else sets the call's error.
func (c *caller[T, U]) retry(ctx context.Context, p *pendingCall[T, U], err error) (again bool) {
	defer c.failures.rescue(&p.value, &p.err)
	p.err = c.retries.pause(ctx, p.attempts, err)
	return p.err == nil
}

func (c *caller[T, U]) release(all bool) error {
	if all {
		return c.shorten(0)
	}
	return c.shorten(c.limit)
}

func (c *caller[T, U]) restrain(finished progress.Ranges) progress.Ranges {
	if len(c.queue) == 0 {
		c.finished = finished
	} else {
		c.queue[len(c.queue)-1].finished = finished
	}
	return c.finished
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
		if p.finished != nil {
			c.finished = p.finished
		}
		c.queue[0] = nil
		c.queue = c.queue[1:]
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
