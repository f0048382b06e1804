// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"math"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

// TestAStateGoesWhereItFits schedules one executor with a state of 800 bytes, which is on the lost supervisor x or is being recovered on a.
func TestAStateGoesWhereItFits(t *testing.T) {
	t.Parallel()
	type rooms = map[string]model.StateRoom
	stalled := model.StateRoom{Free: 10, Stalled: []string{"t"}}
	for name, c := range map[string]struct {
		on, want string
		rooms    rooms
	}{
		"no reports":                    {"x", "a", nil},
		"only one has room":             {"x", "c", rooms{"a": {Free: 799}, "b": {Free: 10}, "c": {Free: 1000, Tight: true}}},
		"one is not nearly full":        {"x", "b", rooms{"a": {Free: 5000, Tight: true}, "b": {Free: 1000}, "c": {Free: 10}}},
		"a full disk":                   {"x", "c", rooms{"a": {Free: 5000, DiskFull: true}, "b": {Free: 5000, DiskFull: true}, "c": {Free: 1000, Tight: true}}},
		"none has room":                 {"x", "b", rooms{"a": {Free: 1}, "b": {Free: 500}, "c": {Free: 2}}},
		"stalled, and no room":          {"a", "a", rooms{"a": stalled, "b": {Free: 500}, "c": {Free: 2}}},
		"stalled, and room on one":      {"a", "c", rooms{"a": stalled, "b": {Free: 500}, "c": {Free: 1000}}},
		"a recovery that is proceeding": {"a", "a", rooms{"a": {Free: 10, Tight: true}}},
	} {
		e := scheduler.Executor{Start: 1, End: 1}
		w := scheduler.Topology{ID: "t", Workers: 1, Executors: []scheduler.Executor{e}, Stateful: true, Spread: scheduler.Spread{Above: 1 << 20}}
		w.Current = []scheduler.Current{{Executor: e, Slot: scheduler.Slot{Node: c.on, Port: 1}, Alive: c.on != "x"}}
		if c.on == "x" {
			w.States = map[scheduler.Executor]scheduler.State{e: {Lost: 800}}
		}
		in := scheduler.Input{Topologies: []scheduler.Topology{w}}
		for _, id := range []string{"a", "b", "c"} {
			in.Supervisors = append(in.Supervisors, scheduler.Supervisor{ID: id, Ports: []int32{1, 2}})
		}
		p := newPlacement(&in, func(node string) model.StateRoom {
			if room, ok := c.rooms[node]; ok {
				return room
			}
			return model.StateRoom{Free: math.MaxUint64}
		})
		p.releaseStalled(&in.Topologies[0], "t", map[scheduler.Executor]executorSize{e: {bytes: 800, elsewhere: true}})
		p.avoidFull()
		out, err := scheduler.Schedule(in)
		if err != nil {
			t.Fatal(err)
		}
		if placed := out.Topologies[0].Placements; len(placed) != 1 || placed[0].Slot.Node != c.want {
			t.Errorf("%s: placed as %v, want on %s", name, placed, c.want)
		}
	}
}
