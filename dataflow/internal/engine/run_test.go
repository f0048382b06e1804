// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file tests the engine on goroutines. The clock is that of synctest, so a lost wake-up is a failure and not a delay.

import (
	"context"
	"errors"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi"
)

func alone(t *testing.T, j *job, c engine.Config) *engine.Engine {
	t.Helper()
	if c.Graph, c.Self = j.graph, "a"; c.Stores == nil {
		c.Stores = new(engine.Memory).Stores(j.graph)
	}
	j.epoch = time.Now()
	e := engine.New(c)
	if err := e.SetPlacement(engine.Alone(j.graph, "a")); err != nil {
		t.Fatal(err)
	}
	return e
}

// start runs an engine, and returns a function that waits for its result.
func start(ctx context.Context, e *engine.Engine) func() error {
	done := make(chan error, 1)
	go func() { done <- e.Run(ctx) }()
	return func() error { return <-done }
}

// gathering lets the first prepares go on only when all tasks have made theirs.
type gathering struct {
	engine.Stores
	engine.Store
	all *sync.WaitGroup
}

func (g gathering) Open(ctx context.Context, stage, task int) (_ engine.Store, err error) {
	g.Store, err = g.Stores.Open(ctx, stage, task)
	return g, err
}

func (g gathering) Prepare(txid int64, batch []byte) error {
	g.all.Done()
	g.all.Wait()
	return g.Store.Prepare(txid, batch)
}

func TestRunEndsWithConcurrentPrepares(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j := slowJob()
		var all sync.WaitGroup
		all.Add(len(slices.Concat(engine.Alone(j.graph, "a")...)))
		e := alone(t, j, engine.Config{Stores: gathering{Stores: new(engine.Memory).Stores(j.graph), all: &all}})
		if err := errors.Join(e.Run(t.Context()), j.check()); err != nil {
			t.Fatal(err)
		}
		if s := e.Stats(); s.Phase != "ended" || s.Tasks[0].In != events || !s.Checkpoints[0].Committed || s.Checkpoints[0].Bytes == 0 {
			t.Errorf("%+v", s)
		}
		if e.Run(t.Context()) == nil {
			t.Error("the engine has run twice")
		}
	})
}

func TestDrainFollowsTheClock(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j := slowJob()
		var seconds atomic.Int64
		e := alone(t, j, engine.Config{Now: func() time.Time { return j.epoch.Add(time.Duration(seconds.Load()) * time.Second) }})
		wait := start(t.Context(), e)
		for ; seconds.Load() < events; seconds.Add(1) {
			if err := e.Drain(t.Context()); err != nil {
				t.Fatal(err)
			}
			raw := slices.DeleteFunc(j.output(), func(r record) bool { return r.from != stageClicks })
			if n := seconds.Load() + 1; len(raw) != 2*int(n) || e.Stats().Tasks[0].In != n {
				t.Fatalf("%d events are committed after %d seconds", len(raw), n)
			}
		}
		if err := errors.Join(wait(), j.check()); err != nil {
			t.Fatal(err)
		}
	})
}

// hooked calls a function before each step.
type hooked struct {
	graph.Operator
	hook func() error
}

func (h hooked) Step(finished progress.Ranges) (graph.Status, error) {
	if err := h.hook(); err != nil {
		return graph.Status{}, err
	}
	return h.Operator.Step(finished)
}

func (j *job) hook(stage int, hook func() error) {
	create := j.graph.Stages[stage].New
	j.graph.Stages[stage].New = func(c graph.Context) graph.Operator { return hooked{create(c), hook} }
}

func TestErrorsEndOrRetry(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j := slowJob()
		j.hook(stageSums, func() error { panic("broken") })
		if err := alone(t, j, engine.Config{}).Run(t.Context()); err == nil || !strings.Contains(err.Error(), `of "sums": panic: broken`) {
			t.Errorf("Run returned %v", err)
		}
		reports := 0
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		err := alone(t, j, engine.Config{Retry: true, Report: func(int, int, error) { reports++ }}).Run(ctx)
		if !errors.Is(err, context.DeadlineExceeded) || reports < 10 || reports > 15 {
			t.Errorf("Run returned %v after %d reports", err, reports)
		}
	})
}

func TestSlowSinkStopsLocalSources(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j, release := newJob(1, 1, time.Microsecond), make(chan struct{})
		// The source reads for ever, and its hook counts the steps.
		var steps atomic.Int64
		j.graph.Stages[stageClicks].New = func(c graph.Context) graph.Operator { return &flood{source{base: j.base(c)}} }
		j.hook(stageClicks, func() error { steps.Add(1); return nil })
		j.hook(stageSink, func() error { <-release; return nil })
		ctx, cancel := context.WithCancel(t.Context())
		e := alone(t, j, engine.Config{})
		wait := start(ctx, e)
		synctest.Wait()
		if n := steps.Load(); n < 32 || n > 200 {
			t.Errorf("the sources have sent %d batches of 32 KiB", n)
		}
		cancel()
		close(release)
		if err := wait(); !errors.Is(err, context.Canceled) {
			t.Error(err)
		}
	})
}

type flood struct{ source }

func (f *flood) Step(progress.Ranges) (graph.Status, error) {
	f.Send(edgeRaw, 0, make(batch, 1024))
	return graph.Status{More: true}, nil
}

// burst sends far more than a channel holds in the first step after its first barrier.
type burst struct {
	source
	due bool
}

func (b *burst) Snapshot(checkpoint int64, _ *stateapi.Batch) error {
	if b.due = checkpoint == 1; b.due {
		b.Wake()
	}
	return nil
}

