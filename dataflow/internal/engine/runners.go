// SPDX-License-Identifier: Apache-2.0

package engine

// This file runs an engine on goroutines.
//
// There is one runner for each core. All take their next turn from one queue, so a task moves to whichever core is free, at the boundary
// of a batch. A task that may block gets a goroutine of its own for as long as it has work. Nothing polls: without work, all runners wait
// on a condition, and the only timer is that of the next checkpoint or of a task.

import (
	"context"
	"errors"
	"runtime"
	"sync"
	"time"
)

// yieldInterval is how often a busy runner lets other goroutines, such as those of the network, have its core.
const yieldInterval = time.Millisecond

// runners is the driver of Run. The engine's lock guards it.
type runners struct {
	e           *Engine
	group       sync.WaitGroup
	ready       sync.Cond
	first, last *task // the queue
	// finishing is the task whose turn is being finished. Its goroutine takes the next turn itself, which saves waking another.
	finishing *task
	again     bool // finishing may block, and has been scheduled again
	surplus   int  // runners that have stood in for a stalled one, and are no longer needed
	timer     *time.Timer
	alarmAt   time.Time
}

// Run runs the engine, and may be called once. It returns the cause of ctx when that ends, nil after Stop, and an error that wraps
// stateapi.ErrFenced if another process has taken over a task. Config.Retry describes the other cases. All operators and stores are
// closed when it returns.
func (e *Engine) Run(ctx context.Context) error {
	r := &runners{e: e, timer: time.NewTimer(time.Hour)}
	defer r.timer.Stop()
	r.ready.L = &e.mu
	e.event(func() {
		if e.driver == nil {
			e.driver, e.now = r, r.now()
			for range runtime.GOMAXPROCS(0) {
				r.group.Go(r.work)
			}
		} else {
			r = nil
		}
	})
	if r == nil {
		return errors.New("the engine has already been run")
	}
	for cancelled := ctx.Done(); ; {
		select {
		case <-r.timer.C:
			e.event(func() { r.alarmAt = time.Time{} })
		case <-cancelled:
			cancelled = nil
			e.event(func() { e.end(context.Cause(ctx)) })
		case <-e.ended:
			e.event(r.ready.Broadcast)
			r.group.Wait()
			return e.result
		}
	}
}

func (r *runners) now() time.Time { return time.Now() }
func (r *runners) backlog() bool  { return r.first != nil }

func (r *runners) alarm(at time.Time) {
	if r.alarmAt.IsZero() || at.Before(r.alarmAt) {
		r.alarmAt = at
		r.timer.Reset(at.Sub(r.e.now))
	}
}

func (r *runners) call(run func() error, done func(error)) {
	r.group.Go(func() {
		err := run()
		r.e.event(func() { done(err) })
	})
}

func (r *runners) schedule(t *task) {
	switch {
	case t.stage.Blocking && t == r.finishing:
		r.again = true
	case t.stage.Blocking:
		r.group.Go(func() { r.workFor(t) })
	default:
		if r.first == nil {
			r.first = t
		} else {
			r.last.behind = t
		}
		if r.last = t; r.finishing == nil || r.finishing.stage.Blocking {
			r.ready.Signal()
		}
	}
}

// stall lets another runner have the core meanwhile, because the tasks that return the credit may need it.
func (r *runners) stall(t *task, free func() bool) {
	if !t.stage.Blocking {
		if r.surplus > 0 {
			r.surplus--
		} else {
			r.group.Go(r.work)
		}
		defer func() { r.surplus++ }()
	}
	for !free() {
		r.e.room.Wait()
	}
}

// work is a runner.
func (r *runners) work() {
	e := r.e
	e.mu.Lock()
	defer e.mu.Unlock()
	var yielded time.Time
	for !e.over {
		if r.surplus > 0 {
			r.surplus--
			r.ready.Signal() // A task may have been left for this runner.
			return
		}
		t := r.first
		if t == nil {
			r.ready.Wait()
			e.now = r.now()
			yielded = e.now
			continue
		}
		if r.first, t.behind = t.behind, nil; r.first != nil {
			r.ready.Signal()
		} else {
			r.last = nil
		}
		yield := e.now.Sub(yielded) >= yieldInterval
		if yield {
			yielded = e.now
		}
		r.turn(t, yield)
	}
}

// workFor runs a task that may block.
func (r *runners) workFor(t *task) {
	r.e.mu.Lock()
	defer r.e.mu.Unlock()
	r.e.now = r.now()
	for r.turn(t, false); r.again; r.turn(t, false) {
		r.again = false
	}
}

// turn gives a task its turn. The caller holds the lock, which is released while the task runs.
func (r *runners) turn(t *task, yield bool) {
	e := r.e
	e.begin(t)
	e.mu.Unlock()
	if yield {
		runtime.Gosched()
	}
	t.run()
	e.mu.Lock()
	e.now, r.finishing = r.now(), t
	e.finish(t)
	e.settle()
	r.finishing = nil
}
