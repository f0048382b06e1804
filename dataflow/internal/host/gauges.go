// SPDX-License-Identifier: Apache-2.0

package host

// This file turns the engine's statistics into the gauges that a worker reports to Nimbus. Their size is bounded, however many tasks and
// splits the worker has.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"runtime"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/telemetry/rootcause"
	"github.com/gust-stream/gust/thrift/monitor"
)

// shortestSpan is the least time over which rates are computed. A move can cause a report just after a regular one.
const shortestSpan = 500 * time.Millisecond

// saturatedFrom is the share of time from which a worker's cores count as busy.
const saturatedFrom = 0.9

// DataflowGauges reports this worker's part of the dataflow.
func (s *slot) DataflowGauges() *monitor.DataflowGauges {
	s.mu.Lock()
	stats, now := s.engine.Stats(), time.Now()
	rendered, due := s.gauges.render(stats, now), s.gauges.warnings.due(s.layout.graph, stats.Tasks, now)
	s.mu.Unlock()
	for _, w := range due {
		s.report(w.stage, w.index, errors.New(w.text))
	}
	return rendered
}

// DataflowGauges reports the dataflow as halted.
func (b *broken) DataflowGauges() *monitor.DataflowGauges {
	return &monitor.DataflowGauges{Replica: monitor.Replica{Phase: monitor.Halted, Reason: reasonOf(b.err.Error())}}
}

// gauges holds what is carried from one report to the next.
type gauges struct {
	layout *layout
	cores  int
	// latest and earlier are the counters at the last two reports. They keep the tasks that have left, so that no total decreases.
	latest, earlier sample
	// committed is the start of the last checkpoint that was seen to be committed, and rollbacks is the engine's count at the last report.
	committed time.Time
	rollbacks int64
	// waiting is when the first checkpoint or recovery after that commit began. It is zero if none has.
	waiting  time.Time
	lanes    map[taskID]laneSeen
	warnings warnings
}

type sample struct {
	at    time.Time
	tasks map[taskID]counters
}

type taskID struct{ stage, index int }

type counters struct {
	records       monitor.Records
	busy, blocked time.Duration
}

func newGauges(l *layout, now time.Time) *gauges {
	return &gauges{layout: l, cores: runtime.GOMAXPROCS(0), latest: sample{at: now}, earlier: sample{at: now}, lanes: map[taskID]laneSeen{}}
}

func (g *gauges) render(stats engine.Stats, now time.Time) *monitor.DataflowGauges {
	if now.Sub(g.latest.at) >= shortestSpan {
		g.earlier = g.latest
	}
	tasks := map[taskID]counters{}
	maps.Copy(tasks, g.latest.tasks)
	g.latest = sample{now, tasks}
	out := &monitor.DataflowGauges{Replica: g.replica(&stats, now), Stages: g.stages()}
	splits := make([][]monitor.Split, len(out.Stages))
	for i := range stats.Tasks {
		t := &stats.Tasks[i]
		if t.Stage >= len(out.Stages) {
			continue
		}
		records := monitor.Records{In: t.In, Out: t.Out, Late: t.Late, Rejected: t.Rejected, Future: t.Future}
		tasks[taskID{t.Stage, t.Index}] = counters{records, t.Busy, t.Blocked}
		part := g.task(t)
		for _, s := range t.Splits {
			if s.Ended {
				continue
			}
			part.Splits, splits[t.Stage] = part.Splits+1, append(splits[t.Stage], g.split(t.Stage, s))
			if s.Backlog >= 0 {
				part.Backlog = new(*cmp.Or(part.Backlog, new(int64)) + s.Backlog)
			} else if s.Backlog == graph.Unreachable {
				part.Unreachable++
			}
		}
		if out.Stages[t.Stage].Add(part); t.Border != nil {
			out.Stages[t.Stage].Crossing.Add(g.lane(t, now))
		}
	}
	for id, c := range tasks {
		out.Stages[id.stage].Add(&monitor.Stage{Records: c.records})
	}
	g.markSaturating(out.Stages)
	out.Splits = chooseSplits(splits)
	return out
}

// markSaturating marks the busiest stage if all cores are busy. A stage that may block does not count, because it is also busy while it waits.
func (g *gauges) markSaturating(stages []monitor.StageGauge) {
	var busiest *monitor.StageGauge
	var load float64
	for i := range stages {
		if g.layout.graph.Stages[i].Blocking {
			continue
		}
		load += stages[i].Load
		if busiest == nil || stages[i].Load > busiest.Load {
			busiest = &stages[i]
		}
	}
	if load >= saturatedFrom*float64(g.cores) {
		busiest.Saturating = true
	}
}

// stages describes the stages, without any statistics.
func (g *gauges) stages() []monitor.StageGauge {
	all := g.layout.graph.Stages
	kinds := map[graph.Kind]string{graph.Source: monitor.Source, graph.Keyed: monitor.Keyed, graph.Sink: monitor.Sink}
	out := make([]monitor.StageGauge, min(len(all), monitor.MaxStages))
	for i := range out {
		s := &all[i]
		out[i].Stage = monitor.Stage{ID: g.layout.component(i), Kind: kinds[s.Kind], Guarantee: s.Guarantee, Timed: s.Timed, Tasks: s.Tasks}
		describeBorder(s, &out[i])
		for _, name := range s.Operators[:min(len(s.Operators), monitor.MaxOperators)] {
			out[i].Operators = append(out[i].Operators, fmt.Sprintf("%.*s", monitor.LongestOperator, name))
		}
	}
	for _, e := range g.layout.graph.Edges {
		if e.To < len(out) && !slices.Contains(out[e.To].Inputs, e.From) {
			out[e.To].Inputs = append(out[e.To].Inputs, e.From)
		}
	}
	return out
}

