// SPDX-License-Identifier: Apache-2.0

// This file holds the histogram and its snapshot.

package histogram

import (
	"sync/atomic"
	"time"
)

// Buckets is the number of buckets that have an upper bound. One more bucket takes all longer durations.
const Buckets = 17

// Bounds returns the inclusive upper bound of each bucket.
func Bounds() [Buckets]time.Duration {
	const us, ms, s = time.Microsecond, time.Millisecond, time.Second
	return [...]time.Duration{
		100 * us, 250 * us, 500 * us, ms, 2500 * us, 5 * ms, 10 * ms, 25 * ms, 50 * ms, 100 * ms, 250 * ms, 500 * ms,
		s, 2500 * ms, 5 * s, 10 * s, 30 * s,
	}
}

// Histogram counts durations. The zero value is ready, and it is safe for concurrent use.
type Histogram struct {
	counts [Buckets + 1]atomic.Uint64
	sum    atomic.Int64
}

// Observe counts one duration.
func (h *Histogram) Observe(d time.Duration) {
	bounds, i := Bounds(), 0
	for i < Buckets && d > bounds[i] {
		i++
	}
	h.sum.Add(int64(d))
	h.counts[i].Add(1)
}

// Since counts the time that has passed since began. It is meant for "defer h.Since(time.Now())".
func (h *Histogram) Since(began time.Time) { h.Observe(time.Since(began)) }

// Snapshot returns the counts so far. Its Sum may already include durations that are being recorded at that moment.
func (h *Histogram) Snapshot() Snapshot {
	var s Snapshot
	for i := range h.counts {
		s.Counts[i] = h.counts[i].Load()
	}
	s.Sum = time.Duration(h.sum.Load())
	return s
}

// Snapshot is the content of a histogram at one moment.
type Snapshot struct {
	// Counts has the number of durations in each bucket. They are not cumulative.
	Counts [Buckets + 1]uint64
	Sum    time.Duration
}

// Count returns the number of all durations.
func (s Snapshot) Count() (n uint64) {
	for _, count := range s.Counts {
		n += count
	}
	return n
}

// Plus returns the durations of both snapshots together.
func (s Snapshot) Plus(other Snapshot) Snapshot {
	for i := range s.Counts {
		s.Counts[i] += other.Counts[i]
	}
	s.Sum += other.Sum
	return s
}

// Minus returns the durations that were counted after an earlier snapshot of the same histogram.
func (s Snapshot) Minus(earlier Snapshot) Snapshot {
	for i := range s.Counts {
		s.Counts[i] -= earlier.Counts[i]
	}
	s.Sum -= earlier.Sum
	return s
}

// Quantile estimates the duration below which the fraction q of all lie. Like Prometheus, it interpolates within the bucket, and
// returns the highest bound for the last one. It returns 0 if the snapshot is empty.
func (s Snapshot) Quantile(q float64) time.Duration {
	rank, lower := q*float64(s.Count()), time.Duration(0)
	for i, upper := range Bounds() {
		n := float64(s.Counts[i])
		if n > 0 && rank <= n {
			return lower + time.Duration(float64(upper-lower)*rank/n)
		}
		rank, lower = rank-n, upper
	}
	if s.Counts[Buckets] == 0 {
		return 0
	}
	return lower
}
