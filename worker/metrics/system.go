// SPDX-License-Identifier: Apache-2.0

package metrics

// This file gives the system's own metrics of a task, under the names of Storm's second metrics API.

import (
	"time"

	"github.com/gust-stream/gust/tuple"
)

// minute is what rates are over.
const minute = time.Minute

// rate is how fast a count grew over the last minute.
type rate struct {
	past []reached
}

type reached struct {
	at    time.Time
	total int64
}

// next gives the rate a second and keeps the total for later ones. A count that is younger than a minute began at 0 a minute ago, as in Storm.
func (r *rate) next(now time.Time, total int64) float64 {
	for len(r.past) > 1 && now.Sub(r.past[1].at) >= minute {
		r.past = r.past[1:]
	}
	old := reached{at: now.Add(-minute)}
	if len(r.past) > 0 {
		old = r.past[0]
	}
	if n := len(r.past); n == 0 || now.Sub(r.past[n-1].at) >= time.Second/2 { // a reporter may ask much more often
		r.past = append(r.past, reached{now, total})
	}
	return float64(total-old.total) / max(minute, now.Sub(old.at)).Seconds()
}

// recent is the mean of what was measured since the last call, or what it was then. Storm gives that of the last three measured.
type recent struct {
	nanos, count int64
	mean         float64
}

func (r *recent) next(l *latency) float64 {
	nanos, count := l.nanos.total.Load(), l.count.total.Load()
	if count > r.count {
		r.mean = millis(nanos-r.nanos, count-r.count)
	}
	r.nanos, r.count = nanos, count
	return r.mean
}

// Queue is what an executor's inbox tells. Arrived, Refused and Dropped are of all time: tuples that came, tuples that had to wait since it was
// full, and tuples that were lost. Overflow is how many are in it beyond its capacity.
type Queue struct {
	Capacity, Population, Overflow int
	Arrived, Refused, Dropped      int64
}

// queue makes gauges of a Queue.
type queue struct {
	prefix           string
	read             func() Queue
	arrived, refused rate
}

// Queue makes the task report the executor's inbox, as receive-queue in Storm.
func (t *Task) Queue(prefix string, read func() Queue) {
	t.groups = append(t.groups, &queue{prefix: prefix, read: read})
}

func (q *queue) points(points []tuple.DataPoint, now time.Time) []tuple.DataPoint {
	v := q.read()
	arrival := q.arrived.next(now, v.Arrived)
	for _, p := range []tuple.DataPoint{
		{Name: "-capacity", Value: int32(v.Capacity)},
		{Name: "-pct_full", Value: float32(v.Population) / float32(max(1, v.Capacity))},
		{Name: "-population", Value: int32(v.Population)},
		{Name: "-arrival_rate_secs", Value: arrival},
		// How long a tuple stays, if as many leave as come.
		{Name: "-sojourn_time_ms", Value: float64(v.Population) / max(arrival, 0.00001) * 1000},
		{Name: "-insert_failures", Value: q.refused.next(now, v.Refused)},
		{Name: "-dropped_messages", Value: v.Dropped},
		{Name: "-overflow", Value: int32(v.Overflow)},
	} {
		p.Name = q.prefix + p.Name
		points = append(points, p)
	}
	return points
}

// system appends the points of all streams.
func (t *Task) system(points []tuple.DataPoint, now time.Time) []tuple.DataPoint {
	if t.reader == nil {
		t.reader = NewReader(0)
		t.reader.fromFirst = true
	}
	t.reader.readCounters(t, now)
	for _, s := range t.reader.samples {
		points = append(points, tuple.DataPoint{Name: s.Name, Value: s.Value})
	}
	return points
}
