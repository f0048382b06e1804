// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file repeats the calls of MapAsync that fail.

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
)

// Retries says how [MapAsync] repeats a call that has returned an error or has timed out. A panic and an error of [Halt] are not repeated.
type Retries struct {
	// Attempts is the most calls for one record, including the first. Each has the operator's whole timeout.
	Attempts int
	// Delay is the time before the second call, and doubles for each further one up to MaxDelay. The defaults are 100 ms and 10 s.
	Delay, MaxDelay time.Duration
	// If, unless it is nil, selects the errors that are worth another call. A timeout wraps [context.DeadlineExceeded].
	If func(err error) bool
}

// Retry makes the [MapAsync] that produces s repeat the calls that fail, and returns s. A checkpoint waits for all attempts of a record,
// so they must take less than [Dataflow.CheckpointTimeout] together. When the last one fails, the record goes to [Failed], or the job
// rolls back.
func (s Stream[T]) Retry(r Retries) Stream[T] {
	switch n := s.node(); {
	case n.retries == nil:
		n.failf("only MapAsync can retry its calls")
	case r.Attempts < 1 || r.Delay < 0 || r.MaxDelay < 0:
		n.failf("its Retries need at least one attempt, and no negative delay")
	default:
		r.Delay = cmp.Or(r.Delay, 100*time.Millisecond)
		r.MaxDelay = cmp.Or(r.MaxDelay, max(r.Delay, 10*time.Second))
		*n.retries = r
	}
	return s
}

// repeat calls attempt until it succeeds, or until its error is final.
func (r *Retries) repeat(ctx context.Context, attempt func() error) error {
	for n, delay := 1, min(r.Delay, r.MaxDelay); ; n, delay = n+1, min(2*delay, r.MaxDelay) {
		err := attempt()
		if _, panicked := errors.AsType[*panickedError](err); err == nil || panicked || errors.Is(err, engine.ErrHalted) {
			return err
		}
		if n >= r.Attempts || r.If != nil && !r.If(err) {
			if n > 1 {
				err = fmt.Errorf("after %d attempts: %w", n, err)
			}
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(delay):
		}
	}
}