func (b *burst) Step(progress.Ranges) (graph.Status, error) {
	if b.due {
		b.due = false
		for range 200 {
			b.Send(edgeRaw, 0, make(batch, 1024))
		}
	}
	return graph.Status{}, nil
}

// slow takes five seconds for a batch.
type slow struct{ graph.Operator }

func (slow) Process(int, graph.Batch) error {
	<-time.After(5 * time.Second)
	return nil
}

// late takes a moment for a prepare, as a disk does.
type late struct {
	engine.Stores
	engine.Store
}

func (l late) Open(ctx context.Context, stage, task int) (_ engine.Store, err error) {
	l.Store, err = l.Stores.Open(ctx, stage, task)
	return l, err
}

func (l late) Prepare(txid int64, batch []byte) error {
	<-time.After(time.Millisecond)
	return l.Store.Prepare(txid, batch)
}

func TestABurstIntoASlowSinkIsNoTimeout(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	synctest.Test(t, func(t *testing.T) {
		j := newJob(1, 1, time.Microsecond)
		j.graph.Stages[stageClicks].New = func(c graph.Context) graph.Operator { return &burst{base: j.base(c)} }
		create := j.graph.Stages[stageSink].New
		j.graph.Stages[stageSink].New = func(c graph.Context) graph.Operator { return slow{create(c)} }
		ctx, cancel := context.WithTimeout(t.Context(), time.Hour)
		defer cancel()
		e := alone(t, j, engine.Config{Stores: late{Stores: new(engine.Memory).Stores(j.graph)}})
		if err := e.Run(ctx); !errors.Is(err, context.DeadlineExceeded) {
			t.Error(err)
		}
	})
}

// wire carries frames in one direction.
type wire chan []byte

func (w wire) Send(_ engine.Worker, frame []byte) { w <- frame }

// runTwo runs a job on two workers until both have ended.
func runTwo(t *testing.T, j *job, stores engine.Stores, during func(a, b *engine.Engine)) {
	t.Helper()
	names, wires := []engine.Worker{"a", "b"}, []wire{make(wire, 1<<14), make(wire, 1<<14)}
	var engines []*engine.Engine
	var workers, readers sync.WaitGroup
	for i, name := range names {
		e := engine.New(engine.Config{Graph: j.graph, Self: name, Network: wires[i], Stores: stores})
		e.Connected(names[1-i])
		engines = append(engines, e)
		workers.Go(func() {
			if err := errors.Join(e.SetPlacement(place(j, alternate)), e.Run(t.Context())); err != nil {
				t.Error(err)
			}
		})
		readers.Go(func() {
			for frame := range wires[1-i] {
				if err := e.Receive(names[1-i], frame); err != nil {
					t.Error(err)
				}
				e.Stats()
			}
		})
	}
	during(engines[0], engines[1])
	workers.Wait()
	close(wires[0])
	close(wires[1])
	readers.Wait()
}

// stalling holds up the commits of one task, as a state server does while it waits for a lost replica host.
type stalling struct {
	engine.Stores
	engine.Store
	release chan struct{}
}

func (s stalling) Open(ctx context.Context, stage, task int) (_ engine.Store, err error) {
	if s.Store, err = s.Stores.Open(ctx, stage, task); stage != stageSums || task != 1 {
		return s.Store, err
	}
	return s, err
}

func (s stalling) Commit(txid int64) error {
	<-s.release
	return s.Store.Commit(txid)
}

func TestResultsFlowWhileOneCommitWaits(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j := newJob(3, 300, 30*time.Second)
		j.epoch = time.Now()
		stores := stalling{Stores: new(engine.Memory).Stores(j.graph), release: make(chan struct{})}
		resultsAfter := func(wait time.Duration) int {
			<-time.After(wait)
			j.mu.Lock()
			defer j.mu.Unlock()
			return len(j.results())
		}
		runTwo(t, j, stores, func(_, _ *engine.Engine) {
			if before, after := resultsAfter(10*time.Second), resultsAfter(10*time.Second); after == before {
				t.Errorf("the output has stopped after %d results", before)
			}
			close(stores.release)
		})
		if err := j.check(); err != nil {
			t.Error(err)
		}
	})
}

func TestTwoWorkersMoveAndStop(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		j := newJob(3, 300, time.Second)
		j.epoch = time.Now()
		var state engine.Memory
		runTwo(t, j, state.Stores(j.graph), func(a, b *engine.Engine) {
			<-time.After(300 * time.Millisecond)
			if err := errors.Join(a.SetPlacement(place(j, sourcesApart)), b.SetPlacement(place(j, sourcesApart))); err != nil {
				t.Error(err)
			}
			<-time.After(300 * time.Millisecond)
			a.Stop()
			b.Stop()
		})
		runTwo(t, j, state.Stores(j.graph), func(_, _ *engine.Engine) {})
		if want := 300 * (2 + len(j.scripts[stageViews])); j.check() != nil || j.read != want {
			t.Errorf("%d events were read in place of %d: %v", j.read, want, j.check())
		}
	})
}

func TestBadPlacements(t *testing.T) {
	t.Parallel()
	j := slowJob()
	e := engine.New(engine.Config{Graph: j.graph, Self: "a"})
	short := engine.Alone(j.graph, "a")
	short[stageSums] = short[stageSums][1:]
	for problem, p := range map[string]engine.Placement{"0 stages": nil, `2 tasks of operator "sums"`: short, "no network": place(j, alternate)} {
		if err := e.SetPlacement(p); err == nil || !strings.Contains(err.Error(), problem) {
			t.Errorf("%s: %v", problem, err)
		}
	}
}
