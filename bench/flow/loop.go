// SPDX-License-Identifier: Apache-2.0

package flow

// This file computes the results of examples/ysb without an engine, and so without checkpoints or an exchange.

import (
	"sync"

	"github.com/gust-stream/gust/examples/ysb/ads"
)

// Loop counts each source's events in a goroutine of its own, merges their counts at the end of each window, and returns the sum of all.
func Loop(w *ads.Workload, events int64) (counted int64) {
	perWindow := w.PerMilli * windowMillis
	var mu sync.Mutex
	windows := map[int64]map[int64]int64{}
	var group sync.WaitGroup
	for source := range w.Sources {
		group.Go(func() {
			end := (events + int64(w.Sources-1-source)) / int64(w.Sources)
			for first := int64(0); first < end; first += perWindow {
				counts := countWindow(w, source, first, min(first+perWindow, end))
				mu.Lock()
				for key, count := range windows[first] {
					counts[key] += count
				}
				windows[first] = counts
				mu.Unlock()
			}
		})
	}
	group.Wait()
	for _, counts := range windows {
		for _, count := range counts {
			counted += count
		}
	}
	return counted
}

// countWindow counts the events of a source from one index up to another.
func countWindow(w *ads.Workload, source int, from, to int64) map[int64]int64 {
	const batch = 256
	counts, byUser, campaigns := map[int64]int64{}, w.ByUser(), w.Campaigns
	events, times := make([]ads.Event, batch), make([]int64, batch)
	for ; from < to; from += batch {
		events = events[:min(batch, to-from)]
		w.Fill(source, from, events, times)
		for i := range events {
			if e := &events[i]; byUser {
				counts[e.User]++
			} else if e.Type == ads.View {
				counts[campaigns[e.Ad]]++
			}
		}
	}
	return counts
}
