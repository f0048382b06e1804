// SPDX-License-Identifier: Apache-2.0

package sim_test

// This file lets a test arrange one schedule of a dataflow over several sites.

import (
	"context"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
	"github.com/gust-stream/gust/dataflow/internal/sim"
)

// feed is a source with one split, to which the test adds events.
type feed struct {
	events []event
	ended  bool
}

// add adds n events of the value 1, with different keys and one time.
func (f *feed) add(n, time int64) *feed {
	for key := range n {
		f.events = append(f.events, event{key, time, 1})
	}
	return f
}

func (f *feed) end() *feed {
	f.ended = true
	return f
}

func (*feed) Describe() (dataflow.SourceInfo, error) {
	return dataflow.SourceInfo{Kind: "feed", Tasks: 1}, nil
}

func (*feed) Splits(context.Context) ([]dataflow.Split, error) {
	return []dataflow.Split{{ID: "all"}}, nil
}

func (f *feed) Open(context.Context, dataflow.Task) (dataflow.Reader[event], error) { return f, nil }

func (*feed) Close() error { return nil }

func (f *feed) Assign(_ dataflow.Split, position []byte) (dataflow.SplitReader[event], error) {
	offset, _ := strconv.Atoi(string(position)) // 0 without a position
	return &feeding{f, offset}, nil
}

type feeding struct {
	*feed
	offset int
}

func (f *feeding) Position() ([]byte, error) { return []byte(strconv.Itoa(f.offset)), nil }

func (f *feeding) Read(out *dataflow.Output[event]) error {
	for ; f.offset < len(f.events) && out.Room() > 0; f.offset++ {
		out.Emit(f.events[f.offset])
	}
	if out.RetryAfter(5 * ms); f.ended && f.offset == len(f.events) {
		out.End()
	}
	return nil
}

func newDataflow() *dataflow.Dataflow {
	df := dataflow.New("rules")
	df.KeyGroups, df.CheckpointInterval = 2, 20*ms
	return df
}

func byEventTime() dataflow.Option {
	return dataflow.EventTime(func(e event) time.Time { return time.UnixMilli(e.Time) }, 0)
}

// forward adds a source, whose events' keys a sink writes in another site. The sink has the source's name with "-out" after it.
func forward(df *dataflow.Dataflow, name string, f *feed, from, to string, out ledger) *dataflow.Dataflow {
	keys := dataflow.Map(dataflow.From(df, name, f, dataflow.InSite(from)), func(e event) string { return strconv.FormatInt(e.Key, 10) })
	dataflow.To(keys, name+"-out", out, dataflow.InSite(to), dataflow.Tasks(1))
	return df
}

// global sums the events of some sites in windows of a second, in the site hub.
func global(feeds map[string]*feed, out ledger, options ...dataflow.Option) *dataflow.Dataflow {
	df := newDataflow()
	sites := slices.DeleteFunc(slices.Clone(threeSites), func(site string) bool { return feeds[site] == nil })
	events := dataflow.FromSites(df, "in", sites, func(site string) dataflow.Source[event] { return feeds[site] }, append(options, byEventTime())...)
	sums := dataflow.Aggregate(dataflow.KeyBy(events, eventKey), "sum", dataflow.Tumbling(time.Second), eventSum()).InSite("hub")
	dataflow.To(resultLines(sums), "out", out, dataflow.Tasks(1))
	return df
}

// sites runs each part in two workers. The sources are in one and all other stages in the other.
type sites struct {
	*sim.World
	t       *testing.T
	parts   map[string]*graph.Graph
	workers map[string][]*sim.Process
}

func newSites(t *testing.T, df *dataflow.Dataflow, names ...string) *sites {
	t.Helper()
	s := &sites{World: sim.New(sim.Options{Seed: 1}), t: t, parts: map[string]*graph.Graph{}, workers: map[string][]*sim.Process{}}
	t.Cleanup(s.Close)
	s.start(df, names...)
	return s
}

