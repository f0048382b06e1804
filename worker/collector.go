// SPDX-License-Identifier: Apache-2.0

package worker

// This file lets a busy worker collect garbage less often. A worker's heap is a few megabytes, so at a million tuples a second Go would
// collect it dozens of times a second. One that makes little garbage collects sooner than Go would, which costs it next to nothing: half of
// what counts as its heap are buffers that it never touches.

import (
	"context"
	"runtime/debug"
	"runtime/metrics"
	"time"
)

const (
	// defaultPercent is Go's: the heap may double between two collections.
	defaultPercent = 100
	busyPercent    = 400
	// quietPercent holds while a second allocates less than quietBytes.
	quietPercent = 20
	quietBytes   = 2 << 20
	// Collections a second from which a worker is busy, and below which it is not any more, by the heap that it has then.
	busyCycles = 20
	calmCycles = 2
)

// paceCollector looks each second. Who set GOGC for the worker knows better.
func paceCollector(ctx context.Context) {
	sample := []metrics.Sample{{Name: "/gc/cycles/total:gc-cycles"}, {Name: "/gc/heap/allocs:bytes"}}
	if percent := debug.SetGCPercent(defaultPercent); percent != defaultPercent {
		debug.SetGCPercent(percent)
		return
	}
	defer debug.SetGCPercent(defaultPercent)
	tick := time.NewTicker(time.Second)
	defer tick.Stop()
	percent, cycles, bytes := defaultPercent, uint64(0), uint64(0)
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		metrics.Read(sample)
		next := percentFor(percent, sample[0].Value.Uint64()-cycles, sample[1].Value.Uint64()-bytes)
		if cycles, bytes = sample[0].Value.Uint64(), sample[1].Value.Uint64(); next != percent {
			percent = next
			debug.SetGCPercent(percent)
		}
	}
}

// percentFor is how much the heap may grow between two collections, by what it may now and the collections and bytes of the last second.
func percentFor(now int, cycles, bytes uint64) int {
	switch {
	case bytes < quietBytes:
		return quietPercent
	case now == quietPercent:
		return defaultPercent
	case cycles >= busyCycles:
		return busyPercent
	case cycles <= calmCycles:
		return defaultPercent
	}
	return now
}
