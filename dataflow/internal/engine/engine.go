// SPDX-License-Identifier: Apache-2.0

package engine

// This file has the engine's state and the methods with which a host controls it.
//
// One lock guards all decisions. Each event, such as a frame, a timer or the end of a task's turn, takes the lock, records what has
// happened, and calls advance, which derives what to do from the state. Operators and stores are only ever called without the lock, by a
// driver. Run's driver has goroutines, and that of a Stepper lets a simulator choose the order.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
)

// Defaults for what the graph and the host leave open.
const (
	defaultMemory   = 256 << 20
	defaultInterval = time.Second
	defaultTimeout  = time.Minute
	// defaultWindow is the credit of one edge from one worker to another, in bytes.
	defaultWindow = 2 << 20
)

// driver runs what the engine has decided. The engine holds its lock when it calls a driver.
type driver interface {
	now() time.Time
	// call runs run, which may block, without the lock, and then done as an event.
	call(run func() error, done func(error))
	// schedule gives a task one turn: Engine.begin with the lock, task.run without it, and Engine.finish as an event.
	schedule(t *task)
	// stall releases the lock within a task's turn until free holds, which can change only when Engine.room is signalled.
	stall(t *task, free func() bool)
	// backlog reports whether a task that does not block is waiting for its turn.
	backlog() bool
	// alarm asks for an event no later than at.
	alarm(at time.Time)
}

// Engine runs one worker's tasks of a dataflow. Its methods may be called from any goroutine, also before Run.
type Engine struct {
	config            Config
	graph             *graph.Graph
	log               *zap.Logger
	build             recovery.Build
	fingerprint       uint64
	interval, timeout time.Duration
	tuning            Tuning
	ended             chan struct{} // closed when the engine has ended and has closed everything

	mu     sync.Mutex
	room   sync.Cond // signalled when a channel has credit again, or a task is abandoned
	driver driver    // nil until the engine runs
	now    time.Time // when the current event began
	active bool
	target *layout // the latest placement
	peers  []*peer // ordered by name
	sent   status  // what the peers have last been told

	counter  int64    // the number of the attempt that is running or being joined
	attempt  *attempt // nil between attempts
	closing  int      // tasks of earlier attempts and operators that are not closed yet
	kept     []*instance
	known    int64 // the latest checkpoint that this process has committed
	failures int   // errors since the last checkpoint
	retryAt  time.Time
	cause    error // why the last attempt was abandoned
	halted   error

	stopping bool // Stop has been called
	complete bool // all workers have committed the final checkpoint
	ending   bool // the engine is closing everything
	over     bool // it has done so
	result   error
	drains   []chan struct{}

	totals  Stats
	tallies [][]tally
}

// New returns an engine that is active and has no placement yet. It opens and starts nothing.
func New(config Config) *Engine {
	g := config.Graph
	config.Memory = cmp.Or(config.Memory, g.Memory, defaultMemory)
	e := &Engine{
		config: config, graph: g, log: cmp.Or(config.Log, zap.NewNop()),
		interval: cmp.Or(g.Interval, defaultInterval), timeout: cmp.Or(g.Timeout, defaultTimeout),
		tuning: Tuning{Window: defaultWindow}, ended: make(chan struct{}), active: true, counter: 1,
	}
	for _, s := range g.Stages {
		e.build = append(e.build, recovery.Stage{Name: s.Name, StateType: s.StateType, Tasks: s.Tasks})
		e.tallies = append(e.tallies, make([]tally, s.Tasks))
	}
	e.fingerprint, e.room.L = fingerprint(config, e.build), &e.mu
	return e
}

// Alone returns the placement that gives all tasks to one worker.
func Alone(g *graph.Graph, worker Worker) Placement {
	p := make(Placement, len(g.Stages))
	for i, s := range g.Stages {
		p[i] = slices.Repeat([]Worker{worker}, s.Tasks)
	}
	return p
}

