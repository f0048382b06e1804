// SPDX-License-Identifier: Apache-2.0

// This file defines the counters of an executor and their sums.

package stats

import (
	"math"
	"slices"
	"strings"

	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// Window is a span of time that ends with a heartbeat.
type Window uint8

// The windows that workers keep. AllTime begins with the worker.
const (
	TenMinutes Window = iota
	ThreeHours
	OneDay
	AllTime
	// noWindow stands for any unknown window, and is always empty.
	noWindow
)

// String is Storm's key for the window.
func (w Window) String() string { return [...]string{"600", "10800", "86400", ":all-time", ""}[w] }

// WindowOf returns the window for one of Storm's keys. For an unknown key it returns a window whose sums are all zero.
func WindowOf(key string) Window {
	w := TenMinutes
	for w < noWindow && w.String() != key {
		w++
	}
	return w
}

// metric is one of the tables of a heartbeat.
type metric uint8

const (
	emitted metric = iota
	transferred
	acked
	failed
	executed
	ackMillis // the mean time until an ack: a spout's complete latency, a bolt's process latency
	executeMillis
	metrics
)

// set is a bit set of metrics or of windows.
type set uint8

func (s set) metric(m metric) bool { return s&(1<<m) != 0 }
func (s set) window(w Window) bool { return s&(1<<w) != 0 }

// streamID names a stream. Only the inputs of bolts have a source.
type streamID struct {
	source, name string
	input        bool
}

// cell is what was counted on one stream in one window.
type cell struct {
	counts [ackMillis]int64
	means  [metrics - ackMillis]float64
}

type stream struct {
	id    *streamID
	cells [noWindow]cell
	// reported holds the metrics that the worker has sent. Pages omit the others.
	reported [noWindow]set
}

// Counts is what one executor has counted. A nil one has counted nothing.
type Counts struct {
	// Spout is true if the worker reports the executor as a spout.
	Spout bool
	// windows holds, for each metric, the windows in which it was reported.
	windows [metrics]set
	rate    float64
	streams []stream
	gauge   *monitor.Gauge
}

// Sum holds tuple counts and their total times in milliseconds. No value is negative, infinite or NaN.
type Sum struct {
	Emitted, Transferred, Acked, Failed, Executed int64
	// CompleteMillis is of spouts, the other two are of bolts.
	CompleteMillis, ExecuteMillis, ProcessMillis float64
}

// Add adds another sum. Counts saturate instead of overflowing.
func (s *Sum) Add(o Sum) {
	s.Emitted, s.Transferred, s.Executed = plus(s.Emitted, o.Emitted), plus(s.Transferred, o.Transferred), plus(s.Executed, o.Executed)
	s.Acked, s.Failed = plus(s.Acked, o.Acked), plus(s.Failed, o.Failed)
	s.CompleteMillis += o.CompleteMillis
	s.ExecuteMillis += o.ExecuteMillis
	s.ProcessMillis += o.ProcessMillis
}

func plus(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }

// CompleteLatency is the mean time from a spout's emit to its ack, in milliseconds.
func (s Sum) CompleteLatency() float64 { return mean(s.CompleteMillis, s.Acked) }

// ExecuteLatency is the mean time in a bolt's execute, in milliseconds.
func (s Sum) ExecuteLatency() float64 { return mean(s.ExecuteMillis, s.Executed) }

// ProcessLatency is the mean time from a bolt's execute to its ack, in milliseconds.
func (s Sum) ProcessLatency() float64 { return mean(s.ProcessMillis, s.Executed) }

func mean(total float64, n int64) float64 {
	if n == 0 {
		return 0
	}
	return total / float64(n)
}

// IsSystem says whether a component or a stream is one of Storm's own, which pages show only on request.
func IsSystem(id string) bool { return strings.HasPrefix(id, "__") }

// sum returns the stream's totals. Without sys it omits tuples emitted on system streams, but counts those received, as Storm does.
func (s *stream) sum(w Window, sys bool) Sum {
	c := &s.cells[w]
	out := Sum{Acked: c.counts[acked], Failed: c.counts[failed], Executed: c.counts[executed]}
	if s.id.input {
		// Storm weighs the process latency by what was executed, not by what was acked.
		out.ProcessMillis, out.ExecuteMillis = c.means[0]*float64(out.Executed), c.means[1]*float64(out.Executed)
		return out
	}
	out.CompleteMillis = c.means[0] * float64(out.Acked)
	if sys || !IsSystem(s.id.name) {
		out.Emitted, out.Transferred = c.counts[emitted], c.counts[transferred]
	}
	return out
}

// shown says whether a page has a line for the stream.
func (s *stream) shown(w Window, sys bool) bool {
	reported := s.reported[w]
	if !sys && IsSystem(s.id.name) {
		reported &^= 1<<emitted | 1<<transferred
	}
	return reported != 0
}

// Sum adds up all streams in a window; sys says whether tuples that go out on the system's streams count.
func (c *Counts) Sum(w Window, sys bool) (sum Sum) {
	if c == nil || w >= noWindow {
		return sum
	}
	for i := range c.streams {
		sum.Add(c.streams[i].sum(w, sys))
	}
	return sum
}

// Only returns the counts of the streams that keep accepts, or nil if c is nil. The source of an output stream is "".
func (c *Counts) Only(keep func(source, stream string) bool) *Counts {
	unwanted := func(s stream) bool { return s.id.input == (s.id.source == "") || !keep(s.id.source, s.id.name) }
	if c == nil || !slices.ContainsFunc(c.streams, unwanted) {
		return c
	}
	kept := *c
	kept.streams = slices.DeleteFunc(slices.Clone(c.streams), unwanted)
	return &kept
}

// Thrift returns the counts in the form in which the worker wrote them, nil for nil.
func (c *Counts) Thrift() *storm.ExecutorStats {
	if c == nil {
		return nil
	}
	count := func(m metric, c *cell) int64 { return c.counts[m] }
	millis := func(m metric, c *cell) float64 { return c.means[m-ackMillis] }
	name := func(id *streamID) string { return id.name }
	global := func(id *streamID) *storm.GlobalStreamId {
		return &storm.GlobalStreamId{ComponentId: id.source, StreamId: id.name}
	}
	out := &storm.ExecutorStats{
		Emitted: table(c, emitted, name, count), Transferred: table(c, transferred, name, count), Rate: c.rate, Specific: &storm.ExecutorSpecificStats{},
	}
	if c.Spout {
		out.Specific.Spout = &storm.SpoutStats{
			Acked: table(c, acked, name, count), Failed: table(c, failed, name, count), CompleteMsAvg: table(c, ackMillis, name, millis),
		}
		return out
	}
	out.Specific.Bolt = &storm.BoltStats{
		Acked: table(c, acked, global, count), Failed: table(c, failed, global, count), Executed: table(c, executed, global, count),
		ProcessMsAvg: table(c, ackMillis, global, millis), ExecuteMsAvg: table(c, executeMillis, global, millis),
	}
	return out
}

// table is one metric by window and stream.
func table[K comparable, V any](c *Counts, m metric, key func(*streamID) K, value func(metric, *cell) V) map[string]map[K]V {
	out := map[string]map[K]V{}
	for w := range noWindow {
		if !c.windows[m].window(w) {
			continue
		}
		byStream := map[K]V{}
		for i := range c.streams {
			if s := &c.streams[i]; s.reported[w].metric(m) {
				byStream[key(s.id)] = value(m, &s.cells[w])
			}
		}
		out[w.String()] = byStream
	}
	return out
}
