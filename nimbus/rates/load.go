// SPDX-License-Identifier: Apache-2.0

// This file estimates the load of bolts. The time in execute is not enough for a shell bolt, which works in a child process.

package rates

import (
	"math"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
)

// missedSamples is how many usual sampling intervals may pass without a tuple before a slow bolt counts as idle.
const missedSamples = 3

// strain holds the load figures of a component that monitor.Component has no fields for.
type strain struct {
	// measured is the highest measured, not estimated, capacity of its executors.
	measured float64
	// processMillis is the longest process latency of the executors whose capacity is an estimate.
	processMillis float64
	// possible is the highest capacity that the measurements allow for, given that a sample may just have been missed.
	possible float64
	// pending is the number of a spout's pending tuples, as far as its workers report it.
	pending float64
}

// addLoad adds an executor's capacity and queue length to its bolt. For a shell bolt it also adds the busy time of the child processes
// to the latency, in the same unit as addTo. It returns the executor's capacity.
func (e executor) addLoad(of *stats.Executor, c *monitor.Component, s *strain, isShell func(string) bool) float64 {
	capacity, children := e.capacity(of), 0.0
	g := of.Counts.Gauge()
	onGo := g != nil && g.ThreadBusy == nil
	if of.IsStarting() {
		capacity = 0
	} else if g != nil && !onGo {
		capacity = *g.ThreadBusy
	} else if n := e.samples(of.Counts.SampleRate()); e.sparse != nil && n >= 2 {
		s.possible = max(s.possible, capacity*(n+1)/n)
	}
	s.measured = max(s.measured, capacity)
	if g != nil {
		c.Queued, c.BackPressure = c.Queued+g.Queued, c.BackPressure || g.Full
		if g.Busy != nil {
			children, s.measured = *g.Busy, max(s.measured, *g.Busy)
		}
	}
	if pending, millis := e.pending(of); !onGo && pending > 0 && isShell != nil && isShell(c.ID) {
		// A child process with one pending tuple on average counts as fully busy. That is an upper bound, because tuples may arrive in
		// bursts or be held for a batch.
		children = min(pending/float64(of.Tasks()), 1)
		c.Queued, s.processMillis = c.Queued+int64(math.Round(min(pending, 1e12))), max(s.processMillis, millis)
	}
	c.Capacity, c.Work = max(c.Capacity, capacity, children), c.Work+max(capacity, children)
	c.Latency += max(1000*children*float64(of.Tasks())-e.sum.ExecuteMillis/e.secs, 0)
	return max(capacity, children)
}

// noteSaturation remembers when an executor was busy all the time, and adds that to its bolt.
func (e *executor) noteSaturation(of *stats.Executor, c *monitor.Component, busy float64, snapshot Inputs) {
	const lately = 10 * time.Minute
	if busy >= full {
		e.saturatedAt = of.Uptime()
	}
	if busy >= full && snapshot.ShortOfCPU[of.Worker] {
		c.ShortOfCPU = of.Worker.Host
	}
	if e.saturatedAt > 0 && seconds(of.Uptime()-e.saturatedAt) < lately {
		c.SaturatedLately = true
	}
}

// pending returns the mean number of tuples that a bolt has taken and not acked, which is their rate times their process latency,
// and that latency. Where no tuple was sampled lately, the last ten minutes stand in.
func (e executor) pending(of *stats.Executor) (tuples, millis float64) {
	sum, secs := sumOf(e.inputs), e.secs
	if sum.Executed == 0 || sum.Acked == 0 {
		sum, secs = sumOf(inputsOf(of.Counts, stats.TenMinutes)), float64(of.RecentSecs())
		if sum.Executed == 0 || secs <= 0 || e.idleSecs > missedSamples*of.Counts.SampleRate()*secs/float64(sum.Executed) {
			return 0, 0
		}
	}
	return sum.ProcessMillis / 1000 / secs, sum.ProcessLatency()
}

func sumOf(inputs []input) (sum stats.Sum) {
	for _, in := range inputs {
		sum.Add(in.Sum)
	}
	return sum
}

// Crash is an executor whose child process keeps ending.
type Crash struct {
	Component string
	Worker    *stats.Worker
	Restarts  int
	Why       string
}

// Crashes lists the crash loops in the current statistics of the last reading.
func (m *Meter) Crashes(snapshot Inputs) (list []Crash) {
	for i := range m.last.Executors {
		e := &m.last.Executors[i]
		if g := e.Counts.Gauge(); g != nil && g.Restarts >= monitor.CrashLoop && m.believed(e.Worker, snapshot) {
			list = append(list, Crash{Component: e.Component, Worker: e.Worker, Restarts: g.Restarts, Why: g.Why})
		}
	}
	return list
}

// CommitBound returns the highest monitor.Gauge.CommitBound of each bolt that has one in the current statistics of the last reading.
func (m *Meter) CommitBound(snapshot Inputs) map[string]float64 {
	shares := map[string]float64{}
	for i := range m.last.Executors {
		e := &m.last.Executors[i]
		if g := e.Counts.Gauge(); g != nil && g.CommitBound > 0 && m.believed(e.Worker, snapshot) {
			shares[e.Component] = max(shares[e.Component], g.CommitBound)
		}
	}
	return shares
}

// believed reports whether a worker is alive and its last heartbeat is recent.
func (m *Meter) believed(w *stats.Worker, snapshot Inputs) bool {
	return !snapshot.Down[w] && m.workers[keyOf(w)].current(snapshot.Now)
}
