// SPDX-License-Identifier: Apache-2.0

package clock_test

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

func TestWait(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		if err := clock.Wait(t.Context(), time.Second); err != nil || time.Since(began) != time.Second {
			t.Errorf("waited %v, %v", time.Since(began), err)
		}
		why := errors.New("enough")
		ctx, cancel := context.WithCancelCause(t.Context())
		time.AfterFunc(time.Minute, func() { cancel(why) })
		began = time.Now()
		if err := clock.Wait(ctx, time.Hour); !errors.Is(err, why) || time.Since(began) != time.Minute {
			t.Errorf("waited %v, %v", time.Since(began), err)
		}
		if err := clock.Wait(ctx, time.Hour); !errors.Is(err, why) || time.Since(began) != time.Minute {
			t.Errorf("a wait whose context has ended took %v, %v", time.Since(began), err)
		}
	})
}

func TestForgivePause(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		gap, counted time.Duration
		paused       bool
	}{
		{time.Millisecond, time.Millisecond, false},
		{time.Second, time.Second, false},
		{time.Second + 1, time.Second, true},
		{time.Hour, time.Second, true},
	} {
		if counted, paused := clock.ForgivePause(c.gap, time.Second); counted != c.counted || paused != c.paused {
			t.Errorf("a gap of %v: counted %v and paused %v, want %v and %v", c.gap, counted, paused, c.counted, c.paused)
		}
	}
}
