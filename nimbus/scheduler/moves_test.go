// SPDX-License-Identifier: Apache-2.0

package scheduler_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/nimbus/scheduler"
)

func TestMigratedExecutorsStayAndSlowSupervisorsAreUsedLast(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		lost  string
		quick []int32 // ports of the supervisor that is not slow
		want  map[string]int
	}{
		"NothingIsUndone":  {"", []int32{1}, map[string]int{"a:1 java": 1, "b:1 go": 4, "c:1 go": 1}},
		"OnlyTheLostMoves": {"c", []int32{1}, map[string]int{"a:1 java": 1, "b:1 go": 4, "quick:1 go": 1}},
		"SlowBeforeNone":   {"c", nil, map[string]int{"a:1 java": 1, "b:1 go": 4, "slow:1 go": 1}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			topology := mixed(2, 6, 5)
			topology.Moves = true
			nodes := map[scheduler.Engine]string{"": "a", golang: "c"}
			for _, e := range topology.Executors {
				node := nodes[topology.Engines[e]]
				nodes[topology.Engines[e]] = "b"
				topology.Current = append(topology.Current, scheduler.Current{
					Executor: e, Slot: scheduler.Slot{Node: node, Port: 1}, Alive: node != c.lost,
				})
			}
			out, err := scheduler.Schedule(scheduler.Input{Topologies: []scheduler.Topology{topology}, Supervisors: []scheduler.Supervisor{
				{ID: "a", Ports: []int32{1}},
				{ID: "b", Ports: []int32{1}},
				{ID: "c", Ports: []int32{1}},
				{ID: "quick", Ports: c.quick},
				{ID: "slow", Ports: []int32{1, 2, 3}, Slow: true},
			}})
			if err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(c.want, layout(topology, out.Topologies[0])); diff != "" {
				t.Error(diff)
			}
		})
	}
}