// task returns the rates and the progress of a task whose counters are in the latest sample.
func (g *gauges) task(t *engine.TaskStats) *monitor.Stage {
	id, secs := taskID{t.Stage, t.Index}, max(g.latest.at.Sub(g.earlier.at), shortestSpan).Seconds()
	is, was := g.latest.tasks[id], g.earlier.tasks[id]
	share := func(d time.Duration) float64 { return min(max(d.Seconds()/secs, 0), 1) }
	records, busy := is.records.Minus(was.records), share(is.busy-was.busy)
	return &monitor.Stage{
		Reporting: 1, InRate: float64(records.In) / secs, OutRate: float64(records.Out) / secs,
		Busy: busy, Load: busy, Blocked: share(is.blocked - was.blocked), Cached: t.Cached,
		Progress: g.progress(t.Stage, t.Frontier), Ended: t.Frontier == progress.End,
	}
}

func (g *gauges) progress(stage int, frontier int64) monitor.Progress {
	if !g.layout.graph.Stages[stage].Timed || frontier == progress.Start || frontier == progress.End {
		return monitor.Progress{}
	}
	return monitor.Progress{EventTime: &frontier, LagMillis: new(max(g.latest.at.UnixMilli()-frontier, 0))}
}

func (g *gauges) split(stage int, s graph.Split) monitor.Split {
	out := monitor.Split{Source: g.layout.component(stage), ID: s.ID, Progress: g.progress(stage, s.Frontier), Idle: s.Idle}
	if len(s.ID) > monitor.LongestSplit {
		if id := []rune(s.ID); len(id) > monitor.LongestSplit { // the end of a path says more than its beginning
			out.ID = "…" + string(id[len(id)-monitor.LongestSplit+1:])
		}
	}
	if s.Backlog >= 0 {
		out.Backlog = &s.Backlog
	}
	return out
}

// chooseSplits gives each source an equal share of the room. It fills half of that with the splits that are furthest behind in event time,
// and the rest with those that have the largest backlogs.
func chooseSplits(byStage [][]monitor.Split) (chosen []monitor.Split) {
	backlog := func(s monitor.Split) int64 { return *cmp.Or(s.Backlog, new(int64)) }
	sources := slices.DeleteFunc(byStage, func(splits []monitor.Split) bool { return splits == nil })
	slices.SortStableFunc(sources, func(a, b []monitor.Split) int { return len(a) - len(b) }) // large sources get what small ones leave
	for i, splits := range sources {
		room := min(len(splits), (monitor.MaxSplits-len(chosen))/(len(sources)-i))
		slices.SortFunc(splits, monitor.CompareSplits)
		slices.SortStableFunc(splits[(room+1)/2:], func(a, b monitor.Split) int { return cmp.Compare(backlog(b), backlog(a)) })
		chosen = append(chosen, splits[:room]...)
	}
	return chosen
}

func (g *gauges) replica(stats *engine.Stats, now time.Time) monitor.Replica {
	r := monitor.Replica{
		Phase: monitor.Phase(stats.Phase), Reason: reasonOf(stats.Reason), Rollbacks: stats.Rollbacks, TimeoutMillis: g.layout.graph.Timeout.Milliseconds(),
		Site: g.layout.graph.Site,
	}
	// A recovery that began and ended between two reports counts too, unless a commit has followed it.
	if g.waiting.IsZero() && stats.Rollbacks > g.rollbacks {
		g.waiting = now
	}
	g.rollbacks = stats.Rollbacks
	for _, c := range stats.Checkpoints {
		switch {
		case !c.Started.After(g.committed):
		case c.Committed:
			g.committed, g.waiting = c.Started, time.Time{}
		case g.waiting.IsZero():
			g.waiting = c.Started
		}
		one := monitor.Checkpoint{Number: c.Number, Started: c.Started.UnixMilli(), Millis: c.Duration.Seconds() * 1000, Bytes: c.Bytes, Committed: c.Committed}
		if last := len(r.Checkpoints) - 1; last >= 0 && r.Checkpoints[last].Number == c.Number {
			one.Retries, r.Checkpoints = r.Checkpoints[last].Retries+1, r.Checkpoints[:last]
		}
		r.Checkpoints = append(r.Checkpoints, one)
	}
	r.Checkpoints = r.Checkpoints[max(len(r.Checkpoints)-monitor.MaxCheckpoints, 0):]
	if g.waiting.IsZero() && r.Phase != monitor.Running && r.Phase != monitor.Ended {
		g.waiting = now
	}
	if !g.waiting.IsZero() {
		r.WaitMillis = now.Sub(g.waiting).Milliseconds()
	}
	return r
}

// reasonOf returns an error's text as one short line, without the stack of a panic. The component's error has all of it.
func reasonOf(text string) string {
	text, _, _ = strings.Cut(text, "\ngoroutine ")
	return rootcause.Abridged(strings.Join(strings.Fields(text), " "), monitor.LongestReason)
}
