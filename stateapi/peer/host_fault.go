// SPDX-License-Identifier: Apache-2.0

// This file notices a journal of replicas that cannot be written, although other files on its disk can.

package peer

import "time"

// faultKept is how long a failed write counts without a further one. Primaries retry much sooner, until the host is replaced.
const faultKept = 3 * time.Second

// writeFault is a series of failed writes without a successful one between them.
type writeFault struct {
	first, last time.Time
	err         error
}

func (f *writeFault) lasts() bool { return f != nil && time.Since(f.last) < faultKept }

// noteWrite records the outcome of a write to the journal. A full disk is reported through Crowded instead. The caller holds mu.
func (k *ReplicaHost) noteWrite(err error) {
	if err == nil || noRoom(err) {
		k.fault.Store(nil)
		return
	}
	next := &writeFault{first: time.Now(), last: time.Now(), err: err}
	if before := k.fault.Load(); before.lasts() {
		next.first = before.first
	}
	k.fault.Store(next)
}

// WriteFault returns for how long all writes to the journal have failed, and the last error. It takes no lock.
func (k *ReplicaHost) WriteFault() (time.Duration, error) {
	fault := k.fault.Load()
	if !fault.lasts() {
		return 0, nil
	}
	return fault.last.Sub(fault.first), fault.err
}
