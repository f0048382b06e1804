// SPDX-License-Identifier: Apache-2.0

package engine

// This file runs an engine one action at a time, for a simulator.

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// Rule names a rule of the protocols. Tests break them one at a time, to show that their checks notice.
type Rule uint8

// The rules that can be broken.
const (
	RuleAlignInputs  Rule = iota + 1 // what follows a barrier waits for the barriers of all other channels
	RuleAlignSenders                 // a sender that has passed a barrier waits for the other senders of its worker
	RuleAllSenders                   // a range is complete only when all senders have finished it
	RuleFlushTag                     // an edge is flushed before a tag
	RuleFlushBarrier                 // an edge is flushed before a barrier
	RuleSequence                     // a gap in the frames ends the attempt
	RuleAllPrepared                  // a checkpoint is committed only when all workers have prepared it
	RuleVerify                       // sessions are verified before the decision
)

// Tuning has the settings that only tests change.
type Tuning struct {
	// Window is the credit of a channel in bytes. All workers of a job need the same.
	Window int
	// Broken is a rule that the engine ignores, or 0.
	Broken Rule
}

// Stepper runs an engine in place of Run, without goroutines or timers. Everything that Run would do concurrently is a pending action: the
// start and the end of a turn, and the effect and the completion of each blocking call. It must be used by one goroutine.
type Stepper struct {
	e       *Engine
	clock   func() time.Time
	actions []func() (then func()) // each may leave an event to follow
	waiting int                    // turns that have not begun
	alarmAt time.Time
}

// NewStepper starts an engine that has not been run.
func NewStepper(e *Engine, clock func() time.Time, tuning Tuning) *Stepper {
	s := &Stepper{e: e, clock: clock}
	tuning.Window = cmp.Or(tuning.Window, defaultWindow)
	e.event(func() { e.driver, e.now, e.tuning = (*stepDriver)(s), clock(), tuning })
	return s
}

// Pending returns the number of actions that can be done. The oldest has the index 0.
func (s *Stepper) Pending() int {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	return len(s.actions)
}

// Do does one of the pending actions.
func (s *Stepper) Do(index int) {
	s.e.mu.Lock()
	action := s.actions[index]
	s.actions = slices.Delete(s.actions, index, index+1)
	s.e.mu.Unlock()
	if then := action(); then != nil {
		s.e.mu.Lock()
		defer s.e.mu.Unlock()
		s.actions = append(s.actions, func() func() { s.e.event(then); return nil })
	}
}

// Alarm returns the time at which the engine wants Tick to be called, or the zero time.
func (s *Stepper) Alarm() time.Time {
	s.e.mu.Lock()
	defer s.e.mu.Unlock()
	return s.alarmAt
}

// Cancel does what the end of Run's context does.
func (s *Stepper) Cancel() { s.e.event(func() { s.e.end(context.Canceled) }) }

// Tick lets the engine see the time.
func (s *Stepper) Tick() { s.e.event(func() { s.alarmAt = time.Time{} }) }

// Ended reports whether Run would have returned.
func (s *Stepper) Ended() bool { return s.e.over }

// Err returns what Run would have returned.
func (s *Stepper) Err() error { return s.e.result }

// stepDriver is the side of a Stepper that the engine sees.
type stepDriver Stepper

func (s *stepDriver) now() time.Time { return s.clock() }
func (s *stepDriver) backlog() bool  { return s.waiting > 0 }

// stall cannot wait, so the task overdraws its credit.
func (*stepDriver) stall(*task, func() bool) {}

func (s *stepDriver) alarm(at time.Time) {
	if s.alarmAt.IsZero() || at.Before(s.alarmAt) {
		s.alarmAt = at
	}
}

func (s *stepDriver) call(run func() error, done func(error)) {
	s.actions = append(s.actions, func() func() {
		err := run()
		return func() { done(err) }
	})
}

func (s *stepDriver) schedule(t *task) {
	s.waiting++
	s.actions = append(s.actions, func() func() {
		s.e.mu.Lock()
		s.waiting--
		s.e.now = s.clock()
		s.e.begin(t)
		s.e.mu.Unlock()
		t.run()
		return func() { s.e.finish(t) }
	})
}
