// SPDX-License-Identifier: Apache-2.0

package client

// This file decides how long a call waits. It gives up when neither an answer nor any progress has come for Config.Wait.

import (
	"fmt"
	"time"

	"go.uber.org/zap"
)

const (
	// maxLogPause is the longest time between two log lines about progress.
	maxLogPause = 5 * time.Second
	// aliveFor is how long after its last message the server still counts as running.
	aliveFor = 2 * time.Second
)

// patience is the wait of the call in progress.
type patience struct {
	deadline time.Time
	heard    time.Time // when the server last sent a notice or a refusal
	logged   time.Time // when the call began, or progress was last logged
	refusal  error     // the server's last explanation
	progress string    // the server's last description of its work
}

// noticed handles a wire.Progress frame, and returns the call's deadline.
func (s *session) noticed(steps uint64, progress string) time.Time {
	now := time.Now()
	p := &s.patience
	p.heard = now
	p.progress = progress
	if steps == 0 || steps == s.steps {
		return p.deadline
	}
	s.steps = steps
	p.deadline = now.Add(s.cfg.Wait)
	if s.cfg.Advanced != nil {
		s.cfg.Advanced.Store(true)
	}
	// A child process logs through its worker, which would otherwise end it for its silence.
	if now.Sub(p.logged) >= min(s.cfg.Wait/4, maxLogPause) {
		p.logged = now
		s.cfg.Log.Warn("waiting for a state", zap.Stringer("state", s), zap.String("progress", progress))
	}
	return p.deadline
}

// expired returns the error of a call whose deadline has passed. last is the error of its last attempt.
func (s *session) expired(last error) error {
	p := &s.patience
	if time.Since(p.heard) > aliveFor {
		return fmt.Errorf("%s: no answer at %s within %v: %w: %w", s, s.cfg.Socket, s.cfg.Wait, ErrUnreachable, last)
	}
	text := fmt.Sprintf("%s: the state server is running, but the call has made no progress for %v", s, s.cfg.Wait)
	if p.progress != "" {
		text += " (" + p.progress + ")"
	}
	if p.refusal == nil {
		return &stalledError{text + "; see the supervisor's log", last}
	}
	return &stalledError{text + ": " + p.refusal.Error(), p.refusal}
}

// stalledError is an ErrUnreachable whose text does not blame the server.
type stalledError struct {
	text  string
	cause error
}

func (e *stalledError) Error() string   { return e.text }
func (e *stalledError) Unwrap() []error { return []error{ErrUnreachable, e.cause} }
