// SPDX-License-Identifier: Apache-2.0

// This file trades some CPU for memory once the heap is large.

package idlemem

import (
	"context"
	"os"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
)

const (
	// largeHeap is the size of the live heap, in bytes, from which it may grow by only tightPercent between two collections.
	largeHeap                    = 48 << 20
	defaultPercent, tightPercent = 100, 30
)

// Pace keeps a large heap from doubling between two collections, until ctx ends. It suits a daemon that holds much and allocates little. It
// returns at once, and sets the garbage collector's target again after each collection, because a heap can grow by hundreds of megabytes
// within seconds. It leaves a target that was set with GOGC alone.
func Pace(ctx context.Context) {
	if os.Getenv("GOGC") == "" {
		pace(ctx, false)
	}
}

// pace adjusts the target after the next collection, which frees an object that exists only for that purpose.
func pace(ctx context.Context, tight bool) {
	runtime.AddCleanup(new(*byte), func(tight bool) {
		sample := []metrics.Sample{{Name: "/gc/heap/live:bytes"}}
		metrics.Read(sample)
		large := ctx.Err() == nil && sample[0].Value.Uint64() >= largeHeap
		switch {
		case large && !tight:
			debug.SetGCPercent(tightPercent)
		case tight && !large:
			debug.SetGCPercent(defaultPercent)
		}
		if ctx.Err() == nil {
			pace(ctx, large)
		}
	}, tight)
}
