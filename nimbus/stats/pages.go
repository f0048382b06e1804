// SPDX-License-Identifier: Apache-2.0

// This file converts sums to the Thrift structs that Nimbus returns. Storm's UI fails on an unset number, so all are set.

package stats

import (
	"math"

	"github.com/gust-stream/gust/thrift/storm"
)

// Thrift returns the component as pages hold it.
func (c Component) Thrift() *storm.ComponentAggregateStats {
	out := &storm.ComponentAggregateStats{
		Type: new(kindOf(c.Spout)),
		CommonStats: &storm.CommonAggregateStats{
			NumExecutors: &c.Executors, NumTasks: &c.Tasks, Emitted: &c.Emitted, Transferred: &c.Transferred, Acked: &c.Acked, Failed: &c.Failed,
		},
		SpecificStats: &storm.SpecificAggregateStats{},
	}
	if c.Spout {
		out.SpecificStats.Spout = &storm.SpoutAggregateStats{CompleteLatencyMs: new(c.CompleteLatency())}
	} else {
		out.SpecificStats.Bolt = &storm.BoltAggregateStats{
			ExecuteLatencyMs: new(c.ExecuteLatency()), ProcessLatencyMs: new(c.ProcessLatency()), Executed: &c.Executed, Capacity: &c.Capacity,
		}
	}
	return out
}

func kindOf(spout bool) storm.ComponentType {
	if spout {
		return storm.ComponentType_SPOUT
	}
	return storm.ComponentType_BOLT
}

// Page returns the part of a topology's page that comes from heartbeats: its components in window w, its totals in all windows, and its
// number of executors. It counts only workers that have reported on an executor that the page includes.
func (t *Topology) Page(w Window, sys bool) *storm.TopologyPageInfo {
	var spouts, bolts windowed
	workers := make(map[*Worker]struct{}, len(t.Workers))
	for i := range t.Executors {
		e := &t.Executors[i]
		if !e.counted(sys) {
			continue
		}
		if workers[e.Worker] = struct{}{}; e.Counts.Spout {
			spouts.add(e.Counts, sys)
		} else {
			bolts.add(e.Counts, sys)
		}
	}
	page := &storm.TopologyPageInfo{
		NumWorkers: new(int32(len(workers))), NumExecutors: new(int32(len(t.Executors))), TopologyStats: totals(&spouts, &bolts),
		IDToSpoutAggStats: map[string]*storm.ComponentAggregateStats{}, IDToBoltAggStats: map[string]*storm.ComponentAggregateStats{},
	}
	for id, c := range t.components(w, sys, math.Trunc) { // here, and only here, Storm counts whole milliseconds
		if c.Spout {
			page.IDToSpoutAggStats[id] = c.Thrift()
		} else {
			page.IDToBoltAggStats[id] = c.Thrift()
		}
	}
	return page
}

// totals returns the tuples that all components emitted and transferred, and the spouts' acks, failures and latency.
func totals(spouts, bolts *windowed) *storm.TopologyStats {
	out := &storm.TopologyStats{
		WindowToEmitted: map[string]int64{}, WindowToTransferred: map[string]int64{}, WindowToAcked: map[string]int64{},
		WindowToFailed: map[string]int64{}, WindowToCompleteLatenciesMs: map[string]float64{},
	}
	for w := range noWindow {
		key, s, b := w.String(), spouts.sums[w], bolts.sums[w]
		if (spouts.reported[emitted] | bolts.reported[emitted]).window(w) {
			out.WindowToEmitted[key] = plus(s.Emitted, b.Emitted)
		}
		if (spouts.reported[transferred] | bolts.reported[transferred]).window(w) {
			out.WindowToTransferred[key] = plus(s.Transferred, b.Transferred)
		}
		if spouts.reported[acked].window(w) {
			out.WindowToAcked[key] = s.Acked
		}
		if spouts.reported[failed].window(w) {
			out.WindowToFailed[key] = s.Failed
		}
		if s.Acked > 0 {
			out.WindowToCompleteLatenciesMs[key] = s.CompleteLatency()
		}
	}
	return out
}

