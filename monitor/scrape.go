// SPDX-License-Identifier: Apache-2.0

// This file gathers the series of one answer, and bounds their number and their labels.

package monitor

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"github.com/cespare/xxhash/v2"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/gust-stream/gust/internal/telemetry/histogram"
)

// The bounds on cardinality; docs/reference/metrics.md tells them to users.
const (
	maxSeries     = 5000 // of one metric
	maxTopologies = 1000
	maxComponents = 100 // of one topology; fewer where maxSeries would not do for all
	maxLabelBytes = 128
	// otherComponents stands for those beyond the bound. No user's component begins with two underscores.
	otherComponents = "__other"
)

// labelValues has room for the metric that has most labels.
type labelValues [5]string

// scrape is one answer, and a prometheus.Collector of it. It is for one goroutine.
type scrape struct {
	site       string
	series     map[string]map[labelValues]float64 // by the metric's name
	histograms map[string]map[labelValues]histogram.Snapshot
	dropped    int
	errors     int
}

func newScrape(site string) *scrape {
	s := &scrape{site: site, series: map[string]map[labelValues]float64{}, histograms: map[string]map[labelValues]histogram.Snapshot{}}
	for _, f := range families() {
		s.series[f.name] = map[labelValues]float64{}
	}
	return s
}

// add adds to a series of the table's. So names that meet twice, such as those of two owners' states, are one series and no error.
func (s *scrape) add(name string, value float64, labels ...string) {
	var key labelValues
	for i, label := range labels {
		key[i] = clip(label)
	}
	of := s.series[name]
	if _, known := of[key]; !known && len(of) >= maxSeries {
		s.dropped++
		return
	}
	of[key] += value
}

// clip makes a label's value of any text. What is too long or no UTF-8 ends in a hash of the whole, which keeps such names apart.
func clip(text string) string {
	if len(text) <= maxLabelBytes && utf8.ValidString(text) {
		return text
	}
	hash := fmt.Sprintf("~%016x", xxhash.Sum64String(text))
	return strings.ToValidUTF8(text[:min(len(text), maxLabelBytes-len(hash))], "") + hash
}

func one(is bool) float64 {
	if is {
		return 1
	}
	return 0
}

// Describe names nothing: which metrics there are depends on the daemons.
func (*scrape) Describe(chan<- *prometheus.Desc) {}

// Collect hands over what was added.
func (s *scrape) Collect(to chan<- prometheus.Metric) {
	var site prometheus.Labels
	if s.site != "" {
		site = prometheus.Labels{"site": clip(s.site)}
	}
	for _, f := range families() {
		labels, kind := strings.Fields(f.labels), prometheus.GaugeValue
		if strings.HasSuffix(f.name, "_total") {
			kind = prometheus.CounterValue
		}
		desc := prometheus.NewDesc(f.name, f.help, labels, site)
		s.collectHistogram(to, f.name, desc, len(labels))
		for key, value := range s.series[f.name] {
			metric, err := prometheus.NewConstMetric(desc, kind, value, key[:len(labels)]...)
			if err != nil {
				metric = prometheus.NewInvalidMetric(desc, err)
			}
			to <- metric
		}
	}
}
