// SPDX-License-Identifier: Apache-2.0

package engine

// This file forms attempts and abandons them.
//
// An attempt is a run of the job by one set of processes with one placement. Each worker has a counter. It raises the counter whenever
// something makes its last status untrue: a lost connection, an error, or a new placement. It also adopts any higher counter that it
// hears, and in both cases closes what it had. When all workers of the placement have joined with the same counter, placement and build,
// each of them computes the same id for the attempt. No message is ever repeated or awaited with a timer, because every change of a status
// is sent, and every loss of a connection raises the counter again.
//
// A worker joins only after its last call of a store has returned. The next attempt therefore never fences a worker that takes part in it,
// and a worker that is fenced has been replaced. It exits, because opening the state again would fence its successor.

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/recovery"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/stateapi"
)

// The delay after an error doubles from firstRetry to maxRetry, until a checkpoint succeeds.
const (
	firstRetry = 50 * time.Millisecond
	maxRetry   = 10 * time.Second
)

// attempt is this worker's part of an attempt.
type attempt struct {
	id      uint64
	layout  *layout
	members []*member // the other workers
	stages  []*stage
	tasks   []*task
	sources []*task
	memory  int64              // of each task
	cancel  context.CancelFunc // interrupts the stores

	// The steps of recovery, in order. pending counts the tasks that have not finished the current one.
	pending  int
	report   *report
	reported bool // all reports have arrived
	verified bool // this worker's sessions have been verified since
	decision *recovery.Decision
	applied  bool // this worker's stores have applied the decision
	released bool // those of all workers have
	open     bool // this worker's operators are open
	steady   bool // those of all workers are

	checkpoints
	inheritance
	alignment
	busy   int       // tasks that have been given a turn
	wakeAt time.Time // no later than the earliest time for which a task has asked
}

// member is another worker of an attempt.
type member struct {
	peer *peer
	// outlets lead to the worker and inlets come from it. Both are indexed by edge, and nil where the edge does not connect the two.
	outlets []*outlet
	inlets  []*inlet
	// sources has the summaries of its source tasks, and told the last ones that it was sent. Both are indexed by stage.
	sources, told []summary
	pulse         bool         // its last flagPulse
	full          map[int]bool // the outboxes of which it has a full task
	slowest       []int64      // its alignment.ownSlowest
}

// all reports whether a condition holds for the statuses of all other workers.
func (a *attempt) all(holds func(*status) bool) bool {
	for _, m := range a.members {
		if s := &m.peer.status; s.attempt != a.id || !holds(s) {
			return false
		}
	}
	return true
}

// allHave reports whether all other workers have a flag.
func (a *attempt) allHave(f flags) bool { return a.all(func(s *status) bool { return s.flags&f != 0 }) }

// anyHas reports whether another worker has a flag.
func (a *attempt) anyHas(f flags) bool {
	return slices.ContainsFunc(a.members, func(m *member) bool { return m.peer.status.attempt == a.id && m.peer.status.flags&f != 0 })
}

func (e *Engine) status() status {
	s := status{incarnation: e.config.Incarnation, fingerprint: e.fingerprint, counter: e.counter}
	if e.target != nil {
		s.placement, s.target = e.target.hash, e.target.hash
	}
	switch a := e.attempt; {
	case a != nil:
		s.placement, s.attempt, s.phase = a.layout.hash, a.id, phaseJoined
		s.started, s.prepared, s.last, s.flags = a.started, a.prepared, a.last, a.flags()
		switch {
		case a.open:
			s.phase = phaseOpen
		case a.applied:
			s.phase = phaseApplied
		case a.verified:
			s.phase = phaseVerified
		}
	case e.complete:
		s.flags = flagComplete
	case e.halted != nil:
		text := e.halted.Error()
		s.phase, s.reason = phaseHalted, text[:min(len(text), maxReason)]
	case e.joined():
		s.phase = phaseJoined
	}
	return s
}

// joined reports whether this worker is ready for the next attempt.
func (e *Engine) joined() bool {
	return e.closing == 0 && e.halted == nil && !e.ending && !e.now.Before(e.retryAt) && e.target.has(e.config.Self)
}

