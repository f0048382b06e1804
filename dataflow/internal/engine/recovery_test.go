// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file tests the rules of checkpoints, recoveries and moves, each in a schedule of its own.

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sim"
	"github.com/gust-stream/gust/stateapi"
)

func (p *pair) restart() {
	p.Close()
	p.a, p.b = p.Start("a", p.placement), p.Start("b", p.placement)
}

// TestCrashAtEachCall kills a worker around each store call of a checkpoint, and again around each of the recovery that follows.
func TestCrashAtEachCall(t *testing.T) {
	t.Parallel()
	for step := range 40 {
		p := startPair(t, newJob(2, 10, period/3), sim.Options{Seed: uint64(step)}, alternate)
		p.committed(1)
		calls, crashing := 0, 0
		p.Intercept = func(c sim.Call) error {
			switch c.Method {
			case "Store.Open", "Prepare", "Commit", "Rollback":
				if calls++; calls == step+1 || calls == 2*step+20 {
					crashing++
					p.After(0, func() {
						if crashing--; c.Process == p.a {
							p.a.Kill()
							p.a = p.Start("a", p.placement)
						} else {
							p.restart()
						}
					})
				}
			}
			return nil
		}
		p.until(time.Hour, func() bool { return calls > 2*step+20 && crashing == 0 })
		if p.finish(); len(p.Errors) > 0 {
			t.Fatal(p.Errors)
		}
	}
}

func TestPrepareThatFailedMayBeDurable(t *testing.T) {
	t.Parallel()
	p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
	prepares, rollbacks := 0, 0
	p.Intercept = func(c sim.Call) error {
		if c.Method == "Rollback" {
			rollbacks++
		}
		if c.Method == "Prepare" && c.Done {
			if prepares++; prepares == len(slices.Concat(p.placement...)) {
				return sim.ErrInjected
			}
		}
		return nil
	}
	if p.finish(); rollbacks != 0 || p.a.Stats().Rollbacks != 1 {
		t.Errorf("%d stores dropped a checkpoint that all had prepared, in %d rollbacks", rollbacks, p.a.Stats().Rollbacks)
	}
}

func TestNoOperatorOpensBeforeAllHaveApplied(t *testing.T) {
	t.Parallel()
	p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
	failed := false
	p.Intercept = func(c sim.Call) error {
		switch {
		case c.Method == "Prepare" && c.Process == p.b && c.Stage == stageSink && !failed:
			failed = true
			return sim.ErrInjected
		case c.Method == "Rollback" && c.Process == p.b && !c.Done && p.opened > 0:
			p.opened, p.b.Paused = 0, true
		}
		return nil
	}
	p.until(time.Hour, func() bool { return p.b.Paused })
	if p.Wait(time.Minute); p.opened != 0 {
		t.Errorf("%d operators have been opened", p.opened)
	}
	p.b.Paused = false
	p.finish()
}

func TestRecoveryWaitsForNoTimer(t *testing.T) {
	t.Parallel()
	p := startPair(t, slowJob(), sim.Options{}, alternate)
	p.Wait(20500 * time.Millisecond)
	p.b.Kill()
	p.written, p.b = nil, p.Start("b", p.placement)
	p.until(400*time.Millisecond, func() bool { return len(p.results()) > 0 })
	p.finish()
}

func TestFinalCheckpoint(t *testing.T) {
	t.Parallel()
	p := startPair(t, slowJob(), sim.Options{}, alternate)
	if p.finish(); p.Now().Sub(p.epoch) > time.Minute || len(p.a.Stats().Checkpoints) != 1 {
		t.Errorf("the job ended after %v and %d checkpoints", p.Now().Sub(p.epoch), len(p.a.Stats().Checkpoints))
	}
}

func TestFencedWorkerExits(t *testing.T) {
	t.Parallel()
	j := newJob(1, events, period)
	w, alone := sim.New(sim.Options{Graph: j.graph}), engine.Alone(j.graph, "a")
	old := w.Start("a", alone)
	w.Wait(period / 2)
	old.Paused = true
	successor := w.Start("a", alone)
	w.Wait(time.Second)
	var result error
	old.Paused, old.Exited = false, func(err error) { result = err }
	w.Wait(time.Minute)
	if stats := successor.Stats(); !errors.Is(result, stateapi.ErrFenced) || stats.Phase != "ended" || stats.Rollbacks != 0 || j.check() != nil {
		t.Errorf("the old worker ended with %v, its successor has %+v, and the check says %v", result, stats, j.check())
	}
}

