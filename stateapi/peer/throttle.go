// SPDX-License-Identifier: Apache-2.0

// This file slows a client down while a learner catches up with it.
//
// A learner is in sync once no change has touched its shard for one round trip. It would never get there while a client commits without a
// pause. A client may therefore add only one change for every two that the learner has taken in the current pass. Each pass is then at
// most half as long as the one before, and the last one is empty.

package peer

import (
	"context"
	"time"
)

// learnerPatience is how long after a learner's last answer changes still wait for it, beyond its usual round trip.
const learnerPatience = 2 * time.Second

// catchUpProgress is how far task.catchUp has come. It is zero before and afterwards.
type catchUpProgress struct {
	pass    int       // counted from 1
	sent    int       // the changes that the learner has taken in this pass
	excused int       // the changes that were queued in this pass while the learner was silent, and that the client need not make up for
	heard   time.Time // when the learner last answered
	// roundTrip is how long the sync at the end of the previous pass took.
	roundTrip time.Duration
}

// patience is how long the learner may be silent before changes stop waiting for it.
func (p catchUpProgress) patience() time.Duration {
	return min(learnerPatience+2*p.roundTrip, callTimeout)
}

// holdsUntil returns the time until which another change must wait unless the learner answers, given the number of changes that are queued
// for the next pass. It is zero if the change need not wait.
func (p catchUpProgress) holdsUntil(queued int) time.Time {
	// Most learners need only one pass, and so delay no change.
	if p.pass == 0 || p.pass == 1 && queued == 0 || queued-p.excused < p.sent/2 {
		return time.Time{}
	}
	return p.heard.Add(p.patience())
}

// taken returns the progress after the learner has taken another change.
func (p catchUpProgress) taken(queued int, now time.Time) catchUpProgress {
	if now.Sub(p.heard) >= p.patience() {
		p.excused = queued
	}
	p.sent, p.heard = p.sent+1, now
	return p
}

// noteProgress changes the progress of a learner with mu held, and wakes the change that waits for it.
func (t *task) noteProgress(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.wakeWaiters()
}

// awaitLearners returns when the learners that are catching up allow another change. The caller holds mu, which is released during the
// wait.
func (t *task) awaitLearners(ctx context.Context) {
	for ctx.Err() == nil {
		var wait time.Duration
		for _, in := range t.installs {
			wait = max(wait, time.Until(in.progress.holdsUntil(len(in.queue))))
		}
		if wait == 0 {
			return
		}
		changed := t.changed
		t.mu.Unlock()
		select {
		case <-changed:
		case <-time.After(wait):
		case <-ctx.Done():
		}
		t.mu.Lock()
	}
}
