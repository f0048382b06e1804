// SPDX-License-Identifier: Apache-2.0

// From one heartbeat and the one before to rates.

package rates

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
)

const (
	// slowestBeat is Storm's default of the time between heartbeats, and usualBeat what gust's supervisor puts in its place.
	slowestBeat, usualBeat = time.Minute, 5 * time.Second
	// lateness is how much longer than two of its periods a worker may be silent before its rates are not believed.
	lateness = 5 * time.Second
	// slack is by how many seconds the time and the uptime of a heartbeat may drift apart: both are whole seconds.
	slack = 2
	// restartsKept is how long a restart is remembered.
	restartsKept = 10 * time.Minute
)

// Meter follows the workers of one topology. The zero value is ready.
type Meter struct {
	// Every is executor.metrics.frequency.secs of the topology's conf, 0 if it is not known.
	Every time.Duration

	last      *stats.Topology
	workers   map[workerKey]*worker
	executors []executor // of last, in its order
}

type workerKey struct {
	site, supervisor string
	port             int32
}

func keyOf(w *stats.Worker) workerKey { return workerKey{w.Site, w.Supervisor, w.Port} }

// worker is the last heartbeat of a slot.
type worker struct {
	time, uptime int32
	// seen is when it came, period the time between two. That is assumed until measured is set.
	seen     time.Time
	period   time.Duration
	measured bool
	// span is how many seconds it is ahead of the one that the last reading had: 0 if it is the same, -1 if they are not of one process.
	span     int32
	restarts []Restart
}

// Restart is a worker that took the place of another on its slot.
type Restart struct {
	// Before is when the other had started, At when this one did.
	Before, At time.Time
}

// executor has the counts that the next rates start from, and the last rates.
type executor struct {
	counts *stats.Counts
	// secs is the time in which sum and inputs were counted; 0 if nothing is known.
	secs   float64
	sum    stats.Sum
	inputs []input
	// idleSecs is for how long no tuple was counted.
	idleSecs float64
}

// input is what a bolt has counted of one stream.
type input struct {
	stats.Input
	stats.Sum
}

// Read takes in a topology's statistics, and says whether they are others than the last.
func (m *Meter) Read(t *stats.Topology, now time.Time) bool {
	if t == m.last {
		return false
	}
	workers := make(map[workerKey]*worker, len(t.Workers))
	for _, w := range t.Workers {
		known := m.workers[keyOf(w)]
		if known == nil {
			known = &worker{period: m.assumedPeriod(w)}
		}
		known.read(w, now)
		workers[keyOf(w)] = known
	}
	type place struct {
		workerKey
		first, last int32
	}
	before := make(map[place]executor, len(m.executors))
	for i, e := range m.executors {
		was := &m.last.Executors[i]
		before[place{keyOf(was.Worker), was.First, was.Last}] = e
	}
	m.last, m.workers, m.executors = t, workers, make([]executor, len(t.Executors))
	for i := range t.Executors {
		if e := &t.Executors[i]; e.Counts != nil && !hidden(e.Component) {
			m.executors[i] = before[place{keyOf(e.Worker), e.First, e.Last}].next(e, workers[keyOf(e.Worker)].span)
		}
	}
	return true
}

// assumedPeriod is the time between the heartbeats of a worker of which only one is known. Nimbus learns by other means that a worker
// of its own site has died, so it can afford to wait for long. Other sites run gust's supervisors.
func (m *Meter) assumedPeriod(w *stats.Worker) time.Duration {
	switch {
	case w.Site == "":
		return max(m.Every, slowestBeat)
	case m.Every == 0 || m.Every == slowestBeat:
		return usualBeat
	}
	return m.Every
}

