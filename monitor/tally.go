// SPDX-License-Identifier: Apache-2.0

// This file makes counters of what workers count.

package monitor

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/nimbus/stats"
)

// tally adds up what the executors of a topology have counted. Their own counts restart with each worker, so a plain sum falls when one of
// several restarts; Prometheus would take that for a reset, and all that the others ever counted for a rise. The zero value is ready.
type tally struct {
	executors  map[int32]seen // by first task
	late       map[lateCounter]int64
	components map[string]*component
	stages     stageTally
}

// lateCounter identifies an executor's count of late tuples.
type lateCounter struct {
	site string
	task int32
}

// seen is an executor at the last look.
type seen struct {
	supervisor   string
	port, uptime int32
	sum          stats.Sum
}

// component is what the executors behind one label have counted since the first look, and what they had then.
type component struct {
	spout, bolt       bool // otherComponents may be both
	ofSpouts, ofBolts stats.Sum
	executors         int
	capacity          float64
	// measured is false while no executor of a bolt reports, so that capacity is unknown.
	measured bool
	queues   queues
	late     int64
}

// queues sums up the queues of the executors whose workers measure them.
type queues struct{ measured, full, tuples float64 }

func (q *queues) add(e *stats.Executor) {
	if g := e.Counts.Gauge(); g != nil {
		q.measured, q.tuples = q.measured+1, q.tuples+float64(g.Queued)
		if g.Full {
			q.full++
		}
	}
}

// componentsOf lists the components that have series, by name: the user's and the ackers.
func componentsOf(t *stats.Topology) []string {
	names := map[string]bool{}
	for i := range t.Executors {
		if name := t.Executors[i].Component; !stats.IsSystem(name) || name == "__acker" {
			names[name] = true
		}
	}
	return slices.Sorted(maps.Keys(names))
}

// take adds what was counted since the last call, and gives at most room components, by label. The result is good until the next call.
func (t *tally) take(now *stats.Topology, room int) map[string]*component {
	if t.executors == nil {
		t.executors, t.components = map[int32]seen{}, map[string]*component{}
	}
	names := componentsOf(now)
	shown, byName := map[string]*component{}, make(map[string]*component, len(names))
	for i, name := range names {
		label := name
		if len(names) > room && i >= room-1 {
			label = otherComponents
		}
		if t.components[label] == nil {
			t.components[label] = &component{}
		}
		c := t.components[label]
		c.executors, c.capacity, c.measured, c.queues, shown[label], byName[name] = 0, 0, false, queues{}, c, c
	}
	for i := range now.Executors {
		e := &now.Executors[i]
		c := byName[e.Component]
		if c == nil {
			continue
		}
		if c.executors++; e.Counts == nil {
			continue
		}
		if e.Counts.Spout {
			c.spout = true
			c.ofSpouts.Add(t.rise(e))
		} else {
			c.bolt, c.measured, c.capacity = true, true, max(c.capacity, e.Capacity())
			c.ofBolts.Add(t.rise(e))
			c.queues.add(e)
			c.late += t.lateRise(e)
		}
	}
	return shown
}

// lateRise is the number of tuples that an executor's windows have dropped since it was last seen.
func (t *tally) lateRise(e *stats.Executor) int64 {
	g := e.Counts.Gauge()
	if g == nil {
		return 0
	}
	if t.late == nil {
		t.late = map[lateCounter]int64{}
	}
	key := lateCounter{e.Worker.Site, e.First}
	before := t.late[key]
	t.late[key] = g.Late
	if g.Late < before { // Its worker has restarted.
		return g.Late
	}
	return g.Late - before
}

// rise is what an executor has counted since it was last seen.
func (t *tally) rise(e *stats.Executor) stats.Sum {
	last, sum := t.executors[e.First], e.Counts.Sum(stats.AllTime, false)
	from := last.sum
	if last.supervisor != e.Worker.Supervisor || last.port != e.Worker.Port || e.Uptime() < last.uptime ||
		sum.Emitted < from.Emitted || sum.Transferred < from.Transferred || sum.Acked < from.Acked || sum.Failed < from.Failed || sum.Executed < from.Executed {
		from = stats.Sum{}
	}
	// Times are a mean of samples multiplied by a count, which can fall a little.
	sum.CompleteMillis, sum.ExecuteMillis = max(sum.CompleteMillis, from.CompleteMillis), max(sum.ExecuteMillis, from.ExecuteMillis)
	sum.ProcessMillis = max(sum.ProcessMillis, from.ProcessMillis)
	t.executors[e.First] = seen{e.Worker.Supervisor, e.Worker.Port, e.Uptime(), sum}
	return stats.Sum{
		Emitted: sum.Emitted - from.Emitted, Transferred: sum.Transferred - from.Transferred, Executed: sum.Executed - from.Executed,
		Acked: sum.Acked - from.Acked, Failed: sum.Failed - from.Failed, CompleteMillis: sum.CompleteMillis - from.CompleteMillis,
		ExecuteMillis: sum.ExecuteMillis - from.ExecuteMillis, ProcessMillis: sum.ProcessMillis - from.ProcessMillis,
	}
}
