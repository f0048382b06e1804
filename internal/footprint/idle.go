// SPDX-License-Identifier: Apache-2.0

// This file tells when a process has had nothing to do.

package footprint

import "runtime/metrics"

// idleBytes is the most that an idle process allocates between two looks: some times what heartbeats take in half a minute.
const idleBytes = 4 << 20

// Watch tells an idle process from a busy one, for which [Shrink] would only be work. The zero value has looked at the process's start.
type Watch struct{ allocated uint64 }

// Idle says whether the process has allocated next to nothing since the last call.
func (w *Watch) Idle() bool {
	sample := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}}
	metrics.Read(sample)
	before := w.allocated
	w.allocated = sample[0].Value.Uint64()
	return w.allocated-before <= idleBytes
}
