// SPDX-License-Identifier: Apache-2.0

// This file tests which states a rescale changes.

package rescale

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

func TestBoltsWithASlashInTheirNames(t *testing.T) {
	var states []relay.CutState
	for component, tasks := range map[string]int32{"count": 2, "count/window": 2, "count/daily": 3, "count/daily/window": 3} {
		states = append(states, relay.CutState{Component: component, Tasks: tasks})
	}
	for _, c := range []struct {
		named, component, part string
		ok                     bool
	}{
		{"count", "count", "", true},
		{"count", "count/window", "window", true},
		{"count", "count/daily", "", false},
		{"count/daily", "count", "", false},
		{"count/daily", "count/daily", "", true},
		{"count/daily", "count/daily/window", "window", true},
	} {
		bolt, part, ok := boltOf(states, c.component, map[string]int32{c.named: 3})
		if err := checkBolts(states, []string{c.named}); err != nil || ok != c.ok || ok && (bolt != c.named || part != c.part) {
			t.Errorf("%+v: got %q, %q, %t, %v", c, bolt, part, ok, err)
		}
	}
	if (relay.LoadOptions{Components: []string{"count"}}).Covers("count/daily") {
		t.Error("a rescale of count deletes the states of count/daily")
	}
}

func TestADataflowOfWhichSomeStatesWereGivenUp(t *testing.T) {
	state := func(stage string, task int32) relay.CutState {
		return relay.CutState{Component: stage, Task: task, Tasks: 2, Encoder: stateapi.DataflowEncoder}
	}
	old := &oldStates{
		scope:  relay.Scope{Topology: "job"},
		states: []relay.CutState{state("count", 0), state("count", 1), state("sum", 1)},
	}
	plan := func(stages ...topology.Stage) ([]*change, error) {
		r := &run{old: old, Target: &Target{Restores: true}, Program: &Program{Stages: stages}}
		return r.planDataflow()
	}
	_, err := plan(topology.Stage{Name: "count", Tasks: 4}, topology.Stage{Name: "sum", Tasks: 2})
	if err == nil || !strings.Contains(err.Error(), "Dataflow.Removed") || !strings.Contains(err.Error(), "gust state rm job --all-machines") {
		t.Errorf("a build that needs the lost state: %v", err)
	}
	changes, err := plan(topology.Stage{Name: "count", Tasks: 4}, topology.Stage{Name: "sum2", Tasks: 2})
	if err != nil || len(changes) != 1 || changes[0].To != 4 {
		t.Errorf("a build that abandons it: %+v, %v", changes, err)
	}
}
