// SPDX-License-Identifier: Apache-2.0

// This file tracks one outage.

package failurelog

import (
	"time"

	"go.uber.org/zap"
)

// quietFor is how long an operation may fail before that is logged.
const quietFor = 2 * time.Second

// Log tracks the failures of one operation that is retried. It is not safe for concurrent use.
type Log struct {
	log         *zap.Logger
	begun, over string
	quiet       time.Duration
	since       time.Time // of the first fault in a row
	logged      bool
}

// New returns a Log that writes the message begun when an outage has lasted two seconds, and over when it ends.
func New(log *zap.Logger, begun, over string) *Log {
	return &Log{log: log, begun: begun, over: over, quiet: quietFor}
}

// NewPrompt is New for an operation that loses something with each failure. It writes begun at the first failure.
func NewPrompt(log *zap.Logger, begun, over string) *Log {
	return &Log{log: log, begun: begun, over: over}
}

// Report takes the outcome of one attempt, and reports whether it ended a series of failures.
func (t *Log) Report(err error) (recovered bool) {
	if err == nil {
		recovered = !t.since.IsZero()
		if t.logged {
			t.log.Info(t.over, zap.Duration("after", time.Since(t.since)))
		}
		t.since, t.logged = time.Time{}, false
		return recovered
	}
	if t.since.IsZero() {
		t.since = time.Now()
	}
	if !t.logged && time.Since(t.since) >= t.quiet {
		t.logged = true
		t.log.Warn(t.begun, zap.Error(err))
	}
	return false
}
