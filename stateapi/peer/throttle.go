// SPDX-License-Identifier: Apache-2.0

// This file slows a client down while a learner catches up with it.
//
// A learner is in sync once no change has touched its shard for one round trip. It would never get there while a client commits without a
// pause. A client may therefore add only one change for every two that the learner has taken in the current pass of task.catchUp. Each pass
// is then at most half as long as the previous pass, and the last pass is empty.
//
// However many learners there are, a change waits only for a limited time. That limit grows only for a learner whose passes do not get
// shorter, and stays below the time after which a client gives up.

package peer

import (
	"context"
	"time"
)

const (
	// learnerTimeout is how long commits are still slowed down for a learner that is catching up and has stopped answering, beyond its
	// usual round trip.
	learnerTimeout = 2 * time.Second
	// firstHold is the longest time for which one change waits at first, so that a learner can catch up. That time doubles, up to maxHold,
	// whenever a pass over the learner's queued changes fails to shrink the queue.
	firstHold = 200 * time.Millisecond
	maxHold   = 5 * time.Second
)

// catchUpProgress tracks how a learner works off the changes queued behind its snapshot, to decide how long new changes wait for it. It is
// zero before and after the catch-up.
type catchUpProgress struct {
	pass       int       // the number of the current pass over the queued changes, counted from 1
	sent       int       // the changes that the learner has taken in this pass; the client may add one for every two
	exempt     int       // the queued changes that the throttle ignores, because they were made while the learner did not answer
	lastAnswer time.Time // when the learner last answered; changes do not wait long for a silent learner
	// roundTrip is how long the learner's last sync took. A distant learner gets that much more time to answer.
	roundTrip time.Duration
	length    int           // the number of changes in this pass, to tell whether the next pass is shorter
	hold      time.Duration // the longest time for which one change waits for the learner
}

// nextPass returns a learner's progress at the beginning of the next pass, which has to send length queued changes. It doubles the time for
// which a new change may wait if the throttle has failed to shrink the queue by a quarter. That time then also exceeds the two round
// trips of a pass, because a distant learner cannot get in sync with less.
func (p catchUpProgress) nextPass(length int, now time.Time) catchUpProgress {
	hold := max(p.hold, firstHold)
	wasThrottled := p.pass > 1
	if wasThrottled && length > p.length*3/4 {
		hold = min(max(2*hold, 3*p.roundTrip), maxHold)
	}
	return catchUpProgress{pass: p.pass + 1, lastAnswer: now, roundTrip: p.roundTrip, length: length, hold: hold}
}

// timeout returns how long the learner may fail to answer before changes stop waiting for it.
func (p catchUpProgress) timeout() time.Duration {
	return min(learnerTimeout+2*p.roundTrip, callTimeout)
}

// holdsUntil returns the time until which another change must wait unless the learner answers, given the number of changes that are queued
// for the next pass. It is zero if the change need not wait.
func (p catchUpProgress) holdsUntil(queued int) time.Time {
	// Changes do not wait in a learner's first pass while nothing is queued for another pass. Most learners need only that pass, and so
	// delay no change.
	mayEndInFirstPass := p.pass == 1 && queued == 0
	if p.pass == 0 || mayEndInFirstPass || queued-p.exempt < p.sent/2 {
		return time.Time{}
	}
	return p.lastAnswer.Add(p.timeout())
}

// taken returns the progress after the learner has taken another queued change. If the learner had timed out, the changes that were queued
// meanwhile become exempt, so that they do not delay the client's next changes.
func (p catchUpProgress) taken(queued int, now time.Time) catchUpProgress {
	if now.Sub(p.lastAnswer) >= p.timeout() {
		p.exempt = queued
	}
	p.sent++
	p.lastAnswer = now
	return p
}

// noteProgress runs change, which updates a learner's catchUpProgress, with mu held. It then wakes the commit that may be waiting for the
// learner.
func (t *task) noteProgress(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.wakeWaiters()
}

// awaitLearners returns when the learners that are catching up allow another change. The caller holds mu, which is released during the
// wait.
func (t *task) awaitLearners(ctx context.Context) {
	began := time.Now()
	for ctx.Err() == nil {
		var wait time.Duration
		for _, in := range t.installs {
			wanted := time.Until(in.progress.holdsUntil(len(in.queue)))
			allowed := in.progress.hold - time.Since(began)
			wait = max(wait, min(wanted, allowed))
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
