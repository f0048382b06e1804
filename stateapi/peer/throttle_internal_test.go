// SPDX-License-Identifier: Apache-2.0

// This file tests when a change waits for a learner.

package peer

import (
	"testing"
	"time"
)

func TestAClientGetsOneChangeForTwoThatALearnerTakes(t *testing.T) {
	t.Parallel()
	now := time.Unix(100, 0)
	p := catchUpProgress{pass: 2, heard: now}
	for i, step := range []struct {
		after  time.Duration
		queued int
		waits  bool
	}{
		{time.Second, 0, true},
		{time.Second, 0, false}, // slow answers count like fast ones
		{time.Second, 1, true},
		{time.Second, 1, false},
		{learnerPatience, 5000, false}, // the client ran freely while the learner was silent
		{time.Second, 5003, true},
		{time.Second, 5003, true},
		{time.Second, 5003, false},
	} {
		now = now.Add(step.after)
		p = p.taken(step.queued, now)
		if until := p.holdsUntil(step.queued); step.waits && !until.Equal(now.Add(learnerPatience)) || !step.waits && !until.IsZero() {
			t.Errorf("step %d: a change waits until %v at %v", i, until, now)
		}
	}
}
