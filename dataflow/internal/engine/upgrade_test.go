// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file tests upgrades.

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/sim"
	"github.com/gust-stream/gust/stateapi"
)

// upgrade changes the graph of the processes that start from now on.
func (p *pair) upgrade(change func(*graph.Graph)) {
	g := *p.graph
	g.Stages, g.Edges = slices.Clone(g.Stages), slices.Clone(g.Edges)
	change(&g)
	p.graph, p.Graph = &g, &g
	p.placement = place(p.job, alternate)
}

func TestIncompatibleUpgrades(t *testing.T) {
	t.Parallel()
	for problem, change := range map[string]func(*graph.Graph){
		`operator "totals" has state, but is missing`:                             func(g *graph.Graph) { g.Stages[stageTotals].Name = "other" },
		`operator "totals" has state of type "sum", but this build needs "float"`: func(g *graph.Graph) { g.Stages[stageTotals].StateType = "float" },
		`operator "totals" has state for 2 tasks, but this build gives it 3`:      func(g *graph.Graph) { g.Stages[stageTotals].Tasks = 3 },
	} {
		p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
		p.committed(2)
		original := *p.graph
		p.upgrade(change)
		p.restart()
		if p.await("halted"); !strings.Contains(p.a.Stats().Reason, problem) {
			t.Errorf("the reason is %q", p.a.Stats().Reason)
		}
		p.upgrade(func(g *graph.Graph) { *g = original })
		p.restart()
		p.finish()
	}
}

// counter is a stage that stores one more key in each life, and says how many it has found.
type counter struct {
	sink
	found *int
}

func (c *counter) Step(progress.Ranges) (graph.Status, error) {
	return graph.Status{Finished: progress.All()}, nil
}
func (c *counter) Committed(int64) error { return nil }

func (c *counter) Open(context.Context) error {
	*c.found = 0
	return c.State().Each(func(_, _ []byte) error { *c.found++; return nil })
}

func (c *counter) Snapshot(_ int64, changes *stateapi.Batch) error {
	changes.Put([]byte{'k', byte(*c.found)}, nil)
	return nil
}

func TestUpgradesMatchStagesByName(t *testing.T) {
	t.Parallel()
	j := slowJob()
	j.graph.Interval = 100 * time.Millisecond
	p := startPair(t, j, sim.Options{}, alternate)
	stages, found := slices.Clone(j.graph.Stages), 0
	for i, step := range []struct {
		stateType string // of the extra stage, if there is one
		removed   bool
		want      int
	}{{"", false, 0}, {"v1", false, 0}, {"v1", false, 1}, {"v1", true, 2}, {"v2", true, 0}, {"v2", true, 1}, {"", true, 1}, {"v2", false, 0}, {"v2", false, 1}} {
		p.upgrade(func(g *graph.Graph) {
			g.Stages, g.Removed = slices.Clone(stages), nil
			if step.stateType != "" {
				g.Stages = append(g.Stages, graph.Stage{
					Name: "extra", Kind: graph.Source, Tasks: 1, StateType: step.stateType,
					New: func(c graph.Context) graph.Operator { return &counter{sink{base: j.base(c)}, &found} },
				})
			}
			if step.removed {
				g.Removed = []string{"extra"}
			}
		})
		p.restart()
		if p.Wait(2500 * time.Millisecond); found != step.want || len(p.Errors) > 0 {
			t.Fatalf("build %d has found %d keys in place of %d: %v", i, found, step.want, p.Errors)
		}
	}
	p.finish()
}

func TestDifferentBuildsDoNotJoin(t *testing.T) {
	t.Parallel()
	p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
	p.committed(1)
	p.upgrade(func(g *graph.Graph) { g.Stages[stageSums].Operators = []string{"sums", "filter"} })
	p.b.Kill()
	p.b, p.opened = p.Start("b", p.placement), 0
	if p.Wait(time.Minute); p.opened != 0 || !strings.Contains(p.a.Stats().Reason, "worker b, which runs another build") {
		t.Errorf("%d operators were opened, and the reason is %q", p.opened, p.a.Stats().Reason)
	}
	p.a.Kill()
	p.a = p.Start("a", p.placement)
	p.finish()
}