func (k *worker) read(w *stats.Worker, now time.Time) {
	k.span = w.Uptime - k.uptime
	switch {
	case w.Time == 0 && w.Uptime == 0, w.Time == k.time && k.span == 0: // it has not reported, or not again
		k.span = 0
		return
	case k.seen.IsZero():
		k.span = -1
	// An uptime may also grow over a restart, but by less than the time. So it does when a clock is set: then more time has passed than here.
	case k.span < 0, w.Time-k.time > k.span+slack && w.Time-w.Uptime >= k.time-slack && seconds(w.Time-k.time) <= now.Sub(k.seen)+k.period+slowestBeat:
		k.span, k.measured = -1, false
		k.restarts = slices.DeleteFunc(k.restarts, func(r Restart) bool { return now.Sub(r.At) > restartsKept })
		k.restarts = append(k.restarts, Restart{Before: k.seen.Add(-seconds(k.uptime)), At: now.Add(-seconds(w.Uptime))})
	// A reading may have missed heartbeats, so the shortest span is the period.
	case k.span > 0 && (!k.measured || seconds(k.span) < k.period):
		k.period, k.measured = seconds(k.span), true
	}
	if w.EverySecs > 0 {
		k.period = seconds(w.EverySecs)
	}
	k.time, k.uptime, k.seen = w.Time, w.Uptime, now
}

func seconds(n int32) time.Duration { return time.Duration(n) * time.Second }

// current says whether the worker's last heartbeat still stands for what it does.
func (k *worker) current(now time.Time) bool {
	return !k.seen.IsZero() && now.Sub(k.seen) <= 2*k.period+lateness
}

// next is the executor after a heartbeat that is span seconds ahead. Without counts to start from, or with some that went back, its rates
// are those of its last ten minutes: for a new worker that is all its life.
func (e executor) next(now *stats.Executor, span int32) executor {
	if e.counts != nil && span == 0 {
		return e
	}
	if e.counts != nil && span > 0 {
		if sum, ok := minus(now.Counts.Sum(stats.AllTime, false), e.counts.Sum(stats.AllTime, false)); ok {
			inputs := inputsOf(now.Counts, stats.AllTime)
			before := maps.Collect(e.counts.Inputs(stats.AllTime))
			for i := range inputs {
				inputs[i].Sum, _ = minus(inputs[i].Sum, before[inputs[i].Input])
			}
			next := executor{counts: now.Counts, secs: float64(span), sum: sum, inputs: inputs}
			if sumOf(inputs).Executed == 0 {
				next.idleSecs = e.idleSecs + next.secs
			}
			return next
		}
	}
	return executor{
		counts: now.Counts, secs: float64(max(now.RecentSecs(), 0)), sum: now.Counts.Sum(stats.TenMinutes, false), inputs: inputsOf(now.Counts, stats.TenMinutes),
	}
}

func inputsOf(c *stats.Counts, w stats.Window) (inputs []input) {
	for in, sum := range c.Inputs(w) {
		if !hidden(in.Source) && !hidden(in.Stream) {
			inputs = append(inputs, input{in, sum})
		}
	}
	return inputs
}

// minus is what was counted between two sums; it is zero and not ok if a count went back. Times are means multiplied out, and may fall a little.
func minus(a, b stats.Sum) (sum stats.Sum, ok bool) {
	sum = stats.Sum{
		Emitted: a.Emitted - b.Emitted, Acked: a.Acked - b.Acked, Failed: a.Failed - b.Failed, Executed: a.Executed - b.Executed,
		CompleteMillis: max(0, a.CompleteMillis-b.CompleteMillis), ExecuteMillis: max(0, a.ExecuteMillis-b.ExecuteMillis),
		ProcessMillis: max(0, a.ProcessMillis-b.ProcessMillis),
	}
	if min(sum.Emitted, sum.Acked, sum.Failed, sum.Executed) < 0 {
		return stats.Sum{}, false
	}
	return sum, true
}

// Restarts lists when a worker of the last reading restarted within ten minutes, leaving out where the one before had started before
// placed: that one had to make way for another assignment.
func (m *Meter) Restarts(w *stats.Worker, placed, now time.Time) (times []time.Time) {
	for _, r := range m.workers[keyOf(w)].restarts {
		if now.Sub(r.At) <= restartsKept && !r.Before.Before(placed.Add(-seconds(slack))) {
			times = append(times, r.At)
		}
	}
	return times
}

// Told is when a worker of the last reading last had new statistics, zero for never, and whether they are still believed.
func (m *Meter) Told(w *stats.Worker, now time.Time) (seen time.Time, current bool) {
	k := m.workers[keyOf(w)]
	return k.seen, k.current(now)
}
