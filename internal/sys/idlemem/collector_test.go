// SPDX-License-Identifier: Apache-2.0

package idlemem

import (
	"context"
	"runtime"
	"runtime/debug"
	"runtime/metrics"
	"testing"
	"time"
)

// collectUntil runs collections until the collector has the wanted target.
func collectUntil(t *testing.T, want uint64) {
	t.Helper()
	sample := []metrics.Sample{{Name: "/gc/gogc:percent"}}
	for deadline := time.Now().Add(time.Minute); ; {
		runtime.GC()
		if metrics.Read(sample); sample[0].Value.Uint64() == want {
			return
		}
		if time.Now().After(deadline) {
			t.Fatalf("the target is %d, want %d", sample[0].Value.Uint64(), want)
		}
	}
}

func TestPaceFollowsTheHeap(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	t.Setenv("GOGC", "")
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	Pace(ctx)
	held := make([]byte, largeHeap)
	collectUntil(t, tightPercent)
	runtime.KeepAlive(held)
	collectUntil(t, defaultPercent)

	held = make([]byte, largeHeap)
	collectUntil(t, tightPercent)
	stop()
	collectUntil(t, defaultPercent)
	runtime.KeepAlive(held)
}

func TestPaceLeavesGOGCAlone(t *testing.T) {
	defer debug.SetGCPercent(debug.SetGCPercent(defaultPercent))
	t.Setenv("GOGC", "100")
	Pace(t.Context())
	held := make([]byte, largeHeap)
	for range 10 {
		runtime.GC()
	}
	runtime.KeepAlive(held)
	if got := debug.SetGCPercent(defaultPercent); got != defaultPercent {
		t.Errorf("the target is %d", got)
	}
}
