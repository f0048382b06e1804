// SPDX-License-Identifier: Apache-2.0

// This file slows a client down while a learner catches up with it.
//
// A learner is in sync once no change has touched its shard for one round trip. It takes each queued change in a round trip of its own, so
// it would never get there while a client commits without a pause. A client may therefore add only one change for every two that the
// learner has taken in the current pass. Each pass is then at most half as long as the one before, and the last one is empty.

package peer

import (
	"context"
	"time"
)

// learnerPatience is how long a change waits for a learner that makes no progress. Later changes do not wait for it until it does.
const learnerPatience = 500 * time.Millisecond

// catchUpProgress is how far task.catchUp has come. It is zero before and afterwards.
type catchUpProgress struct {
	pass    int  // counted from 1
	sent    int  // the changes that the learner has taken in this pass
	stalled bool // a change has waited for the learner in vain
}

// allows reports whether another change may be made when so many are queued for the next pass.
func (p catchUpProgress) allows(queued int) bool {
	// Most learners need only one pass, and so delay no change.
	return p.pass == 0 || p.stalled || p.pass == 1 && queued == 0 || queued < p.sent/2
}

// noteProgress changes the progress of a learner with mu held, and wakes the change that waits for it.
func (t *task) noteProgress(change func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	change()
	t.notify()
}

// awaitLearners returns when the learners that are catching up allow another change. The caller holds mu, which is released during the
// wait.
func (t *task) awaitLearners(ctx context.Context) {
	allowed := func() bool {
		for _, in := range t.installs {
			if !in.progress.allows(len(in.queue)) {
				return false
			}
		}
		return true
	}
	if allowed() {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, learnerPatience)
	defer cancel()
	t.mu.Unlock()
	t.await(ctx, allowed)
	t.mu.Lock()
	for _, in := range t.installs {
		if ctx.Err() != nil && !in.progress.allows(len(in.queue)) {
			in.progress.stalled = true
		}
	}
}
