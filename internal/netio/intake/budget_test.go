// SPDX-License-Identifier: Apache-2.0

// This file tests the budget on a fake clock.

package intake_test

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/netio/intake"
)

// send is a message that takes its memory in steps of 10 bytes. Its peer then needs some time for the rest.
func send(ctx context.Context, b *intake.Budget, steps int, rest time.Duration) error {
	ctx, abort := context.WithCancel(ctx)
	defer abort()
	c := b.Claim(abort)
	defer c.Release()
	for range steps {
		if err := c.Take(ctx, 10); err != nil {
			return err
		}
		<-time.After(time.Millisecond)
	}
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(rest):
		return nil
	}
}

func TestACrowdOfStalledPeersDelaysAnotherOnlyOnce(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := intake.New(100)
		ctx, stop := context.WithCancel(t.Context())
		var crowd sync.WaitGroup
		for range 1000 {
			crowd.Go(func() { _ = send(ctx, b, 3, time.Hour) })
		}
		<-time.After(time.Second)
		if used := b.Used(); used > 130 {
			t.Errorf("%d bytes are used, which is more than the budget and one message", used)
		}
		began := time.Now()
		if err := send(ctx, b, 3, 0); err != nil || time.Since(began) > intake.Stall {
			t.Errorf("the message has ended after %s with %v", time.Since(began), err)
		}
		stop()
		crowd.Wait()
		if used := b.Used(); used != 0 {
			t.Errorf("%d bytes were not given back", used)
		}
	})
}

func TestPromptPeersAllGetTheirTurnHoweverLongTheyWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := intake.New(100)
		var all sync.WaitGroup
		for range 200 {
			all.Go(func() {
				if err := send(t.Context(), b, 5, intake.Stall/2); err != nil {
					t.Error(err)
				}
			})
		}
		all.Wait()
	})
}

func TestOnlyAsManyStalledPeersAreAbortedAsNeeded(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := intake.New(100)
		var aborted atomic.Int32
		var crowd sync.WaitGroup
		for range 11 {
			crowd.Go(func() {
				if send(t.Context(), b, 1, time.Hour) != nil {
					aborted.Add(1)
				}
			})
			<-time.After(time.Minute)
		}
		if n := aborted.Load(); n != 0 {
			t.Errorf("%d were aborted while nobody waited", n)
		}
		if err := send(t.Context(), b, 1, 0); err != nil {
			t.Error(err)
		}
		crowd.Wait()
		if n := aborted.Load(); n != 1 {
			t.Errorf("%d were aborted, want 1", n)
		}
	})
}

func TestACompleteMessageKeepsItsMemory(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		b := intake.New(100)
		complete := b.Claim(func() { t.Error("a complete message was aborted") })
		if err := complete.Take(t.Context(), 110); err != nil {
			t.Fatal(err)
		}
		complete.Arrived()
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		if err := send(ctx, b, 1, 0); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("without room, got %v", err)
		}
		time.AfterFunc(time.Minute, func() { complete.Release() })
		if err := send(t.Context(), b, 1, 0); err != nil {
			t.Errorf("after the release, got %v", err)
		}
	})
}
