// SPDX-License-Identifier: Apache-2.0

// This file computes rates from consecutive heartbeats.

package rates

import (
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/nimbus/stats"
)

const (
	// slowestBeat is Storm's default interval between statistics heartbeats, and usualBeat is what gust's supervisor sets instead.
	slowestBeat, usualBeat = time.Minute, 5 * time.Second
	// lateness is how long after two heartbeat intervals a worker's rates become stale.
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
	// Dataflow says that the topology is a dataflow.
	Dataflow bool

	last      *stats.Topology
	workers   map[workerKey]*worker
	executors []executor // of last, in its order
	// queues follows the input of each bolt on Java workers.
	queues map[string]*inferredQueue
	stalls []Stall
}

type workerKey struct {
	site, supervisor string
	port             int32
}

func keyOf(w *stats.Worker) workerKey { return workerKey{w.Site, w.Supervisor, w.Port} }

// worker is the last heartbeat of a slot.
type worker struct {
	time, uptime int32
	// seen is when the heartbeat arrived. period is the heartbeat interval, which is a guess until measured is set.
	seen     time.Time
	period   time.Duration
	measured bool
	// span is the seconds since the heartbeat of the previous reading: 0 if it is the same one, -1 if it is from another process.
	span     int32
	restarts []Restart
}

// Restart is a worker that took the place of another on its slot.
type Restart struct {
	// Before is the start time of the previous worker, and At is that of the new one.
	Before, At time.Time
}

// executor has the counts that the next rates start from, and the last rates.
type executor struct {
	counts *stats.Counts
	// interval is the time from which its rates come. Its secs are 0 if nothing is known.
	interval
	// sparse has the parts of that interval if the last heartbeat alone had too few samples.
	sparse []interval
	// waiting follows a spout's pending tuples, or the queue of a bolt on a Go worker.
	waiting backlog
	// idleSecs is for how long no tuple was counted.
	idleSecs float64
	// unackedFor is for how long a spout has had no ack, or a bolt that has taken tuples has neither acked nor failed any.
	unackedFor time.Duration
	// saturatedAt is the uptime of its worker when a bolt was last busy all the time, or 0.
	saturatedAt int32
}

// input is what a bolt has counted of one stream.
type input struct {
	stats.Input
	stats.Sum
}

// Read updates the meter with a topology's statistics, and reports whether they are new.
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
	m.reorder(t)
	m.last, m.workers = t, workers
	for i := range t.Executors {
		if e := &t.Executors[i]; e.Counts != nil && !hidden(e.Component) {
			m.executors[i] = m.executors[i].next(e, workers[keyOf(e.Worker)].span)
		} else {
			m.executors[i] = executor{}
		}
	}
	return true
}

// place is an executor in a slot.
type place struct {
	workerKey
	first, last int32
}

func placeOf(e stats.Executor) place { return place{keyOf(e.Worker), e.First, e.Last} }

// reorder puts m.executors into the order of t's executors. One that has changed its slot starts from scratch.
func (m *Meter) reorder(t *stats.Topology) {
	samePlace := func(a, b stats.Executor) bool { return placeOf(a) == placeOf(b) }
	if m.last != nil && slices.EqualFunc(m.last.Executors, t.Executors, samePlace) {
		return
	}
	before := make(map[place]executor, len(m.executors))
	for i, e := range m.executors {
		before[placeOf(m.last.Executors[i])] = e
	}
	m.executors = make([]executor, len(t.Executors))
	for i, e := range t.Executors {
		m.executors[i] = before[placeOf(e)]
	}
}

// assumedPeriod guesses the heartbeat interval of a worker from which only one heartbeat is known. For a local worker it can be long,
// because Nimbus detects its death by other means. Other sites run gust's supervisors.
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
	case w.Time == 0 && w.Uptime == 0, w.Time == k.time && k.span == 0: // no new heartbeat
		k.span = 0
		return
	case k.seen.IsZero():
		k.span = -1
	// After a restart the uptime may still be higher, but it has grown less than the clock. A clock change looks the same, except that the
	// worker's clock has then advanced further than ours.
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

// current reports whether the worker's last heartbeat is recent enough to use.
func (k *worker) current(now time.Time) bool {
	return !k.seen.IsZero() && now.Sub(k.seen) <= 2*k.period+lateness
}

// next returns the executor's rates after a heartbeat that is span seconds newer. If there are no earlier counts, or a count has decreased,
// it uses the last ten minutes, which for a new worker are its whole lifetime.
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
			next := executor{counts: now.Counts, waiting: e.waiting, saturatedAt: e.saturatedAt}
			next.interval, next.sparse = widen(e.sparse, interval{float64(span), sum, inputs}, now.Counts.SampleRate())
			if sumOf(inputs).Executed == 0 {
				next.idleSecs = e.idleSecs + float64(span)
			}
			if e.lacksAcks(now.Counts, sum, sumOf(inputs)) {
				next.unackedFor = e.unackedFor + seconds(span)
			}
			return next
		}
	}
	return executor{
		counts: now.Counts,
		secs:   float64(max(now.RecentSecs(), 0)), sum: now.Counts.Sum(stats.TenMinutes, false), inputs: inputsOf(now.Counts, stats.TenMinutes),
	}
}

// lacksAcks reports whether unackedFor goes on. added has all counts since the last heartbeat, and taken those of a bolt's inputs.
func (e executor) lacksAcks(now *stats.Counts, added, taken stats.Sum) bool {
	if !now.Spout {
		holds := taken.Executed > 0 || e.unackedFor > 0
		return holds && taken.Acked+taken.Failed == 0
	}
	g := now.Gauge()
	if before := e.counts.Gauge(); g != nil && before != nil && g.Acked != before.Acked {
		return false // The samples miss most acks at a low rate.
	}
	return added.Acked == 0
}

func inputsOf(c *stats.Counts, w stats.Window) (inputs []input) {
	for in, sum := range c.Inputs(w) {
		if !hidden(in.Source) && !hidden(in.Stream) {
			inputs = append(inputs, input{in, sum})
		}
	}
	return inputs
}

// minus returns a - b, or zero and false if a count has decreased. Times are derived from means, so they may decrease slightly.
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

// Restarts returns the times at which a worker of the last reading restarted within the last ten minutes. It omits the replacement of a
// worker that had started before placed, because a new assignment caused that.
func (m *Meter) Restarts(w *stats.Worker, placed, now time.Time) (times []time.Time) {
	for _, r := range m.workers[keyOf(w)].restarts {
		if now.Sub(r.At) <= restartsKept && !r.Before.Before(placed.Add(-seconds(slack))) {
			times = append(times, r.At)
		}
	}
	return times
}

// LastReport returns when a worker of the last reading last reported new statistics (zero if never), and whether they are still current.
func (m *Meter) LastReport(w *stats.Worker, now time.Time) (seen time.Time, current bool) {
	k := m.workers[keyOf(w)]
	return k.seen, k.current(now)
}
