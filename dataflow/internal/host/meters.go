// SPDX-License-Identifier: Apache-2.0

package host

// This file turns the engine's statistics into those of Storm's executors.

import (
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/worker"
	"github.com/gust-stream/gust/worker/metrics"
)

// meters keeps Storm's windows of time for the executors of one worker. A record that a stage receives counts as executed and acked,
// and one that it sends counts as emitted. Busy time is the execute latency, so Storm's capacity is the busy share.
type meters struct {
	layout  *layout
	buckets int
	of      map[worker.Executor]*meter
	counted map[int32]tally // by task id
}

type meter struct {
	executor *metrics.Executor
	in       map[int]*metrics.Input // by the index of the sending stage; empty for a source
	out      *metrics.Output        // nil for a sink
}

// tally is what has been counted for a task so far.
type tally struct {
	in, out  int64
	busy     time.Duration
	received map[int]int64
}

func newMeters(l *layout, conf config.Conf) *meters {
	return &meters{layout: l, buckets: int(conf.Int(config.NumStatBuckets, 20)), counted: map[int32]tally{}}
}

// render counts what the tasks have done since the last call, and returns the statistics of the executors.
func (m *meters) render(executors []worker.Executor, tasks []engine.TaskStats, now time.Time) map[worker.Executor]*storm.ExecutorStats {
	totals := make(map[int32]tally, len(tasks))
	for i := range tasks {
		t := &tasks[i]
		totals[m.layout.first[t.Stage]+int32(t.Index)] = tally{t.In, t.Out, t.Busy, t.Received}
	}
	kept, stats := make(map[worker.Executor]*meter, len(executors)), make(map[worker.Executor]*storm.ExecutorStats, len(executors))
	for _, e := range executors {
		one := m.of[e]
		if one == nil {
			one = m.newMeter(m.layout.stageOf(e[0]), now)
		}
		for task := e[0]; task <= e[1]; task++ {
			if total, running := totals[task]; running {
				one.add(total, m.counted[task])
				m.counted[task] = total
			}
		}
		kept[e], stats[e] = one, one.executor.Render(now)
	}
	m.of = kept
	return stats
}

func (m *meters) newMeter(stage int, now time.Time) *meter {
	g := m.layout.graph
	one := &meter{executor: metrics.New(metrics.Config{Bolt: !isSpout(&g.Stages[stage]), Rate: 1, Buckets: m.buckets, Start: now})}
	task := one.executor.Task()
	one.in = map[int]*metrics.Input{}
	for _, e := range g.Edges {
		if e.To == stage && one.in[e.From] == nil {
			one.in[e.From] = task.Input(m.layout.component(e.From), stream)
		}
	}
	if s := &g.Stages[stage]; len(one.in) == 0 && s.IsInbox() {
		one.in[stage] = task.Input(s.Border.Outbox, stream)
	}
	if s := &g.Stages[stage]; s.Kind != graph.Sink || s.IsOutbox() {
		one.out = task.Output(stream)
	}
	return one
}

func (m *meter) add(total, before tally) {
	var all int64
	for from := range m.in {
		all += total.received[from] - before.received[from]
	}
	for from, in := range m.in { // Busy time is divided in proportion to the records.
		records := total.received[from] - before.received[from]
		share := 1 / float64(len(m.in))
		if len(m.in) == 1 {
			records = total.in - before.in // That also counts what an inbox has read from its border.
		} else if all > 0 {
			share = float64(records) / float64(all)
		}
		in.Add(records, time.Duration(share*float64(total.busy-before.busy)))
	}
	if m.out != nil {
		m.out.Add(total.out - before.out)
	}
}
