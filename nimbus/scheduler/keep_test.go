// SPDX-License-Identifier: Apache-2.0

// This file tests that a rebalance keeps as many workers as it can.

package scheduler_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/nimbus/scheduler/schedulertest"
)

// keepOf schedules an input whose topology i is rebalanced, and returns the output with and the outcome without KeepWorkers.
func keepOf(t *testing.T, in scheduler.Input, i int, keep scheduler.Keep) (out scheduler.Output, plain scheduler.Outcome) {
	t.Helper()
	in.Topologies[i].Rebalance = true
	out, err := scheduler.Schedule(in)
	if err != nil {
		t.Fatal(err)
	}
	plain = out.Topologies[i]
	out.Topologies[i] = scheduler.KeepWorkers(&in, &out, i, keep)
	return out, plain
}

// workersText writes a worker as its slot and its executors: "a1:1,2-3".
func workersText(placements []scheduler.Placement) []string {
	bySlot := map[string][]string{}
	for _, p := range placements {
		slot, text := fmt.Sprint(p.Slot.Node, p.Slot.Port), strconv.Itoa(int(p.Executor.Start))
		if p.Executor.End != p.Executor.Start {
			text += fmt.Sprint("-", p.Executor.End)
		}
		bySlot[slot] = append(bySlot[slot], text)
	}
	var workers []string
	for _, slot := range slices.Sorted(maps.Keys(bySlot)) {
		workers = append(workers, slot+":"+strings.Join(bySlot[slot], ","))
	}
	return workers
}

func TestKeepWorkers(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		nodes          string // a letter for each port
		workers        int
		keep           scheduler.Keep
		stateful       bool
		current, wants string
	}{
		"Nothing":       {"aabbcc", 2, scheduler.KeepLoad, false, "b2:1,2 c1:3,4", "b2:1,2 c1:3,4"},
		"OneOfFour":     {"aaabbb", 4, scheduler.KeepSpread, false, "a1:1,6 a2:2-3,7 b1:4,8 b2:5,9", "a1:1,6 a3:2,3,7 b1:4,8 b2:5,9"},
		"NoFreePort":    {"ab", 2, scheduler.KeepSpread, false, "a1:1,4 b1:2-3,5", "a1:1,4 b1:2,3,5"},
		"NewMachine":    {"aabb", 2, scheduler.KeepLoad, false, "a1:1,3 a2:2,4", "a1:1,3 b1:2,4"},
		"EmptierNode":   {"abbb", 1, scheduler.KeepLoad, false, "a1:1,2", "b1:1,2"},
		"LoadIgnored":   {"abbb", 1, scheduler.KeepSpread, false, "a1:1,2", "a1:1,2"},
		"OneMoreWorker": {"aabbccdd", 4, scheduler.KeepSpread, false, "a1:1,4,7 b1:2,5 c1:3,6", "a2:1,7 b1:2,5 c1:3,6 d1:4"},
		"StateStays":    {"aabb", 2, scheduler.KeepSpread, true, "a1:1-2 b1:3-4", "a2:1,2 b2:3,4"},
		"OnlyPorts":     {"aa", 2, scheduler.KeepPorts, false, "a1:2,4 a2:1,3", "a1:2,4 a2:1,3"},
	} {
		in := scheduler.Input{Topologies: []scheduler.Topology{{ID: "t", Workers: c.workers, Stateful: c.stateful, States: map[scheduler.Executor]scheduler.State{}}}}
		for _, id := range slices.Compact(strings.Split(c.nodes, "")) {
			in.Supervisors = append(in.Supervisors, scheduler.Supervisor{ID: id, Ports: []int32{1, 2, 3}[:strings.Count(c.nodes, id)]})
		}
		topology := &in.Topologies[0]
		for worker := range strings.FieldsSeq(c.current) {
			for text := range strings.SplitSeq(worker[3:], ",") {
				first, _ := strconv.Atoi(text[:1])
				last, _ := strconv.Atoi(text[len(text)-1:])
				at := scheduler.Placement{Executor: scheduler.Executor{Start: int32(first), End: int32(last)}, Slot: scheduler.Slot{Node: worker[:1], Port: int32(worker[1] - '0')}}
				topology.Current = append(topology.Current, scheduler.Current{Placement: at, Alive: true})
				for task := at.Executor.Start; task <= at.Executor.End; task++ { // each task gets an executor of its own
					e := scheduler.Executor{Start: task, End: task}
					if topology.Executors = append(topology.Executors, e); c.stateful {
						topology.States[e] = scheduler.State{}
					}
				}
			}
		}
		out, _ := keepOf(t, in, 0, c.keep)
		if got := strings.Join(workersText(out.Topologies[0].Placements), " "); got != c.wants || out.Topologies[0].Changed != (c.wants != c.current) {
			t.Errorf("%s: %s, want %s", name, got, c.wants)
		}
	}
}

func TestKeepWorkersOnGeneratedClusters(t *testing.T) {
	t.Parallel()
	for seed := range uint64(1000) {
		c, err := schedulertest.Generate(rand.New(rand.NewPCG(seed, 8)))
		if err != nil {
			t.Fatal(err)
		}
		in, keep := c.Input(), scheduler.Keep(seed%3)
		if len(in.Topologies) == 0 {
			continue
		}
		out, plain := keepOf(t, in, 0, keep)
		kept, owners, sizes := out.Topologies[0], map[scheduler.Slot]int{}, map[scheduler.Slot]int{}
		for i, o := range slices.Backward(out.Topologies) {
			for _, p := range o.Placements {
				if other, taken := owners[p.Slot]; taken && other != i {
					t.Fatalf("seed %d: %v serves two topologies", seed, p.Slot)
				}
				if owners[p.Slot] = i; i == 0 {
					sizes[p.Slot]++
				}
			}
		}
		if !slices.EqualFunc(kept.Placements, plain.Placements, func(a, b scheduler.Placement) bool { return a.Executor == b.Executor }) || len(sizes) != plain.Workers {
			t.Fatalf("seed %d: %v became %v", seed, workersText(plain.Placements), workersText(kept.Placements))
		}
		if counts := slices.Sorted(maps.Values(sizes)); len(counts) > 0 && counts[len(counts)-1]-counts[0] > 1 {
			t.Fatalf("seed %d: uneven workers %v", seed, workersText(kept.Placements))
		}
		// A new leader repeats a rebalance, which must then change nothing.
		in.Topologies[0].Current = nil
		for _, p := range kept.Placements {
			in.Topologies[0].Current = append(in.Topologies[0].Current, scheduler.Current{Placement: p, Alive: true})
		}
		if again, _ := keepOf(t, in, 0, keep); len(in.Topologies) == 1 && again.Topologies[0].Changed {
			t.Fatalf("seed %d: %v became %v", seed, workersText(kept.Placements), workersText(again.Topologies[0].Placements))
		}
	}
}