// SetPlacement sets the workers of all tasks. A running job keeps its old placement until every worker of the new one is connected and
// has been given it too. The job then moves at a checkpoint, without replay. If a worker of the old placement is gone, it rolls back.
func (e *Engine) SetPlacement(p Placement) error {
	l, err := newLayout(e.graph, p)
	if err != nil {
		return err
	}
	if e.config.Network == nil && !slices.Equal(l.workers, []Worker{e.config.Self}) {
		return errors.New("the placement names other workers, but the engine has no network")
	}
	e.event(func() {
		if e.target != nil && e.target.hash == l.hash {
			return
		}
		first := e.target == nil
		e.target, e.halted, e.retryAt = l, nil, time.Time{}
		if !first && (e.attempt == nil || !e.attempt.steady) {
			e.restart(errors.New("the placement has changed"))
		}
	})
	return nil
}

// Peers returns the other workers of the latest placement and of the running attempt, in order. The host should be connected to them.
func (e *Engine) Peers() []Worker {
	e.mu.Lock()
	defer e.mu.Unlock()
	var workers []Worker
	if e.target != nil {
		workers = append(workers, e.target.workers...)
	}
	if e.attempt != nil {
		workers = append(workers, e.attempt.layout.workers...)
	}
	slices.Sort(workers)
	return slices.DeleteFunc(slices.Compact(workers), func(w Worker) bool { return w == e.config.Self })
}

// SetActive pauses or resumes this worker's sources. Checkpoints go on.
func (e *Engine) SetActive(active bool) { e.event(func() { e.active = active }) }

// Stop makes the job take a last checkpoint, after which Run returns nil and nothing has to be replayed. The other workers keep their
// operators and wait for a successor. If the job is not running, Run returns without a checkpoint. Stop does not wait.
func (e *Engine) Stop() { e.event(func() { e.stopping = true }) }

// Drain steps all tasks, and takes checkpoints until the sources have nothing more to read, all that they have read is processed, and
// the sinks have committed it. It is meant for an engine that has all tasks. If the engine ends first, Drain returns what Run returns.
func (e *Engine) Drain(ctx context.Context) error {
	done := make(chan struct{})
	e.event(func() {
		e.drains = append(e.drains, done)
		if a := e.attempt; a != nil {
			a.drained = -1
			for _, t := range a.tasks {
				t.wantsStep = true
				e.consider(t)
			}
		}
	})
	select {
	case <-done:
		return nil
	case <-e.ended:
		return e.result
	case <-ctx.Done():
		return fmt.Errorf("drain the dataflow: %w", context.Cause(ctx))
	}
}

// event applies a change and everything that follows from it.
func (e *Engine) event(change func()) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.driver != nil {
		e.now = e.driver.now()
	}
	change()
	e.settle()
}

// settle ends an event.
func (e *Engine) settle() {
	if e.driver == nil || e.over {
		return
	}
	e.advance()
	e.flushDue()
	if e.ending && e.closing == 0 {
		e.over = true
		close(e.ended)
	}
}

// advance takes every step that the state allows, and tells the peers. It runs after each turn, so it must not visit all tasks unless
// something has changed for all of them.
func (e *Engine) advance() {
	if a := e.attempt; a != nil {
		e.follow(a)
	}
	if a := e.attempt; a != nil && a.released {
		e.wakeDue(a)
		e.throttle(a)
		e.inherit(a)
		e.alignSources(a)
		e.checkpoint(a)
	}
	if e.stopping && (e.attempt == nil || !e.attempt.steady) {
		if e.cause != nil && !e.ending {
			e.log.Warn("stopping during a recovery, without a last checkpoint; the records since the previous one will be read again")
		}
		e.end(nil)
	}
	if e.attempt == nil && !e.ending {
		e.join()
	}
	e.publish()
}

// due reports whether a time has come, and otherwise asks for an event at that time.
func (e *Engine) due(at time.Time) bool {
	if e.now.Before(at) {
		e.driver.alarm(at)
		return false
	}
	return true
}
