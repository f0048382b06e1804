// SPDX-License-Identifier: Apache-2.0

// This file computes the rates of meters and the statistics of timers from the totals that a reporter reads.

package reporters

import (
	"math"
	"time"

	"github.com/gust-stream/gust/internal/telemetry/histogram"
)

// rates are those of a meter or a timer.
type rates struct{ mean, m1, m5, m15 float64 }

// times are the statistics of a timer.
type times struct{ min, max, mean, stddev, p50, p75, p95, p98, p99, p999 float64 }

// meter is what a reporter remembers of a meter or a timer.
type meter struct {
	read    time.Time
	count   int64
	moving  [3]float64         // events per second over 1, 5 and 15 minutes
	total   histogram.Snapshot // at the last report
	sampled histogram.Snapshot // of the last period that had any durations
}

// measure completes a metric. The moving averages decay as Dropwizard's do, but are updated once in each period.
func (r *Reporter) measure(m Metric, now time.Time) *row {
	if m.Kind != Meter && m.Kind != Timer {
		return &row{Metric: m}
	}
	state, known := r.meters[m.Path+m.Name]
	if !known {
		state = &meter{read: r.started}
		r.meters[m.Path+m.Name] = state
	}
	out := &row{Metric: m}
	if m.Kind == Timer {
		out.Count = int64(m.Times.Count())
		if recent := m.Times.Minus(state.total); recent.Count() > 0 {
			state.total, state.sampled = *m.Times, recent
		}
		out.times = timesOf(state.sampled, r.DurationUnit)
	}
	if elapsed := now.Sub(state.read); elapsed > 0 {
		current := float64(out.Count-state.count) / elapsed.Seconds()
		for i, minutes := range []float64{1, 5, 15} {
			weight := 1.0
			if known {
				weight -= math.Exp(-elapsed.Minutes() / minutes)
			}
			state.moving[i] += weight * (current - state.moving[i])
		}
		state.read, state.count = now, out.Count
	}
	unit, age := r.RateUnit.Seconds(), max(now.Sub(r.started), time.Millisecond)
	out.rates = rates{float64(out.Count) / age.Seconds() * unit, state.moving[0] * unit, state.moving[1] * unit, state.moving[2] * unit}
	return out
}

// timesOf estimates the statistics of durations from their buckets. Only the mean is exact.
func timesOf(s histogram.Snapshot, unit time.Duration) times {
	n := float64(s.Count())
	if n == 0 {
		return times{}
	}
	at := func(q float64) float64 { return float64(s.Quantile(q)) / float64(unit) }
	mean := float64(s.Sum) / float64(unit) / n
	const points = 100
	variance := 0.0
	for i := range points {
		deviation := at((float64(i)+0.5)/points) - mean
		variance += deviation * deviation / points
	}
	return times{min(at(0), mean), max(at(1), mean), mean, math.Sqrt(variance), at(0.5), at(0.75), at(0.95), at(0.98), at(0.99), at(0.999)}
}

// field is one number of a meter or a timer, under its name in CSV files and in Graphite.
type field struct {
	name  string
	value float64
}

func (t times) fields() []field {
	return []field{
		{"max", t.max},
		{"mean", t.mean},
		{"min", t.min},
		{"stddev", t.stddev},
		{"p50", t.p50},
		{"p75", t.p75},
		{"p95", t.p95},
		{"p98", t.p98},
		{"p99", t.p99},
		{"p999", t.p999},
	}
}

// fields returns all numbers of a row but its count or value.
func (r *row) fields() []field {
	rates := []field{{"mean_rate", r.rates.mean}, {"m1_rate", r.rates.m1}, {"m5_rate", r.rates.m5}, {"m15_rate", r.rates.m15}}
	switch r.Kind {
	case Timer:
		return append(r.times.fields(), rates...)
	case Meter:
		return rates
	default:
		return nil
	}
}
