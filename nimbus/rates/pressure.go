// SPDX-License-Identifier: Apache-2.0

// This file detects which bolts cause back pressure. Queue lengths are not enough: topology.max.spout.pending may stop the spouts before a
// queue fills, and Java workers do not report their queues. So it estimates the tuples in flight as a spout's rate times its complete
// latency.

package rates

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/thrift/monitor"
)

const (
	// full is the capacity from which a bolt is busy.
	full = 0.9
	// longWait is the complete latency, in milliseconds, above which tuples count as queueing, provided that it is also at least longLine
	// times the bolt's own latency.
	longWait, longLine = 1000, 10
)

// Limits say how many tuples may wait before their senders have to.
type Limits struct {
	// Pending is topology.max.spout.pending, 0 for none; Queue is topology.executor.receive.buffer.size.
	Pending, Queue int64
	// Timeout is topology.message.timeout.secs.
	Timeout time.Duration
}

// findBackPressure marks each busy bolt, unless all spouts that feed it show that it keeps up. A bolt whose capacity is only an estimate
// is marked if a spout shows that the bolt holds it up.
func findBackPressure(f *monitor.Flow, strains map[string]*strain, limits func(component string) Limits) {
	var senders map[string][]string
	for i := range f.Components {
		bolt := &f.Components[i]
		if max(bolt.Capacity, strains[bolt.ID].possible) < full || bolt.BackPressure {
			continue
		}
		if senders == nil {
			senders = map[string][]string{}
			for _, e := range f.Edges {
				senders[e.To] = append(senders[e.To], e.From)
			}
		}
		feeders, queue := upstream(senders, bolt.ID), limits(bolt.ID).Queue
		spouts := slices.DeleteFunc(slices.Clone(f.Components), func(c monitor.Component) bool {
			return c.Kind != monitor.Spout || !feeders[c.ID] || c.Silent == 0 && c.Emitted == 0 && c.Acked+c.Failed == 0
		})
		if bolt.Capacity < full { // The samples leave it open, so it takes a long line to decide.
			bolt.BackPressure = slices.ContainsFunc(spouts, func(spout monitor.Component) bool { return spout.Latency >= max(longWait, longLine*bolt.Latency) })
			continue
		}
		if s := strains[bolt.ID]; round(s.measured) < full {
			bolt.BackPressure = slices.ContainsFunc(spouts, func(spout monitor.Component) bool {
				return heldUp(&spout, strains[spout.ID].pending, limits(spout.ID).Pending, s.processMillis)
			})
			continue
		}
		bolt.BackPressure = len(spouts) == 0 || slices.ContainsFunc(spouts, func(spout monitor.Component) bool {
			return !unhindered(&spout, limits(spout.ID).Pending, bolt, queue)
		})
	}
}

// upstream returns all components that feed id, directly or indirectly.
func upstream(senders map[string][]string, id string) map[string]bool {
	found := map[string]bool{}
	for next := []string{id}; len(next) > 0; next = next[1:] {
		for _, from := range senders[next[0]] {
			if !found[from] {
				found[from], next = true, append(next, from)
			}
		}
	}
	return found
}

// unhindered reports whether a spout's tuples complete so quickly that neither its pending tuples nor the bolt's queue can be at half of
// their limit. Without ackers the latency is 0, which proves nothing.
func unhindered(spout *monitor.Component, pending int64, bolt *monitor.Component, queue int64) bool {
	secs := spout.Latency / 1000
	return spout.Silent == 0 && spout.Latency > 0 && spout.Latency < max(longWait, longLine*bolt.Latency) &&
		(pending == 0 || (spout.Acked+spout.Failed)*secs < float64(pending)*float64(spout.Tasks)/2) && bolt.Executed*secs < float64(queue)/2
}

// heldUp reports whether a bolt with this process latency throttles a spout. Tuples must spend at least half of their time in the bolt,
// and one of these must hold:
//   - The spout is at half of its pending limit on average.
//   - The bolt takes long, and the spout's tuples time out.
//   - The bolt takes long, and the spout is at its limit now. The average follows only as fast as the tuples complete.
func heldUp(spout *monitor.Component, pendingNow float64, limit int64, processMillis float64) bool {
	if processMillis < spout.Latency/2 {
		return false
	}
	allowed := float64(limit) * float64(spout.Tasks)
	underWay := (spout.Acked + spout.Failed) * spout.Latency / 1000
	if limit > 0 && underWay >= allowed/2 {
		return true
	}
	isAtLimit := limit > 0 && pendingNow >= allowed
	suffers := isAtLimit || spout.Failed > 0
	return suffers && processMillis >= longWait
}
