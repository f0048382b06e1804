// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file sets the clock back under a running site, and forth again. Everything goes by the clock that is set: gust, its workers and
// what they write; only the kernel's file times do not.

package faults

import (
	"context"
	"syscall"
	"testing"
	"time"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
)

// TestClock has short limits for silence, so that who counts it by the wrong clock is found out soon.
func TestClock(t *testing.T) {
	testbed.NeedProgram(t, "cc", "make setup")
	gustcluster.Need(t, 2)
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Minute) // it builds gust
	defer cancel()
	clock, err := gustcluster.NewClock(ctx, t.TempDir())
	testbed.Must(t, err)
	s := open(t, gustcluster.Options{
		Dir: t.TempDir(), Clock: clock, Slots: 2, Supervisors: map[string]string{supA: "localhost", supB: "127.0.0.2"},
		More: []string{
			"supervisor.worker.timeout.secs: 10", "nimbus.task.timeout.secs: 10", "nimbus.task.launch.secs: 60",
			"storm.zookeeper.session.timeout: 10000",
		},
	})
	testbed.Must(t, s.Start(t.Context()))
	r := &rig{Site: s, steady: s.NewSteady("steady", 2)}
	testbed.Must(t, r.steady.Submit(t.Context()))
	testbed.Must(t, r.steady.Flow(t.Context(), 50, jvmLimit))
	r.acknowledge(t)

	for _, step := range []struct {
		name  string
		clock time.Duration
		run   func(*testing.T)
	}{
		{"SetBack", -time.Hour, r.longerThanAnyLimit},
		{"NimbusKilled", -time.Hour, r.nimbusKilled},
		{"StateKilled", -time.Hour, r.stateKilled},
		{"SupervisorKilled", -time.Hour, func(t *testing.T) { r.untouched(t, func() { r.killed(t, supA) }) }},
		{"Submit", -time.Hour, r.anotherTopology},
		{"SetRight", 0, func(t *testing.T) {
			r.untouched(t, func() { testbed.Must(t, r.steady.Flow(t.Context(), 300, jvmLimit)) })
		}},
		{"StandsStill", 0, r.machineStandsStill},
	} {
		testbed.Must(t, clock.Set(step.clock))
		if !t.Run(step.name, step.run) {
			t.FailNow()
		}
	}
}

// longerThanAnyLimit lets a hundred numbers a second flow for as long as a limit and a half.
func (r *rig) longerThanAnyLimit(t *testing.T) {
	r.untouched(t, func() { testbed.Must(t, r.steady.Flow(t.Context(), 1500, 2*jvmLimit)) })
}

// anotherTopology runs from its submit to its end.
func (r *rig) anotherTopology(t *testing.T) {
	r.untouched(t, func() {
		brief := r.NewSteady("brief", 1)
		testbed.Must(t, brief.SubmitLike(t.Context(), r.steady, nil))
		testbed.Must(t, brief.Flow(t.Context(), 10, jvmLimit))
		testbed.Must(t, r.KillTopology(t.Context(), brief.Name))
	})
}

// machineStandsStill stops a supervisor and its workers without ending them, as a disk that hangs does: the kernel goes on and takes
// connections for them. Their work moves on, and they give way when they come back.
func (r *rig) machineStandsStill(t *testing.T) {
	still := r.workersOn(t, supA)
	if len(still) == 0 {
		t.Fatalf("no worker runs under %s", supA)
	}
	signal := func(sig syscall.Signal) {
		r.Daemon(supA).Signal(sig)
		for _, w := range still {
			testbed.Must(t, syscall.Kill(w.PID, sig))
		}
	}
	signal(syscall.SIGSTOP)
	await(t, lostLimit, "all work to be on the other supervisor", func(context.Context) (bool, error) {
		workers, err := r.WorkersOf(r.steady.ID)
		return len(workers) == len(still)+r.steady.Workers, err
	})
	testbed.Must(t, r.steady.Flow(t.Context(), 300, lostLimit))
	signal(syscall.SIGCONT)
	await(t, jvmLimit, "the end of those that stood still", func(context.Context) (bool, error) {
		workers, err := r.WorkersOf(r.steady.ID)
		return len(workers) == r.steady.Workers, err
	})
	testbed.Must(t, r.steady.Flow(t.Context(), 50, jvmLimit))
	r.whole(t)
}
