// SPDX-License-Identifier: Apache-2.0

// This file tests when a change waits for a learner.

package peer

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

func TestAClientMayMakeOneChangeForEveryTwoThatALearnerReceives(t *testing.T) {
	t.Parallel()
	now := time.Unix(100, 0)
	p := catchUpProgress{pass: 2, lastAnswer: now}
	for i, step := range []struct {
		after  time.Duration
		queued int
		waits  bool
	}{
		{time.Second, 0, true},
		{time.Second, 0, false}, // slow answers count like fast ones
		{time.Second, 1, true},
		{time.Second, 1, false},
		{learnerTimeout, 5000, false}, // the client ran freely while the learner was silent
		{time.Second, 5003, true},
		{time.Second, 5003, true},
		{time.Second, 5003, false},
	} {
		now = now.Add(step.after)
		p = p.taken(step.queued, now)
		var want time.Time
		if step.waits {
			want = now.Add(learnerTimeout)
		}
		if until := p.holdsUntil(step.queued); !until.Equal(want) {
			t.Errorf("step %d: a change waits until %v, want %v", i, until, want)
		}
	}
}

func TestAChangeWaitsOnlyBrieflyForLearnersThatKeepAnswering(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		in := &install{queue: make([]queued, 100), progress: catchUpProgress{}.nextPass(1000, time.Now())}
		task := &task{changed: make(chan struct{}), installs: map[replicaID]*install{{}: in}}
		ctx, stop := context.WithTimeout(t.Context(), time.Minute)
		defer stop()
		go func() {
			for clock.Wait(ctx, time.Second) == nil {
				task.noteProgress(func() { in.progress = in.progress.taken(len(in.queue), time.Now()) })
			}
		}()
		began := time.Now()
		task.mu.Lock()
		defer task.mu.Unlock()
		task.awaitLearners(ctx)
		if waited := time.Since(began); waited != firstHold {
			t.Errorf("the change has waited for %v, want %v", waited, firstHold)
		}
	})
}

func TestChangesWaitLongerOnlyIfALearnersBacklogDoesNotShrink(t *testing.T) {
	t.Parallel()
	var p catchUpProgress
	for i, step := range []struct {
		length int
		hold   time.Duration
	}{
		{0, firstHold},
		{100, firstHold},
		{50, firstHold},
		{1, firstHold},
		{1, 2 * firstHold},
		{1, 4 * firstHold},
		{1, 8 * firstHold},
		{1, 16 * firstHold},
		{1, maxHold},
		{1, maxHold},
	} {
		p = p.nextPass(step.length, time.Time{})
		if p.hold != step.hold {
			t.Errorf("in pass %d a change waits for at most %v, want %v", i+1, p.hold, step.hold)
		}
	}
}

func TestAChangeWaitsForAWholePassOfADistantLearnerThatGainsNothing(t *testing.T) {
	t.Parallel()
	p := catchUpProgress{pass: 2, length: 20, hold: firstHold, roundTrip: time.Second}
	if got := p.nextPass(10, time.Time{}).hold; got != firstHold {
		t.Errorf("after a pass that halved the queue, a change waits for at most %v, want %v", got, firstHold)
	}
	const want = 3 * time.Second
	if got := p.nextPass(20, time.Time{}).hold; got != want {
		t.Errorf("after a pass without a gain, a change waits for at most %v, want %v", got, want)
	}
}
