// SPDX-License-Identifier: Apache-2.0

// A topology at one moment: who runs where, and what each has counted.

package stats

// Topology is the assigned executors of a topology with what their workers reported last.
type Topology struct {
	// Workers are by site, host and port.
	Workers []*Worker
	// Executors are by ascending first task, so those of a component follow each other. The system's may be there once for each site.
	Executors []Executor
}

// Worker is a slot of the topology.
type Worker struct {
	// Site is empty for a worker of this site.
	Site             string
	Supervisor, Host string
	Port             int32
	// Time and Uptime are those of its Beat, zero without one. All-time counts restart where Uptime falls.
	Time, Uptime int32
	// EverySecs is the time between two of its beats, 0 if it does not say.
	EverySecs int32
	// OnHeap and OffHeap are the memory that it was given in MB, CPU is in percent of a core.
	OnHeap, OffHeap, CPU float64
}

// Executor is a range of tasks.
type Executor struct {
	First, Last int32
	Component   string
	Worker      *Worker
	// Counts is nil until its worker has reported on it.
	Counts *Counts
}

// Tasks is how many it runs.
func (e *Executor) Tasks() int32 { return e.Last - e.First + 1 }

// Uptime is how many seconds its Counts cover.
func (e *Executor) Uptime() int32 {
	if e.Counts == nil {
		return 0
	}
	return e.Worker.Uptime
}

// RecentSecs is how many seconds its window of TenMinutes covers.
func (e *Executor) RecentSecs() int32 { return min(e.Uptime(), 600) }

// Capacity is the part of the last ten minutes that a bolt spent in execute: near 1 it holds others up. A shell bolt does its work
// outside execute, so where a Go worker has measured its children, it is their busy share since the heartbeat before.
func (e *Executor) Capacity() float64 {
	if g := e.Counts.Gauge(); g != nil && g.Busy != nil {
		return *g.Busy
	}
	return mean(e.Counts.Sum(TenMinutes, false).ExecuteMillis, int64(e.RecentSecs())*1000)
}

// counted says whether pages take the executor into account.
func (e *Executor) counted(sys bool) bool { return e.Counts != nil && (sys || !IsSystem(e.Component)) }

// Component is the executors of one component, added up.
type Component struct {
	Sum
	Spout bool
	// Executors and Tasks are those that have reported.
	Executors, Tasks int32
	// Capacity is that of the busiest executor.
	Capacity float64
}

// Components adds up each component of which an executor has reported. Without sys the system's components and streams are left out.
func (t *Topology) Components(w Window, sys bool) map[string]*Component {
	return t.components(w, sys, func(millis float64) float64 { return millis })
}

// components passes each executor's times through round.
func (t *Topology) components(w Window, sys bool, round func(float64) float64) map[string]*Component {
	out := map[string]*Component{}
	for i := range t.Executors {
		e := &t.Executors[i]
		if !e.counted(sys) {
			continue
		}
		c := out[e.Component]
		if c == nil {
			c = &Component{Spout: e.Counts.Spout}
			out[e.Component] = c
		}
		sum := e.Counts.Sum(w, sys)
		sum.CompleteMillis, sum.ExecuteMillis, sum.ProcessMillis = round(sum.CompleteMillis), round(sum.ExecuteMillis), round(sum.ProcessMillis)
		c.Add(sum)
		c.Executors, c.Tasks, c.Capacity = c.Executors+1, c.Tasks+e.Tasks(), max(c.Capacity, e.Capacity())
	}
	return out
}

// windowed is executors added up in every window.
type windowed struct {
	sums [noWindow]Sum
	// told says in which windows any of them named each metric.
	told [metrics]set
}

func (a *windowed) add(c *Counts, sys bool) {
	for w := range noWindow {
		a.sums[w].Add(c.Sum(w, sys))
	}
	for m := range metrics {
		a.told[m] |= c.windows[m]
	}
}
