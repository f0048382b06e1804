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

// pause waits after the attempt number n has failed, and returns nil if another should follow. Otherwise it returns the final error.
func (r *Retries) pause(ctx context.Context, n int, err error) error {
	if _, panicked := errors.AsType[*panickedError](err); panicked || errors.Is(err, engine.ErrHalted) {
		return err
	}
	if n >= r.Attempts || r.If != nil && !r.If(err) {
		if n > 1 {
			err = fmt.Errorf("after %d attempts: %w", n, err)
		}
		return err
	}
	delay := r.Delay
	for i := 1; i < n && delay < r.MaxDelay; i++ {
		delay *= 2
	}
	select {
	case <-ctx.Done():
	case <-time.After(min(delay, r.MaxDelay)):
	}
	return ctx.Err()
}