// join forms an attempt if all workers are ready for it.
func (e *Engine) join() {
	if e.target == nil {
		return
	}
	e.discard(func(o *instance) bool { return e.target.tasks[o.id.Stage][o.id.Index] != e.config.Self })
	for _, p := range e.peers {
		if !e.target.has(p.name) || p.status.fingerprint != e.fingerprint {
			continue
		}
		e.counter = max(e.counter, p.status.counter)
		switch {
		case e.config.Retry:
		case p.status.flags&flagComplete != 0:
			e.complete = true
			e.end(nil)
		case p.status.phase == phaseHalted:
			e.end(fmt.Errorf("worker %s: %w", p.name, haltedError(p.status.reason)))
		}
	}
	// Workers that are about to hand their tasks over are not fenced, even if the new placement has none of them.
	leaving := func(p *peer) bool {
		return !e.target.has(p.name) && p.status.attempt != 0 && p.status.target == e.target.hash
	}
	if !e.due(e.retryAt) || !e.joined() || slices.ContainsFunc(e.peers, leaving) {
		return
	}
	id := fmt.Appendf(nil, "%d %d %d", e.counter, e.target.hash, e.fingerprint)
	for _, name := range e.target.workers {
		incarnation := e.config.Incarnation
		if name != e.config.Self {
			if e.obstacle(name) != "" {
				return
			}
			incarnation = e.peer(name).status.incarnation
		}
		id = binary.LittleEndian.AppendUint64(id, incarnation)
	}
	e.flushAll()
	e.attempt = e.assemble(digest(id))
	e.openStores(e.attempt)
}

// haltedError is the text of another worker's error, which wrapped ErrHalted.
type haltedError string

func (e haltedError) Error() string { return string(e) }
func (haltedError) Unwrap() error   { return ErrHalted }

// obstacle says why another worker is not ready for the next attempt, or returns "".
func (e *Engine) obstacle(name Worker) string {
	switch p := e.peer(name); {
	case p == nil || p.status.counter == 0:
		return "is not connected"
	case p.status.fingerprint != e.fingerprint:
		return "runs another build of the dataflow"
	case p.status.phase == phaseHalted:
		return "has halted"
	case p.status.placement != e.target.hash:
		return "has another placement"
	case p.status.counter != e.counter || p.status.phase < phaseJoined:
		return "has not joined yet"
	}
	return ""
}

// follow abandons the attempt if another worker has, and otherwise continues its recovery.
func (e *Engine) follow(a *attempt) {
	for _, m := range a.members {
		if m.peer.status.counter > e.counter {
			e.restart(fmt.Errorf("worker %s has begun a new attempt", m.peer.name))
			return
		}
	}
	if !a.steady {
		e.restore(a)
	}
}

// restart abandons the attempt that is running or being joined. Operators that have stopped at its last checkpoint are kept.
func (e *Engine) restart(cause error) {
	e.flushAll()
	e.counter++
	a := e.attempt
	if a == nil {
		return
	}
	e.attempt, e.cause = nil, nil
	if !a.stopped() && !e.ending {
		e.cause = cause
		e.log.Info("abandoning the dataflow's attempt", zap.Int64("checkpoint", a.committed), zap.NamedError("cause", cause))
		if a.released {
			e.totals.Rollbacks++
		}
	}
	a.cancel()
	for _, m := range a.members {
		m.peer.member = nil
	}
	for _, t := range a.tasks {
		e.abandon(t)
	}
}

// fail handles an error of the running attempt. It is reported as that of the task t.
func (e *Engine) fail(t *task, err error) {
	if e.config.Report != nil {
		e.config.Report(t.stage.index, t.index, err)
	}
	switch {
	case errors.Is(err, stateapi.ErrFenced):
		e.end(err)
	case errors.Is(err, ErrHalted):
		e.halted = err
		if !e.config.Retry {
			e.end(err)
			return
		}
		e.log.Error("the dataflow has halted", zap.Error(err))
		e.restart(err)
	case !e.config.Retry:
		e.end(err)
	default:
		e.retryAt = e.now.Add(backoff.Delay(firstRetry, maxRetry, e.failures))
		e.failures++
		e.log.Warn("the dataflow rolls back after an error", zap.Error(err))
		e.restart(err)
	}
}

// end closes everything, after which Run returns result.
func (e *Engine) end(result error) {
	if !e.ending {
		e.ending, e.result = true, result
		e.restart(result)
		e.discard(func(*instance) bool { return true })
	}
}
