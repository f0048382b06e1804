// SPDX-License-Identifier: Apache-2.0

// This file notices a journal of replicas that cannot be written, although other files on its disk can.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// retestPause is the time between two tests of a journal that has failed. No primary writes to it once the host has been replaced.
const retestPause = time.Second

// writeFault is a series of failed writes without a successful one between them.
type writeFault struct {
	first, last time.Time
	err         error
}

// noteWrite records the outcome of a write to the journal. A full disk is reported through Crowded instead. The caller holds mu.
func (rh *ReplicaHost) noteWrite(err error) {
	if err == nil || noRoom(err) {
		rh.fault.Store(nil)
		return
	}
	next := &writeFault{first: time.Now(), last: time.Now(), err: err}
	if before := rh.fault.Load(); before != nil {
		next.first = before.first
	}
	rh.fault.Store(next)
}

// WriteFault returns for how long all writes to the journal have failed, and the last error. It takes no lock.
func (rh *ReplicaHost) WriteFault() (time.Duration, error) {
	fault := rh.fault.Load()
	if fault == nil {
		return 0, nil
	}
	return fault.last.Sub(fault.first), fault.err
}

// retestJournal finds out when a journal that has failed can be written again, until ctx ends.
func (rh *ReplicaHost) retestJournal(ctx context.Context) {
	for clock.Wait(ctx, retestPause) == nil {
		if rh.fault.Load() == nil {
			continue
		}
		rh.mu.Lock()
		rh.noteWrite(rh.journal.TryWrite())
		rh.mu.Unlock()
	}
}
