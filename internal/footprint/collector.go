// SPDX-License-Identifier: Apache-2.0

// This file trades some CPU for memory once the heap is large.

package footprint

import (
	"os"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// largeHeap is the size of the live heap, in bytes, from which it may grow by only tightPercent between two collections.
	largeHeap                    = 48 << 20
	defaultPercent, tightPercent = 100, 40
)

// Pacer keeps a large heap from doubling between two collections. It suits a daemon that holds much and allocates little. The zero value is ready.
type Pacer struct{ tight bool }

// Adjust sets the garbage collector's target from the size of the live heap. It leaves a target that was set with GOGC alone.
func (p *Pacer) Adjust() {
	sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
	metrics.Read(sample)
	large := sample[0].Value.Uint64() >= largeHeap
	if large == p.tight || os.Getenv("GOGC") != "" {
		return
	}
	p.tight = large
	if large {
		debug.SetGCPercent(tightPercent)
	} else {
		debug.SetGCPercent(defaultPercent)
	}
}
