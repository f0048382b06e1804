// SPDX-License-Identifier: Apache-2.0

package scheduling

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

func onPort(task, port int32) scheduler.Placement {
	return scheduler.Placement{Executor: scheduler.Executor{Start: task, End: task}, Slot: scheduler.Slot{Node: "n", Port: port}}
}

// vetTopology returns a topology whose executors 1 and 2 run on Java, and 3 on Go.
func vetTopology(id string, running ...scheduler.Placement) model.RoundTopology {
	t := &model.Topology{
		ID: id, Components: map[storm.ExecutorID]string{{1, 1}: "java", {2, 2}: "java", {3, 3}: "shell"},
		Engines: map[scheduler.Executor]scheduler.Engine{{Start: 3, End: 3}: "go"}, Assignment: storm.NewAssignment(),
	}
	for _, p := range running {
		t.Assignment.ExecutorNodePort[executorID(p.Executor)] = model.Slot{Node: "n", Port: int64(p.Slot.Port)}.NodeInfo()
	}
	return model.RoundTopology{Topology: t, Running: running}
}

func TestVet(t *testing.T) {
	t.Parallel()
	type placed = []scheduler.Placement
	// Topology a runs on port 1 and on port 9, which is no longer offered. Topology b runs on port 2, and c is new.
	round := &model.Round{
		Supervisors: []model.RoundSupervisor{{ID: "n", Ports: []int32{1, 2, 3, 4}}},
		Topologies:  []model.RoundTopology{vetTopology("a", onPort(1, 1), onPort(2, 9)), vetTopology("b", onPort(1, 2)), vetTopology("c")},
	}
	for name, c := range map[string]struct {
		a, b, c placed
		want    map[string]string
	}{
		"Unchanged":       {a: placed{onPort(1, 1), onPort(2, 9)}, b: placed{onPort(1, 2)}, c: placed{onPort(1, 3), onPort(2, 3), onPort(3, 4)}},
		"Swapped":         {a: placed{onPort(1, 2)}, b: placed{onPort(1, 1)}},
		"Evicted":         {c: placed{onPort(1, 1)}},
		"UnknownSlot":     {c: placed{onPort(1, 7)}, want: map[string]string{"c": "no supervisor offers slot n:7"}},
		"OrphanedSlot":    {c: placed{onPort(1, 9)}, want: map[string]string{"c": "no supervisor offers slot n:9"}},
		"UnknownExecutor": {c: placed{onPort(4, 3)}, want: map[string]string{"c": "no executor [4-4]"}},
		"Twice":           {c: placed{onPort(1, 3), onPort(1, 4)}, want: map[string]string{"c": "[1-1] is assigned twice"}},
		"Engines":         {c: placed{onPort(1, 3), onPort(3, 3)}, want: map[string]string{"c": "java and shell share slot n:3"}},
		"TakenSlot":       {b: placed{onPort(1, 2)}, c: placed{onPort(1, 2)}, want: map[string]string{"c": "would also serve topology b"}},
		"SameFreeSlot":    {b: placed{onPort(1, 3)}, c: placed{onPort(1, 3)}, want: map[string]string{"b": "topology c", "c": "topology b"}},
		"Chain": {
			a: placed{onPort(1, 7)}, b: placed{onPort(1, 1)}, c: placed{onPort(1, 2)},
			want: map[string]string{"a": "n:7", "b": "n:1 would also serve topology a", "c": "n:2 would also serve topology b"},
		},
	} {
		got := vet(round, map[string]model.Proposal{"a": {Placements: c.a}, "b": {Placements: c.b}, "c": {Placements: c.c}})
		if len(got) != len(c.want) {
			t.Errorf("%s: refused are %v", name, got)
		}
		for id, want := range c.want {
			if !strings.Contains(got[id], want) {
				t.Errorf("%s: the reason for %s is %q, want %q", name, id, got[id], want)
			}
		}
	}
}
