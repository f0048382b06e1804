// SPDX-License-Identifier: Apache-2.0

// This file tests the placement of executors with keyed states: large states of a lost node, and states in a site with several layouts.

package scheduler_test

import (
	"testing"

	"github.com/gust-stream/gust/nimbus/scheduler"
)

// keyed returns supervisors a to d with two slots each, and one executor per letter of on, placed on that node. Node
// x is lost.
func keyed(workers int, on string, state func(executor int) scheduler.State) scheduler.Input {
	t := scheduler.Topology{
		ID: "t", Workers: workers, Stateful: true, States: map[scheduler.Executor]scheduler.State{}, Spread: scheduler.Spread{Above: 100},
	}
	for i, node := range on {
		e := scheduler.Executor{Start: int32(i + 1), End: int32(i + 1)}
		t.Executors, t.States[e] = append(t.Executors, e), state(i)
		at := scheduler.Placement{Executor: e, Slot: scheduler.Slot{Node: string(node), Port: 1}}
		t.Current = append(t.Current, scheduler.Current{Placement: at, Alive: node != 'x'})
	}
	in := scheduler.Input{Topologies: []scheduler.Topology{t}}
	for _, id := range "abcd" {
		in.Supervisors = append(in.Supervisors, scheduler.Supervisor{ID: string(id), Ports: []int32{1, 2}})
	}
	return in
}

// settlesOn checks that executors end up on the nodes that want lists ("-" for none), and that a second pass changes
// nothing.
func settlesOn(t *testing.T, in scheduler.Input, want string) {
	t.Helper()
	for pass := range 2 {
		out, err := scheduler.Schedule(in)
		if err != nil {
			t.Fatal(err)
		}
		o, next := out.Topologies[0], &in.Topologies[0]
		got := []byte("--------")[:len(next.Executors)]
		next.Current, next.Rebalance = nil, false
		for _, p := range o.Placements {
			got[p.Executor.Start-1] = p.Slot.Node[0]
			next.Current = append(next.Current, scheduler.Current{Placement: p, Alive: true})
		}
		if string(got) != want {
			t.Fatalf("pass %d: the executors are on %s, want %s: %+v", pass, got, want, o)
		}
		if pass > 0 && o.Changed {
			t.Fatalf("pass %d: Changed is true, want false: %+v", pass, o)
		}
	}
}

func TestLostStatesAreSpread(t *testing.T) {
	t.Parallel()
	large := [4]uint64{90, 90, 90, 90}
	for name, c := range map[string]struct {
		on, want string
		sizes    [4]uint64
		tune     func(*scheduler.Input)
	}{
		"SmallStatesStayTogether":  {"xxxx", "aaaa", [4]uint64{25, 25, 25, 25}, nil},
		"NoFurtherThanNeeded":      {"xxxx", "abab", [4]uint64{50, 50, 50, 50}, nil},
		"OneEach":                  {"xxxx", "abcd", large, nil},
		"BySize":                   {"xxxx", "bbba", [4]uint64{90, 90, 90, 300}, nil},
		"OneGiantGainsNothing":     {"xxxx", "aaaa", [4]uint64{900, 1, 1}, nil},
		"ASecondLossMovesNoMore":   {"aaax", "aaab", [4]uint64{3: 90}, nil},
		"Off":                      {"xxxx", "aaaa", large, func(in *scheduler.Input) { in.Topologies[0].Spread.Above = 0 }},
		"TheWorkerLimit":           {"xxxx", "abab", large, func(in *scheduler.Input) { in.Topologies[0].Spread.Most = 2 }},
		"AThirdWorkerGainsNothing": {"xxxx", "abab", large, func(in *scheduler.Input) { in.Supervisors[3].Slow = true }},
		"ARebalanceGathers":        {"abcd", "aaaa", [4]uint64{}, func(in *scheduler.Input) { in.Topologies[0].Rebalance = true }},
		"OtherTopologiesComeFirst": {"xxxx", "abab", large, func(in *scheduler.Input) {
			in.Topologies = append(in.Topologies, scheduler.Topology{ID: "other", Workers: 6, Executors: mixed(6, 6, 0).Executors})
		}},
		"ALaterTopologyTakesWhatItLacks": {"abcd", "abcc", [4]uint64{}, func(in *scheduler.Input) {
			in.Topologies = append(in.Topologies, scheduler.Topology{ID: "other", Workers: 5, Executors: mixed(5, 5, 0).Executors})
		}},
		"ALaterTopologyTakesOnlyTheSurplus": {"aabc", "aaaa", [4]uint64{}, func(in *scheduler.Input) {
			in.Topologies = append(in.Topologies, scheduler.Topology{ID: "other", Workers: 9, Executors: mixed(9, 9, 0).Executors})
		}},
		"ANewLeaderKeepsExtraWorkers": {"abcd", "abcd", [4]uint64{}, func(in *scheduler.Input) {
			in.Topologies[0].Stateful, in.Topologies[0].Engines = false, map[scheduler.Executor]scheduler.Engine{{Start: 1, End: 1}: golang}
		}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := keyed(1, c.on, func(e int) scheduler.State { return scheduler.State{Lost: c.sizes[e]} })
			if c.tune != nil {
				c.tune(&in)
			}
			settlesOn(t, in, c.want)
		})
	}
}

func TestStatesGoToSupervisorsWithTheirLayout(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		workers  int
		on, want string
		layouts  [4]int // a and b have 1, c has 2, d has 3
	}{
		"Lost":                {1, "xxxx", "cccc", [4]int{0, 2, 2}},
		"Misplaced":           {1, "aaaa", "cccc", [4]int{0, 2, 2}},
		"FewerWorkers":        {4, "xxxx", "cccc", [4]int{2, 2, 2, 2}},
		"AWorkerForEach":      {1, "xxxx", "dcdc", [4]int{3, 2, 0, 2}},
		"NoneFits":            {1, "xxxx", "----", [4]int{4}},
		"PlacedExecutorsStay": {2, "aaxx", "aa--", [4]int{1, 1, 4, 4}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := keyed(c.workers, c.on, func(e int) scheduler.State { return scheduler.State{Layout: c.layouts[e]} })
			for i := range in.Supervisors {
				in.Supervisors[i].Layout = max(i, 1)
			}
			settlesOn(t, in, c.want)
		})
	}
}
