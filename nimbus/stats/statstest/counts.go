// SPDX-License-Identifier: Apache-2.0

// This file builds the statistics of one executor.

package statstest

import "github.com/gust-stream/gust/thrift/storm"

// Windows are Storm's keys for the windows.
func Windows() []string { return []string{"600", "10800", "86400", ":all-time"} }

func always[K comparable, V any](byStream map[K]V) map[string]map[K]V {
	out := map[string]map[K]V{}
	for _, w := range Windows() {
		out[w] = byStream
	}
	return out
}

// Steady returns the statistics of an executor that, in every window, emitted n tuples and n more to the ackers. For a spout,
// millis is the complete latency. A bolt has executed n tuples from "spout", which took millis each.
func Steady(spout bool, n int64, millis float64) *storm.ExecutorStats {
	out := always(map[string]int64{"default": n, "__ack_ack": n})
	s := &storm.ExecutorStats{Emitted: out, Transferred: out, Rate: 20, Specific: &storm.ExecutorSpecificStats{}}
	if spout {
		s.Specific.Spout = &storm.SpoutStats{
			Acked: always(map[string]int64{"default": n}), Failed: map[string]map[string]int64{}, CompleteMsAvg: always(map[string]float64{"default": millis}),
		}
		return s
	}
	from := &storm.GlobalStreamId{ComponentId: "spout", StreamId: "default"}
	counts, means := always(map[*storm.GlobalStreamId]int64{from: n}), always(map[*storm.GlobalStreamId]float64{from: millis})
	s.Specific.Bolt = &storm.BoltStats{
		Acked: counts, Executed: counts, Failed: map[string]map[*storm.GlobalStreamId]int64{}, ProcessMsAvg: means, ExecuteMsAvg: means,
	}
	return s
}
