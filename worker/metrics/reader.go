// SPDX-License-Identifier: Apache-2.0

package metrics

// This file reads the metrics of tasks for metrics reporters, from outside the executors' goroutines.

import (
	"sync"
	"sync/atomic"
	"time"
)

// Sample is the current value of one of a task's metrics.
type Sample struct {
	// Name is the short name that Storm has for it.
	Name string
	// Stream is the stream that it is about, or "" if it is about the whole task.
	Stream string
	// Registered is set where Storm registers the metric through the task's context, which gives it another prefix.
	Registered bool
	// Counter is set if Value is an int64 that only grows. Otherwise the sample is a gauge, and Value is a number.
	Counter bool
	Value   any
}

// Reader reads tasks for one reporter. It keeps the rates and means that depend on the previous reading, so it disturbs neither
// other readers nor metrics consumers. It never waits for an executor, and is not safe for concurrent use.
type Reader struct {
	period  time.Duration
	rates   map[*atomic.Int64]*rate
	recents map[*latency]*recent
	means   map[*user]*recentMean
	groups  map[*Task][]group

	now     time.Time
	samples []Sample

	fromFirst bool // the history of a rate begins at its first reading, not one period earlier
}

// NewReader returns a Reader that will read each task once in a period.
func NewReader(period time.Duration) *Reader {
	return &Reader{
		period: period, rates: map[*atomic.Int64]*rate{}, recents: map[*latency]*recent{}, means: map[*user]*recentMean{},
		groups: map[*Task][]group{},
	}
}

// Read returns the metrics of a task. As in Storm, those of a stream appear with its first event. The result is valid until the next call.
func (r *Reader) Read(t *Task, now time.Time) []Sample {
	r.readCounters(t, now)
	t.executor.mu.Lock()
	users, first := t.users, t.executor.tasks[0] // these lists only grow
	t.executor.mu.Unlock()
	r.readGroups(t, first.groups)
	for _, u := range users {
		r.readUser(u)
	}
	return r.samples
}

// readCounters replaces samples with the task's built-in counters, latencies and capacity.
func (r *Reader) readCounters(t *Task, now time.Time) {
	r.now, r.samples = now, r.samples[:0]
	t.executor.mu.Lock()
	outputs, inputs := t.outputs, t.inputs // these lists only grow
	t.executor.mu.Unlock()
	for _, o := range outputs {
		if o.emitted.total.Load() > 0 {
			r.count("__emit-count-"+o.stream, o.stream, &o.emitted.total)
			r.count("__transfer-count-"+o.stream, o.stream, &o.transferred.total)
		}
		r.used("__ack-count-"+o.stream, o.stream, &o.acked)
		r.used("__fail-count-"+o.stream, o.stream, &o.failed)
		r.latency("__complete-latency-"+o.stream, o.stream, &o.complete)
	}
	for _, in := range inputs {
		key := in.component + ":" + in.stream
		r.used("__execute-count-"+key, in.stream, &in.executed)
		r.used("__ack-count-"+key, in.stream, &in.acked)
		r.used("__fail-count-"+key, in.stream, &in.failed)
		r.latency("__execute-latency-"+key, in.stream, &in.execute)
		r.latency("__process-latency-"+key, in.stream, &in.process)
	}
	for _, c := range t.counts {
		r.count(c.name, "", &c.total)
	}
	if t.first && t.executor.config.Bolt {
		r.samples = append(r.samples, Sample{Name: "__capacity", Stream: "default", Value: t.executor.capacity(now)})
	}
}

func (r *Reader) count(name, stream string, n *atomic.Int64) {
	if r.rates[n] == nil {
		r.rates[n] = &rate{}
		if !r.fromFirst {
			r.rates[n].past = []reached{{at: r.now.Add(-r.period)}} // it was 0 at the previous reading
		}
	}
	total := n.Load()
	r.samples = append(r.samples,
		Sample{Name: name, Stream: stream, Counter: true, Value: total},
		Sample{Name: name + ".m1_rate", Stream: stream, Value: r.rates[n].next(r.now, total)})
}

func (r *Reader) used(name, stream string, n *counter) {
	if n.total.Load() > 0 {
		r.count(name, stream, &n.total)
	}
}

func (r *Reader) latency(name, stream string, l *latency) {
	if l.count.total.Load() == 0 {
		return
	}
	if r.recents[l] == nil {
		r.recents[l] = &recent{}
	}
	r.samples = append(r.samples, Sample{Name: name, Stream: stream, Value: r.recents[l].next(l)})
}

// readGroups reports the groups of the executor under each of its tasks, as Storm does with the receive queue.
func (r *Reader) readGroups(t *Task, groups []group) {
	if r.groups[t] == nil {
		for _, g := range groups {
			r.groups[t] = append(r.groups[t], g.fresh())
		}
	}
	for _, g := range r.groups[t] {
		q, isQueue := g.(*queue)
		for _, p := range g.points(nil, r.now) {
			r.samples = append(r.samples, Sample{Name: p.Name, Registered: !isQueue, Value: p.Value})
		}
		if isQueue {
			r.samples = append(r.samples, Sample{Name: "__backpressure-last-overflow-count", Value: int64(q.read().Overflow)})
		}
	}
}

func (q *queue) fresh() group { return &queue{prefix: q.prefix, read: q.read} }

func (p *process) fresh() group { return &process{start: p.start, asked: p.start} }

// totals are all numbers that a component has added to one of its metrics. Unlike the sums for metrics consumers, they are never reset.
type totals struct {
	mu      sync.Mutex
	whole   int64
	decimal float64
	n       int64
}

func (t *totals) add(whole int64, decimal float64) {
	t.mu.Lock()
	t.whole, t.decimal, t.n = t.whole+whole, t.decimal+decimal, t.n+1
	t.mu.Unlock()
}

// recentMean is the mean of the numbers that were added since the previous reading, or the previous mean if there were none.
type recentMean struct {
	decimal, mean float64
	n             int64
}

// readUser reports a component's metric, if it consists of numbers.
func (r *Reader) readUser(u *user) {
	u.totals.mu.Lock()
	whole, decimal, n := u.totals.whole, u.totals.decimal, u.totals.n
	u.totals.mu.Unlock()
	switch {
	case n == 0:
	case u.kind == counting:
		r.samples = append(r.samples, Sample{Name: u.name, Registered: true, Counter: true, Value: whole})
	default:
		if r.means[u] == nil {
			r.means[u] = &recentMean{}
		}
		m := r.means[u]
		if n > m.n {
			*m = recentMean{decimal: decimal, n: n, mean: (decimal - m.decimal) / float64(n-m.n)}
		}
		r.samples = append(r.samples, Sample{Name: u.name, Registered: true, Value: m.mean})
	}
}
