// SPDX-License-Identifier: Apache-2.0

// This file waits for conditions.

package testbed

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"
)

// Await looks at a condition every so often until it holds. It ends with an error when the condition gives one or the context
// ends; the error says what was awaited.
func Await(ctx context.Context, what string, every time.Duration, holds func() (bool, error)) error {
	tick := time.NewTicker(every)
	defer tick.Stop()
	for {
		ok, err := holds()
		if err != nil {
			return fmt.Errorf("await %s: %w", what, err)
		}
		if ok {
			return nil
		}
		select {
		case <-ctx.Done():
			return fmt.Errorf("await %s: %w", what, ctx.Err())
		case <-tick.C:
		}
	}
}

// Patience is how long a test waits for a condition unless it sets a limit of its own.
const Patience = time.Minute

// Until waits for a condition, and fails the test if it does not hold within [Patience].
func Until(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	Poll{}.Until(tb, what, holds)
}

// Poll has the settings of a wait. Its methods evaluate the condition on the calling goroutine, and also work in a cleanup function.
type Poll struct {
	// Limit ends the wait. The default is [Patience].
	Limit time.Duration
	// Every is the pause between two evaluations. By default it is a twentieth of the time waited so far, between 1 and 100 ms.
	// Set it if the condition also does work, such as sending a message.
	Every time.Duration
	// Explain, if set, returns what a failure should show, such as a log.
	Explain func() string
}

// Until waits for a condition, and fails the test at the limit.
func (p Poll) Until(tb testing.TB, what string, holds func() bool) {
	tb.Helper()
	p.Check(tb, what, func() (bool, error) { return holds(), nil })
}

// Check is like [Poll.Until], but fails the test at once if the condition returns an error.
func (p Poll) Check(tb testing.TB, what string, holds func() (bool, error)) {
	tb.Helper()
	if err := p.Wait(context.WithoutCancel(tb.Context()), what, holds); err != nil {
		tb.Fatal(err)
	}
}

// Retry calls try until it succeeds. At the limit it fails the test with the last error.
func (p Poll) Retry(tb testing.TB, what string, try func() error) {
	tb.Helper()
	var last error
	if err := p.Wait(context.WithoutCancel(tb.Context()), what, func() (bool, error) {
		last = try()
		return last == nil, nil
	}); err != nil {
		tb.Fatalf("%v\nthe last attempt: %v", err, last)
	}
}

// Wait is [Poll.Check] for code that has no test to fail. It also ends with ctx.
func (p Poll) Wait(ctx context.Context, what string, holds func() (bool, error)) error {
	err := p.wait(ctx, holds)
	switch {
	case err == nil:
		return nil
	case p.Explain != nil:
		return fmt.Errorf("await %s: %w\n%s", what, err, p.Explain())
	default:
		return fmt.Errorf("await %s: %w", what, err)
	}
}

func (p Poll) wait(ctx context.Context, holds func() (bool, error)) error {
	began, limit := time.Now(), cmp.Or(p.Limit, Patience)
	for {
		waited := time.Since(began) // read first, so that a process that was paused gets one more evaluation
		if ok, err := holds(); ok || err != nil {
			return err
		}
		if waited >= limit {
			return fmt.Errorf("not within %v: %w", limit, context.DeadlineExceeded)
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(cmp.Or(p.Every, min(max(waited/20, time.Millisecond), 100*time.Millisecond))):
		}
	}
}
