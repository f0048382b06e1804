// SPDX-License-Identifier: Apache-2.0

// This file detects when a process is idle.

package idlemem

import "runtime/metrics"

// idleBytes is the most that an idle process allocates between two polls. It is a few times what heartbeats allocate in
// half a minute.
const idleBytes = 4 << 20

// Watch distinguishes an idle process from a busy one, for which [Shrink] would be wasted work. The zero value measures from the
// process's start.
type Watch struct{ allocated uint64 }

// Idle reports whether the process has allocated next to nothing since the last call.
func (w *Watch) Idle() bool {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	before := w.allocated
	w.allocated = sample[0].Value.Uint64()
	return w.allocated-before <= idleBytes
}
