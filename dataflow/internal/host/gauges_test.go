// SPDX-License-Identifier: Apache-2.0

package host

// This file checks the gauges that a worker derives from its engine's statistics.

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/thrift/monitor"
)

func timedGauges(g *graph.Graph) *gauges {
	for i := range g.Stages {
		g.Stages[i].Timed = true
	}
	return newGauges(&layout{graph: g}, time.Unix(0, 0))
}

func TestGaugesOfAStage(t *testing.T) {
	t.Parallel()
	g := timedGauges(twice())
	task := func(index int, in, frontier int64) engine.TaskStats {
		spent := time.Duration(in) * 10 * time.Millisecond
		return engine.TaskStats{Stage: 1, Index: index, In: in, Late: 1, Busy: spent, Blocked: spent / 2, Frontier: frontier}
	}
	for _, step := range []struct {
		what   string
		millis int64
		tasks  []engine.TaskStats
		want   string
	}{
		{"one task has no event time", 10_000, []engine.TaskStats{task(0, 100, 7000), task(1, 200, progress.Start)}, "300 30/s late 2 busy 0.20 blocked 0.10 lag null false"},
		{"rates are those since", 20_000, []engine.TaskStats{task(0, 600, 17_000), task(1, 200, 15_000)}, "800 50/s late 2 busy 0.50 blocked 0.25 lag 5000 false"},
		{"a report just afterwards", 20_000, []engine.TaskStats{task(0, 600, 17_000), task(1, 200, progress.End)}, "800 50/s late 2 busy 0.50 blocked 0.25 lag 3000 false"},
		{"a task has left", 30_000, []engine.TaskStats{task(1, 200, progress.End)}, "800 0/s late 2 busy 0.00 blocked 0.00 lag null true"},
	} {
		s := g.render(engine.Stats{Tasks: step.tasks}, time.UnixMilli(step.millis)).Stages[1]
		got := fmt.Sprintf("%d %v/s late %d busy %.2f blocked %.2f lag %s %v",
			s.Records.In, s.InRate, s.Records.Late, s.Busy, s.Blocked, must(json.Marshal(s.LagMillis)), s.Ended)
		if got != step.want || !slices.Equal(s.Inputs, []int{0}) {
			t.Errorf("%s: got %s with the inputs %v, want %s", step.what, got, s.Inputs, step.want)
		}
	}
}

func TestGaugesAreBounded(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("<", 1000) // JSON needs six bytes for each
	big := &graph.Graph{}
	for i := range 3 * monitor.MaxStages {
		big.Stages = append(big.Stages, graph.Stage{Name: fmt.Sprint("s", i), Kind: graph.Source, Tasks: 1, Operators: slices.Repeat([]string{long}, 50)})
	}
	many := make([]graph.Split, 2000)
	for i := range many {
		many[i] = graph.Split{ID: fmt.Sprint(long, i), Frontier: 5000, Backlog: 1}
	}
	many[700].Frontier, many[800].Backlog, many[900] = 10, 1000, graph.Split{ID: "idle", Frontier: 1, Backlog: -1, Idle: true}
	got := timedGauges(big).render(engine.Stats{Reason: long + "\ngoroutine 1", Tasks: []engine.TaskStats{
		{Stage: 0, Splits: many},
		{Stage: 1, Splits: []graph.Split{{ID: "only", Frontier: 9000, Backlog: -1}, {ID: "done", Ended: true}}},
		{Stage: len(big.Stages) - 1},
	}}, time.Unix(10, 0))
	// Nimbus ignores gauges that could take more than 16 MiB, and reckons 24 bytes of memory for each byte of text.
	if size := len(must(json.Marshal(got))); size > 16<<20/32 || len(got.Splits) != monitor.MaxSplits {
		t.Errorf("the gauges have %d bytes and %d splits", size, len(got.Splits))
	}
	for _, end := range []string{"<700", "<800", "only"} {
		if !slices.ContainsFunc(got.Splits, func(s monitor.Split) bool { return strings.HasSuffix(s.ID, end) }) {
			t.Errorf("the split %s is missing", end)
		}
	}
	if a, b := got.Stages[0], got.Stages[1]; a.Splits != 2000 || *a.Backlog != 2998 || b.Splits != 1 || b.Backlog != nil {
		t.Errorf("the sources have %d and %d splits, and the backlogs %d and %v", a.Splits, b.Splits, *a.Backlog, b.Backlog)
	}
}

func TestGaugesMeasureTheWaitForACommit(t *testing.T) {
	t.Parallel()
	g := timedGauges(twice())
	var history []engine.CheckpointStats
	begun := func(number, at int64, committed bool) []engine.CheckpointStats {
		return []engine.CheckpointStats{{Number: number, Started: time.Unix(at, 0), Committed: committed}}
	}
	for _, step := range []struct {
		what      string
		at        int64
		phase     string
		rollbacks int64
		more      []engine.CheckpointStats
		wait      int64
	}{
		{"it starts", 5, "starting", 0, nil, 0},
		{"it still starts", 10, "starting", 0, nil, 5},
		{"a commit", 15, "running", 0, begun(1, 12, true), 0},
		{"it is idle", 500, "running", 0, nil, 0},
		{"it has ended", 900, "ended", 0, nil, 0},
		{"a slow checkpoint", 910, "running", 0, begun(2, 902, false), 8},
		{"its next try", 980, "running", 1, begun(2, 975, false), 78},
		{"the third succeeds", 990, "running", 2, begun(2, 985, true), 0},
		{"an error before any checkpoint", 995, "running", 3, nil, 0},
		{"and again", 1000, "running", 4, nil, 5},
	} {
		history = append(history, step.more...)
		r := g.render(engine.Stats{Phase: step.phase, Rollbacks: step.rollbacks, Checkpoints: history}, time.Unix(step.at, 0)).Replica
		if r.WaitMillis != 1000*step.wait {
			t.Errorf("%s: it has waited for %d ms, want %d s", step.what, r.WaitMillis, step.wait)
		}
		if step.at >= 990 && (len(r.Checkpoints) != 2 || r.Checkpoints[1].Retries != 2 || !r.Checkpoints[1].Committed) {
			t.Errorf("%s: the history is %+v", step.what, r.Checkpoints)
		}
	}
}

func TestOneUnreachableSplitMakesTheBacklogUnknown(t *testing.T) {
	t.Parallel()
	var stats engine.Stats
	for i, backlog := range []int64{0, graph.Unreachable, 0} {
		stats.Tasks = append(stats.Tasks, engine.TaskStats{Index: i, Splits: []graph.Split{{Backlog: backlog}}})
	}
	if s := timedGauges(twice()).render(stats, time.Unix(10, 0)).Stages[0]; s.Backlog != nil || s.Unreachable != 1 {
		t.Errorf("got %+v", s)
	}
}

func TestTheBusiestStageSaturatesTheCores(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		cores          int
		blocking, want bool
	}{{2, false, true}, {3, false, false}, {2, true, false}} {
		g := timedGauges(twice())
		g.cores = c.cores
		g.layout.graph.Stages[1].Blocking = c.blocking
		tasks := []engine.TaskStats{{Busy: 3 * time.Second}, {Stage: 1, Busy: 8 * time.Second}, {Stage: 1, Index: 1, Busy: 8 * time.Second}}
		stages := g.render(engine.Stats{Tasks: tasks}, time.Unix(10, 0)).Stages
		if stages[0].Saturating || stages[1].Saturating != c.want {
			t.Errorf("%+v: got %v and %v", c, stages[0].Saturating, stages[1].Saturating)
		}
	}
}
