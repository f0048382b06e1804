// SPDX-License-Identifier: Apache-2.0

package engine_test

// This file runs the job in seeded schedules, and shows that the checks notice each broken rule.

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/sim"
	"github.com/gust-stream/gust/internal/testbed"
)

const (
	events = 30
	period = 150 * time.Millisecond
)

// scenario derives a job and its circumstances from a seed.
func scenario(seed uint64, faults ...sim.Fault) (*job, sim.Scenario) {
	j := newJob(seed, events, period)
	s := sim.Scenario{
		Seed: seed, Graph: j.graph, Tuning: engine.Tuning{Window: []int{1, 600, 1 << 20}[seed%3]},
		Workers: 1 + int(seed/3%4), Faults: faults, Count: int(seed / 12 % 9), Period: period,
	}
	if seed%5 == 0 {
		s.Memory = 400 // A few entries force a checkpoint and pause the sources.
	}
	if seed%7 == 0 {
		// An idle task that ends while the others are still reading.
		j.scripts[stageViews][0] = script{end: period / 2}
	}
	return j, s
}

func simulate(j *job, s sim.Scenario) (sim.Result, error) {
	result, err := sim.Run(s)
	if err = errors.Join(err, j.check()); err != nil {
		err = fmt.Errorf("seed %d: %w", s.Seed, err)
	}
	return result, err
}

func exactlyOnce(t *testing.T, from, to uint64) {
	t.Helper()
	var total sim.Result
	for seed := from; seed < to; seed++ {
		result, err := simulate(scenario(seed, sim.AllFaults()...))
		if err != nil {
			t.Fatal(err)
		}
		total.Faults += result.Faults
		total.Rollbacks += result.Rollbacks
	}
	t.Logf("%d schedules had %d faults and %d rollbacks", to-from, total.Faults, total.Rollbacks)
	if total.Rollbacks < int64(to-from)/2 {
		t.Error("the faults hardly disturb the job")
	}
}

// withoutReplay checks that moves and graceful restarts make no source read anything twice.
func withoutReplay(t *testing.T, from, to uint64) {
	t.Helper()
	var faults int64
	for seed := from; seed < to; seed++ {
		j, s := scenario(seed, sim.Move, sim.Restart)
		result, err := simulate(j, s)
		if err != nil {
			t.Fatal(err)
		}
		want := 0
		for _, s := range slices.Concat(j.scripts[:]...) {
			want += len(s.events)
		}
		if faults += result.Faults; result.Rollbacks != 0 || j.read != want {
			t.Fatalf("seed %d: %d rollbacks, and %d events were read in place of %d", seed, result.Rollbacks, j.read, want)
		}
	}
	if faults < int64(to-from)/2 {
		t.Errorf("only %d moves and restarts took place", faults)
	}
}

func TestExactlyOnce(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	exactlyOnce(t, 0, 216)
}

func TestPlannedChangesReplayNothing(t *testing.T) {
	t.Parallel()
	withoutReplay(t, 24, 84)
}

func TestSeedsRepeat(t *testing.T) {
	t.Parallel()
	run := func() (sim.Result, batch) {
		j, s := scenario(106, sim.AllFaults()...)
		result, err := simulate(j, s)
		if err != nil {
			t.Fatal(err)
		}
		return result, j.written
	}
	first, firstOrder := run()
	if second, order := run(); first != second || !slices.Equal(firstOrder, order) {
		t.Errorf("the same seed gave %+v and %+v", first, second)
	}
}

func TestChecksNoticeBrokenRules(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		rule  engine.Rule
		fault sim.Fault
	}{
		"inputs are aligned":            {engine.RuleAlignInputs, sim.Kill},
		"senders are aligned":           {engine.RuleAlignSenders, sim.Kill},
		"all senders finish a range":    {engine.RuleAllSenders, sim.Pause},
		"a flush precedes a tag":        {engine.RuleFlushTag, sim.Pause},
		"a flush precedes a barrier":    {engine.RuleFlushBarrier, sim.Kill},
		"frames are numbered":           {engine.RuleSequence, sim.LoseFrame},
		"all prepare before any commit": {engine.RuleAllPrepared, sim.Kill},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			for seed := uint64(99); seed < 1000; seed++ {
				j, s := scenario(seed, c.fault)
				s.Tuning.Broken = c.rule
				if _, err := simulate(j, s); err != nil {
					t.Log(err)
					if _, err := simulate(scenario(seed, c.fault)); err != nil {
						t.Errorf("the schedule also fails with the rule: %v", err)
					}
					return
				}
			}
			t.Error("no schedule has noticed")
		})
	}
}