// TestStaleReportsDecideNothing pauses a worker between two opens, while its successor runs on to the middle of a commit.
func TestStaleReportsDecideNothing(t *testing.T) {
	t.Parallel()
	damage := func(seed uint64, broken engine.Rule) bool {
		j := newJob(1, events, period)
		w, alone := sim.New(sim.Options{Seed: seed, Graph: j.graph, Tuning: engine.Tuning{Broken: broken}}), engine.Alone(j.graph, "a")
		old := w.Start("a", alone)
		committed, dropped := false, false
		w.Intercept = func(c sim.Call) error {
			switch {
			case !c.Done:
			case c.Method == "Store.Open" && c.Process == old && !committed:
				old.Paused = true
			case c.Method == "Commit" && !committed:
				committed, c.Process.Paused, old.Paused = true, true, false
			case c.Method == "Rollback":
				dropped = true
			}
			return nil
		}
		w.Wait(10 * time.Millisecond)
		w.Start("a", alone)
		w.Wait(time.Second)
		return dropped
	}
	noticed := false
	for seed := range uint64(40) {
		if noticed = noticed || damage(seed, engine.RuleVerify); damage(seed, 0) {
			t.Fatalf("seed %d: a committed checkpoint was dropped", seed)
		}
	}
	if !noticed {
		t.Error("the schedule is harmless even without the rule")
	}
}

func TestLostStateHalts(t *testing.T) {
	t.Parallel()
	for name, lose := range map[string]func(*pair){
		`task 1 of operator "sums" has no state`: func(p *pair) {
			p.restart()
			p.State.Lose("sums", 1)
		},
		"but the stored state is that of checkpoint 0": func(p *pair) {
			p.b.Kill()
			for _, s := range p.graph.Stages {
				for task := range s.Tasks {
					p.State.Lose(s.Name, task)
				}
			}
			p.b = p.Start("b", p.placement)
		},
	} {
		p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
		p.committed(3)
		lose(p)
		p.opened = 0
		p.await("halted")
		p.Wait(time.Hour)
		if a, b := p.a.Stats().Reason, p.b.Stats().Reason; !strings.Contains(a, name) || !strings.Contains(b, name) || p.opened != 0 {
			t.Errorf("the reasons are %q and %q, and %d operators were opened", a, b, p.opened)
		}
		if !errors.Is(errors.Join(p.Errors...), engine.ErrHalted) {
			t.Errorf("reported: %v", p.Errors)
		}
	}
}

func TestDirtyBytesForceACheckpointAndThenPause(t *testing.T) {
	t.Parallel()
	j := slowJob()
	p := startPair(t, j, sim.Options{Memory: 2000}, sourcesApart)
	p.committed(1)
	if p.Now().Sub(j.epoch) > 10*time.Second {
		t.Fatal("the checkpoint was not early")
	}
	p.Wait(500 * time.Millisecond)
	// The next change is too large, and stays in memory because its worker gets no barrier.
	j.dirty = 2000
	p.until(time.Minute, func() bool { return strings.Contains(p.a.Stats().Reason, "paused") })
	p.b.Hold("a", true)
	p.Wait(100 * time.Millisecond)
	read := j.read
	if p.Wait(30 * time.Second); j.read != read {
		t.Errorf("%d events were read during the pause", j.read-read)
	}
	p.b.Hold("a", false)
	p.finish()
}

func TestInactiveJobCommits(t *testing.T) {
	t.Parallel()
	p := startPair(t, newJob(1, events, period), sim.Options{}, alternate)
	p.committed(1)
	p.a.SetActive(false)
	p.b.SetActive(false)
	read := p.read
	if p.Wait(time.Second); p.read != read || len(p.output()) != len(p.written) {
		t.Errorf("%d more events were read, and %d of %d results are committed", p.read-read, len(p.output()), len(p.written))
	}
	p.a.SetActive(true)
	p.b.SetActive(true)
	p.finish()
}

func TestMoveOpensOnlyTheTasksThatMove(t *testing.T) {
	t.Parallel()
	p := startPair(t, slowJob(), sim.Options{}, alternate)
	p.Wait(10 * time.Second)
	p.placement[stageSums][1], p.opened = "c", 0
	p.a.Place(p.placement)
	p.b.Place(p.placement)
	read := p.read
	if p.Wait(5 * time.Second); p.read == read || p.opened != 0 {
		t.Fatal("the job has not gone on while the new worker was missing")
	}
	c := p.Start("c", p.placement)
	if p.finish(); p.opened != 1 || c.Stats().Tasks[0].In == 0 || p.a.Stats().Rollbacks+p.b.Stats().Rollbacks != 0 {
		t.Errorf("%d operators were opened, and the new worker has %+v", p.opened, c.Stats())
	}
}

func TestMoveToAnotherWorkerAltogether(t *testing.T) {
	t.Parallel()
	p := startPair(t, slowJob(), sim.Options{}, func(int, int) engine.Worker { return "a" })
	p.Wait(10 * time.Second)
	p.a.Place(engine.Alone(p.graph, "b"))
	p.Wait(time.Second)
	p.b.Place(engine.Alone(p.graph, "b"))
	p.until(time.Hour, func() bool { return p.b.Stats().Phase == "ended" })
	if want := events * (2 + len(p.scripts[stageViews])); p.read != want || p.check() != nil || len(p.Errors) > 0 {
		t.Errorf("%d events were read in place of %d: %v, %v", p.read, want, p.check(), p.Errors)
	}
}
