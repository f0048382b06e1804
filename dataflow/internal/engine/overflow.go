// SPDX-License-Identifier: Apache-2.0

package engine

// This file applies back-pressure within a turn, for an operator that makes far more of its input than a channel holds.
//
// Such a task passes on its batches early, and waits for credit as it would between two turns. That cannot deadlock. Credit comes from
// later stages, which need nothing of this task but a barrier, and its batches wait at an inlet only behind a barrier that it has already
// passed. Its tags stay until the turn ends, because their edges may not have been flushed yet.

import "errors"

// overflowFactor is the number of full channels that a turn may send before it waits.
const overflowFactor = 2

var errAbandoned = errors.New("the attempt has been abandoned")

// overflow dispatches the batches of a turn that is running, and waits until the task has room. The caller does not hold the lock.
func (e *Engine) overflow(t *task) error {
	e.mu.Lock()
	defer e.mu.Unlock()
	u := &t.turn
	defer u.resetOutput()
	if t.abandoned {
		return errAbandoned
	}
	e.now = e.driver.now()
	began := e.now
	if a := t.attempt; t.passed < a.started || t.committed > t.notified {
		e.progressed(a)
	}
	e.dispatchBatches(t)
	e.settle()
	if free := func() bool { return t.abandoned || e.hasRoom(t) }; !free() {
		t.blockedAt = e.now
		e.driver.stall(t, free)
		e.now = e.driver.now()
		e.unblock(t)
		u.stalled += e.now.Sub(began)
	}
	if t.abandoned {
		return errAbandoned
	}
	return nil
}