// start kills the workers of some sites, and starts others with a build.
func (s *sites) start(df *dataflow.Dataflow, names ...string) {
	s.t.Helper()
	plan, err := df.Build()
	if err != nil {
		s.t.Fatal(err)
	}
	for _, part := range sealed.Graph(plan).Open().Parts {
		if !slices.Contains(names, part.Site) {
			continue
		}
		s.kill(part.Site)
		first, second := engine.Worker(part.Site+"1"), engine.Worker(part.Site+"2")
		placement := engine.Alone(part, second)
		for i, stage := range part.Stages {
			if stage.Kind == graph.Source {
				placement[i] = slices.Repeat([]engine.Worker{first}, stage.Tasks)
			}
		}
		s.parts[part.Site] = part
		s.workers[part.Site] = []*sim.Process{s.StartPart(part, first, placement), s.StartPart(part, second, placement)}
	}
}

func (s *sites) kill(site string) {
	for _, p := range s.workers[site] {
		p.Kill()
	}
}

// lose kills a site's workers, and deletes its state.
func (s *sites) lose(site string) {
	s.kill(site)
	for _, stage := range s.parts[site].Stages {
		for task := range stage.Tasks {
			s.State.Lose(stage.Name, task)
		}
	}
}

// fail makes all calls of a method fail in a site, before they take effect.
func (s *sites) fail(site, method string) {
	s.Intercept = func(c sim.Call) error {
		if c.Method == method && slices.Contains(s.workers[site], c.Process) {
			return sim.ErrInjected
		}
		return nil
	}
}

// stage returns the statistics of a stage's tasks.
func (s *sites) stage(name string) (tasks []engine.TaskStats) {
	for site, workers := range s.workers {
		for _, p := range workers {
			for _, t := range p.Stats().Tasks {
				if s.parts[site].Stages[t.Stage].Name == name {
					tasks = append(tasks, t)
				}
			}
		}
	}
	return tasks
}

// border returns the report of an outbox or an inbox that has one task.
func (s *sites) border(name string) graph.BorderReport {
	if tasks := s.stage(name); len(tasks) > 0 && tasks[0].Border != nil {
		return *tasks[0].Border
	}
	return graph.BorderReport{}
}

func (s *sites) phase(site string) string { return s.workers[site][1].Stats().Phase }

func (s *sites) until(what string, holds func() bool) {
	s.t.Helper()
	for range 2000 {
		if s.Wait(5 * ms); holds() {
			return
		}
	}
	s.t.Fatalf("waited in vain until %s; errors: %v", what, s.Errors)
}

// settle lets many checkpoints pass, after which whatever has not happened counts as prevented.
func (s *sites) settle() { s.Wait(500 * ms) }

// expect waits for as many lines as are wanted, and requires that these are all.
func (s *sites) expect(out ledger, want ...string) {
	s.t.Helper()
	s.until("the results are written", func() bool { return len(out.lines()) >= len(want) })
	s.settle()
	if slices.Sort(want); !slices.Equal(out.lines(), want) {
		s.t.Fatalf("got %d results: %.300v\nwant %d: %.300v", len(out.lines()), out.lines(), len(want), want)
	}
}

// keys returns what forward writes for n events.
func keys(n int) (lines []string) {
	for key := range n {
		lines = append(lines, strconv.Itoa(key))
	}
	return lines
}

// numbers is a ledger that takes numbers.
type numbers struct{ ledger }

type numberWriter struct{ *writer }

func (n numbers) Open(ctx context.Context, task dataflow.Task, handle []byte) (dataflow.Writer[int64], error) {
	w, err := n.ledger.Open(ctx, task, handle)
	return numberWriter{w.(*writer)}, err //nolint:errcheck // a ledger has no other writer
}

func (w numberWriter) Write(values, _ []int64) error {
	for _, v := range values {
		w.lines = append(w.lines, strconv.FormatInt(v, 10))
	}
	return nil
}
