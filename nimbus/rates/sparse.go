// SPDX-License-Identifier: Apache-2.0

// This file chooses the time from which an executor's rates come. By default, workers count one tuple in twenty and weight it twentyfold,
// so one heartbeat of a slow executor has too few samples, or none. Its rates then also cover the heartbeats before. They never cover
// one that had enough samples, which would hide a slowdown.

package rates

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/nimbus/stats"
)

const (
	// enoughSamples is how many samples a rate should rest on.
	enoughSamples = 5
	// longestSecs is the time beyond which no further samples are sought.
	longestSecs = 600
)

// interval is what an executor has counted in some seconds.
type interval struct {
	secs   float64
	sum    stats.Sum
	inputs []input
}

func (v interval) samples(rate float64) float64 {
	return float64(cmp.Or(v.sum.Executed, max(v.sum.Emitted, v.sum.Acked, v.sum.Failed))) / rate
}

func join(parts ...interval) (all interval) {
	for _, p := range parts {
		all.secs += p.secs
		all.sum.Add(p.sum)
		for _, in := range p.inputs {
			if at := slices.IndexFunc(all.inputs, func(other input) bool { return other.Input == in.Input }); at >= 0 {
				all.inputs[at].Add(in.Sum)
			} else {
				all.inputs = append(all.inputs, in)
			}
		}
	}
	return all
}

// widen returns the interval that ends with latest, and the parts to pass to the next call. rate is the number of tuples for each sample.
func widen(parts []interval, latest interval, rate float64) (interval, []interval) {
	if rate == 1 && latest.sum.ExecuteMillis == 0 && len(parts) == 0 || latest.samples(rate) >= enoughSamples {
		return latest, nil
	}
	if last := len(parts) - 1; last >= 0 && parts[last].samples(rate) == 0 {
		parts, latest = parts[:last], join(parts[last], latest)
	}
	if before := join(parts...); latest.samples(rate) == 0 && latest.secs*before.samples(rate) > missedSamples*before.secs {
		parts = nil // The executor has become idle.
	}
	for parts = append(parts, latest); len(parts) > 1; parts = parts[1:] {
		if rest := join(parts[1:]...); len(parts) <= enoughSamples+1 && rest.samples(rate) < enoughSamples && rest.secs < longestSecs {
			break
		}
	}
	return join(parts...), parts
}
