// SPDX-License-Identifier: Apache-2.0

package host

// This file turns the engine's statistics into those of Storm's executors.

import (
	"slices"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/worker"
	"github.com/gust-stream/gust/worker/metrics"
)

// meters keeps Storm's windows of time for the executors of one worker. A record that a stage receives counts as executed and acked,
// on its first input, and one that it sends counts as emitted. Busy time is the execute latency, so Storm's capacity is the busy share.
type meters struct {
	layout  *layout
	buckets int
	of      map[worker.Executor]*meter
	counted map[int32]tally // by task id
}

type meter struct {
	executor *metrics.Executor
	in       *metrics.Input  // nil for a source
	out      *metrics.Output // nil for a sink
}

// tally is what has been counted for a task so far.
type tally struct {
	in, out int64
	busy    time.Duration
}

func newMeters(l *layout, conf config.Conf) *meters {
	return &meters{layout: l, buckets: int(conf.Int(config.NumStatBuckets, 20)), counted: map[int32]tally{}}
}

// render counts what the tasks have done since the last call, and returns the statistics of the executors.
func (m *meters) render(executors []worker.Executor, tasks []engine.TaskStats, now time.Time) map[worker.Executor]*storm.ExecutorStats {
	totals := make(map[int32]tally, len(tasks))
	for i := range tasks {
		t := &tasks[i]
		totals[m.layout.first[t.Stage]+int32(t.Index)] = tally{t.In, t.Out, t.Busy}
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
	if i := slices.IndexFunc(g.Edges, func(e graph.Edge) bool { return e.To == stage }); i >= 0 {
		one.in = task.Input(m.layout.component(g.Edges[i].From), stream)
	} else if s := &g.Stages[stage]; s.IsInbox() {
		one.in = task.Input(s.Border.Outbox, stream)
	}
	if s := &g.Stages[stage]; s.Kind != graph.Sink || s.IsOutbox() {
		one.out = task.Output(stream)
	}
	return one
}

func (m *meter) add(total, before tally) {
	if m.in != nil {
		m.in.Add(total.in-before.in, total.busy-before.busy)
	}
	if m.out != nil {
		m.out.Add(total.out - before.out)
	}
}
