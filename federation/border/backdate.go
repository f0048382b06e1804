// SPDX-License-Identifier: Apache-2.0

// This file interleaves the backlogs that the spouts of a new version read first, so that an event-time window gets their tuples roughly in
// the order of their events. It performs no I/O.
//
// A spout's backlog enters its gateway within a moment, so its stamps say nothing about its order. Storm's window also skips a tuple that
// is not yet late, if it stands behind a tuple that is newer by more than the lag. The first tuples of each stream and site are therefore
// dated back, as if they had arrived evenly since the earlier version's last tuple. If the earlier version has left no tuple, the stream's
// present rate gives the time between two tuples.

package border

import (
	"cmp"
	"slices"
	"time"
)

// rateSpan is the least time that a stream's stamps must span before its rate of tuples is estimated from them.
const rateSpan = 2 * time.Second

// backdated estimates when each tuple of one stream would have arrived without a backlog, in milliseconds since 1970. stamps has the
// tuples' actual stamps in ascending order. A stamp before began belongs to an earlier version of the topology, and is returned unchanged.
func backdated(stamps []stamp, began stamp) []float64 {
	times := make([]float64, len(stamps))
	for i, at := range stamps {
		times[i] = float64(at)
	}
	old, _ := slices.BinarySearch(stamps, began)
	interval := backlogInterval(stamps, old)
	var floor float64
	if old > 0 {
		floor = times[old-1]
	}
	for i := len(times) - 2; i >= old; i-- {
		times[i] = max(min(times[i], times[i+1]-interval), floor)
	}
	return times
}

// backlogInterval estimates the milliseconds between the records of a spout's backlog, by which its tuples are dated back. The stamps
// before the index old are from an earlier version of the topology.
func backlogInterval(stamps []stamp, old int) float64 {
	if old == len(stamps) {
		return 0
	}
	last := stamps[len(stamps)-1]
	if old == 0 {
		recent, _ := slices.BinarySearch(stamps, last.add(-rateSpan))
		return meanInterval(stamps[max(recent-1, 0):])
	}
	even := float64(last-stamps[old-1]) / float64(len(stamps)-old)
	// A backlog with less than half the stream's usual rate shows that the data source paused during the update too. The usual interval
	// between tuples is then the better estimate.
	if usual := meanInterval(stamps[:old]); usual > 0 && even > 2*usual {
		return usual
	}
	return even
}

// meanInterval returns the mean milliseconds between consecutive stamps, or 0 if the stamps span less than rateSpan.
func meanInterval(stamps []stamp) float64 {
	if len(stamps) < 2 || stamps[len(stamps)-1].sub(stamps[0]) < rateSpan {
		return 0
	}
	return float64(stamps[len(stamps)-1]-stamps[0]) / float64(len(stamps)-1)
}

// stagedTimes estimates when each staged tuple that has a stamp would have arrived without a backlog, so that the spouts' backlogs can be
// interleaved. began is when the new version started.
func (m *merge) stagedTimes(all *tasks, began stamp) map[ref]float64 {
	times := map[ref]float64{}
	for _, s := range m.sources {
		for _, refs := range s.stagedByStream(all) {
			stamps := make([]stamp, len(refs))
			for i, r := range refs {
				stamps[i] = r.batch.stamp
			}
			for i, at := range backdated(stamps, began) {
				times[refs[i]] = at
			}
		}
	}
	return times
}

// stagedByStream returns the source's staged tuples that have a stamp, by Storm stream. Each stream's backlog is dated back separately,
// because the spouts start at different times.
func (s *source) stagedByStream(all *tasks) map[streamID][]ref {
	streams := map[streamID][]ref{}
	for _, b := range s.staged {
		if b.stamp == 0 || !b.hasBody() {
			continue
		}
		for i, h := range b.tuples {
			var c wireTuple
			_, _ = c.fromBatch(b.body[h.at:]) // The batch was checked on arrival, so decoding cannot fail.
			id := all.streamIDOf(&c)
			streams[id] = append(streams[id], ref{b, i})
		}
	}
	return streams
}

// interleave sorts each of the merge's lanes by times, the estimated arrival of each tuple without a backlog. A window then gets the
// backlogs of a new version's spouts mixed, and not one after another.
func (m *merge) interleave(t *trees, times map[ref]float64) {
	for _, task := range t.busy {
		queue := t.lanes[task].queue[t.lanes[task].head:]
		if len(queue) > 0 && queue[0].batch.from.source != nil && queue[0].batch.from.source.merge == m {
			slices.SortStableFunc(queue, func(a, b ref) int { return cmp.Compare(times[a], times[b]) })
		}
	}
}
