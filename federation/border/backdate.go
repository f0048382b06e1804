// SPDX-License-Identifier: Apache-2.0

// This file interleaves the backlogs that the spouts of a new version read first. It performs no I/O.
//
// Such a backlog enters its gateway within a moment, so its stamps say nothing about its order. Storm's window also skips a tuple that is not yet
// late, if it stands behind one that is newer by more than the lag. The first tuples of each source are therefore dated back as if they had
// arrived at that source's usual rate. Tuples that did arrive at that rate keep their stamps.

package border

import (
	"cmp"
	"slices"
	"time"
)

// rateSpan is the least time over which a rate is measured.
const rateSpan = 2 * time.Second

// backdated returns the estimated times of some tuples in milliseconds, given their stamps. Those before began are from an earlier version.
func backdated(stamps []stamp, began stamp) []float64 {
	times := make([]float64, len(stamps))
	for i, at := range stamps {
		times[i] = float64(at)
	}
	old, _ := slices.BinarySearch(stamps, began)
	interval := meanInterval(stamps[:old])
	if interval == 0 && old < len(stamps) {
		recent, _ := slices.BinarySearch(stamps, stamps[len(stamps)-1].add(-rateSpan))
		interval = meanInterval(stamps[max(recent-1, old):])
	}
	var floor float64
	if old > 0 {
		floor = times[0]
	}
	for i := len(times) - 2; i >= 0; i-- {
		times[i] = max(min(times[i], times[i+1]-interval), floor)
	}
	return times
}

// meanInterval returns the mean milliseconds between some tuples, or 0 if they span too little time.
func meanInterval(stamps []stamp) float64 {
	if len(stamps) < 2 || stamps[len(stamps)-1].sub(stamps[0]) < rateSpan {
		return 0
	}
	return float64(stamps[len(stamps)-1]-stamps[0]) / float64(len(stamps)-1)
}

// stagedTimes returns the estimated time of each staged tuple.
func (m *merge) stagedTimes(began stamp) map[ref]float64 {
	times := map[ref]float64{}
	for _, s := range m.sources {
		var refs []ref
		var stamps []stamp
		for _, b := range s.staged {
			for i := 0; b.stamp != 0 && i < len(b.tuples); i++ {
				refs = append(refs, ref{b, i})
				stamps = append(stamps, b.stamp)
			}
		}
		for i, at := range backdated(stamps, began) {
			times[refs[i]] = at
		}
	}
	return times
}

// interleave sorts a merge's lanes by the times of their tuples.
func (m *merge) interleave(t *trees, times map[ref]float64) {
	for _, task := range t.busy {
		queue := t.lanes[task].queue[t.lanes[task].head:]
		if len(queue) > 0 && queue[0].batch.from.source != nil && queue[0].batch.from.source.merge == m {
			slices.SortStableFunc(queue, func(a, b ref) int { return cmp.Compare(times[a], times[b]) })
		}
	}
}
