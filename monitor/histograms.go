// SPDX-License-Identifier: Apache-2.0

// This file exports the daemons' histograms.

package monitor

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/nimbus"
)

// addHistogram sets a series of a histogram. Its labels must come from a fixed set, because their number is not limited here.
func (s *scrape) addHistogram(name string, durations histogram.Snapshot, labels ...string) {
	if s.histograms[name] == nil {
		s.histograms[name] = map[labelValues]histogram.Snapshot{}
	}
	var key labelValues
	copy(key[:], labels)
	s.histograms[name][key] = durations
}

func (s *scrape) collectHistogram(to chan<- prometheus.Metric, name string, desc *prometheus.Desc, labels int) {
	for key, durations := range s.histograms[name] {
		buckets, below := map[float64]uint64{}, uint64(0)
		for i, bound := range histogram.Bounds() {
			below += durations.Counts[i]
			buckets[bound.Seconds()] = below
		}
		metric, err := prometheus.NewConstHistogram(desc, durations.Count(), durations.Sum.Seconds(), buckets, key[:labels]...)
		if err != nil {
			metric = prometheus.NewInvalidMetric(desc, err)
		}
		to <- metric
	}
}

// addTimings leaves out the methods that nobody has called, which are most.
func addTimings(out *scrape, t nimbus.Timings) {
	for method, durations := range t.Calls {
		if durations.Count() > 0 {
			out.addHistogram("gust_nimbus_call_duration_seconds", durations, method)
		}
	}
	out.addHistogram("gust_nimbus_scheduling_duration_seconds", t.Passes)
}
