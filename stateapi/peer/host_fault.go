// SPDX-License-Identifier: Apache-2.0

// This file notices a journal of replicas that cannot be written, although other files on its disk can.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// retestPause is the time between two test writes to a journal that has failed. The tests are needed because no primary writes to the
// journal once the host has been replaced.
const retestPause = time.Second

// writeFault is a series of failed writes to the journal without a successful write between them.
type writeFault struct {
	first, last time.Time
	err         error
}

// noteWrite records the outcome of a write to the journal. A full disk is reported through Crowded instead. The caller holds mu.
func (k *ReplicaHost) noteWrite(err error) {
	if err == nil || noRoom(err) {
		k.fault.Store(nil)
		return
	}
	next := &writeFault{first: time.Now(), last: time.Now(), err: err}
	if before := k.fault.Load(); before != nil {
		next.first = before.first
	}
	k.fault.Store(next)
}

// WriteFault returns for how long all writes to the journal have failed, and the last error, or zero and nil if the journal works. A full
// disk does not count. It takes no lock, so it answers even if the disk hangs.
func (k *ReplicaHost) WriteFault() (time.Duration, error) {
	fault := k.fault.Load()
	if fault == nil {
		return 0, nil
	}
	return fault.last.Sub(fault.first), fault.err
}

// retestJournal finds out when a journal that has failed can be written again, until ctx ends.
func (k *ReplicaHost) retestJournal(ctx context.Context) {
	for clock.Wait(ctx, retestPause) == nil {
		if k.fault.Load() == nil {
			continue
		}
		k.mu.Lock()
		k.noteWrite(k.journal.TryWrite())
		k.mu.Unlock()
	}
}