// ComponentPage returns the part of a component's page that comes from heartbeats: its totals in all windows, and its streams and
// executors in window w. It omits executors that have not reported and, unless sys is set, those of system components.
func (t *Topology) ComponentPage(component string, spout bool, w Window, sys bool) *storm.ComponentPageInfo {
	page := &storm.ComponentPageInfo{
		ComponentID: component, ComponentType: kindOf(spout), NumExecutors: new(int32), NumTasks: new(int32), ExecStats: []*storm.ExecutorAggregateStats{},
		WindowToStats: map[string]*storm.ComponentAggregateStats{}, SidToOutputStats: map[string]*storm.ComponentAggregateStats{},
	}
	if !spout {
		page.GsidToInputStats = map[*storm.GlobalStreamId]*storm.ComponentAggregateStats{}
	}
	var all windowed
	streams := map[streamID]Sum{}
	for i := range t.Executors {
		e := &t.Executors[i]
		if e.Component != component || !e.counted(sys) {
			continue
		}
		*page.NumExecutors++
		*page.NumTasks += e.Tasks()
		all.add(e.Counts, sys)
		e.Counts.addStreams(streams, w, sys)
		own := Component{Sum: e.Counts.Sum(w, sys), Spout: spout, Capacity: e.Capacity()}
		page.ExecStats = append(page.ExecStats, &storm.ExecutorAggregateStats{ExecSummary: e.summary(), Stats: own.Thrift()})
	}
	for w := range noWindow {
		if (all.reported[emitted] | all.reported[transferred] | all.reported[acked] | all.reported[failed] | all.reported[executed]).window(w) {
			page.WindowToStats[w.String()] = Component{Sum: all.sums[w], Spout: spout}.Thrift()
		}
	}
	for id, sum := range streams {
		if line := (Component{Sum: sum, Spout: spout}).Thrift(); !id.input {
			page.SidToOutputStats[id.name] = line
		} else if !spout {
			page.GsidToInputStats[&storm.GlobalStreamId{ComponentId: id.source, StreamId: id.name}] = line
		}
	}
	return page
}

func (c *Counts) addStreams(sums map[streamID]Sum, w Window, sys bool) {
	for i := range c.streams {
		if s := &c.streams[i]; w < noWindow && s.shown(w, sys) {
			sum := sums[*s.id]
			sum.Add(s.sum(w, sys))
			sums[*s.id] = sum
		}
	}
}

func (e *Executor) summary() *storm.ExecutorSummary {
	return &storm.ExecutorSummary{
		ExecutorInfo: &storm.ExecutorInfo{TaskStart: e.First, TaskEnd: e.Last},
		ComponentID:  e.Component, Host: e.Worker.Host, Port: e.Worker.Port, UptimeSecs: e.Uptime(),
	}
}

// ExecutorSummaries lists all executors, each with its counts as its worker wrote them.
func (t *Topology) ExecutorSummaries() []*storm.ExecutorSummary {
	out := make([]*storm.ExecutorSummary, len(t.Executors))
	for i := range t.Executors {
		out[i] = t.Executors[i].summary()
		out[i].Stats = t.Executors[i].Counts.Thrift()
	}
	return out
}

// WorkerSummaries lists the workers in the order of Workers, without the topology's id and name. Executors of system components are always
// counted, but their tasks only if sys is set.
func (t *Topology) WorkerSummaries(sys bool) []*storm.WorkerSummary {
	out := make([]*storm.WorkerSummary, len(t.Workers))
	of := make(map[*Worker]*storm.WorkerSummary, len(t.Workers))
	for i, shared := range t.Workers {
		w := *shared
		out[i] = &storm.WorkerSummary{
			SupervisorID: &w.Supervisor, Host: &w.Host, Port: &w.Port, NumExecutors: new(int32), ComponentToNumTasks: map[string]int64{},
			UptimeSecs: &w.Uptime, AssignedMemonheap: &w.OnHeap, AssignedMemoffheap: &w.OffHeap, AssignedCPU: &w.CPU,
		}
		of[shared] = out[i]
	}
	for i := range t.Executors {
		e := &t.Executors[i]
		s := of[e.Worker]
		if *s.NumExecutors++; sys || !IsSystem(e.Component) {
			s.ComponentToNumTasks[e.Component] += int64(e.Tasks())
		}
	}
	return out
}
