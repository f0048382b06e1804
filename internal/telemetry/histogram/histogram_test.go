// SPDX-License-Identifier: Apache-2.0

// This file tests the buckets, and that recording allocates nothing.

package histogram

import (
	"sync"
	"testing"
	"time"
)

func TestBucketsAndQuantiles(t *testing.T) {
	t.Parallel()
	var h Histogram
	if got := h.Snapshot().Quantile(0.5); got != 0 {
		t.Errorf("the median of nothing is %v", got)
	}
	var recording sync.WaitGroup
	for _, d := range []time.Duration{0, 100 * time.Microsecond, 101 * time.Microsecond, time.Hour} {
		recording.Go(func() {
			for range 1000 {
				h.Observe(d)
			}
		})
	}
	recording.Wait()
	s := h.Snapshot()
	if want := (Snapshot{Counts: [Buckets + 1]uint64{0: 2000, 1: 1000, Buckets: 1000}, Sum: 1000*time.Hour + 201*time.Millisecond}); s != want {
		t.Errorf("got %v, want %v", s, want)
	}
	for q, want := range map[float64]time.Duration{0: 0, 0.25: 50 * time.Microsecond, 0.625: 175 * time.Microsecond, 1: 30 * time.Second} {
		if got := s.Quantile(q); got != want {
			t.Errorf("quantile %v is %v, want %v", q, got, want)
		}
	}
	if twice := s.Plus(s); twice.Count() != 8000 || twice.Minus(s) != s {
		t.Errorf("twice %v is %v", s, twice)
	}
}

func TestRecordingAllocatesNothing(t *testing.T) {
	var h Histogram
	if n := testing.AllocsPerRun(1000, func() { defer h.Since(time.Now()) }); n != 0 || h.Snapshot().Count() < 1000 {
		t.Errorf("%v allocations for each of %d durations", n, h.Snapshot().Count())
	}
}

func BenchmarkSince(b *testing.B) {
	var h Histogram
	for b.Loop() {
		h.Since(time.Now())
	}
}
