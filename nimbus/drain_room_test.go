// SPDX-License-Identifier: Apache-2.0

// Tests of drains that lack room.

package nimbus_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestADrainSumsTheMemoryOfItsStates(t *testing.T) {
	t.Parallel()
	s := spread{Site: nimbustest.Start(t, nimbustest.Options{}), t: t}
	c := s.Client(t)
	s.Supervisor(t, "a", 1, 2)
	var inventory statestore.Inventory
	for _, name := range []string{"one", "two"} {
		id := nimbustest.Submit(t, c, name, config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
		nimbustest.Until(t, name+" is placed", func() bool {
			summary, err := c.GetTopologySummary(t.Context(), id)
			return err == nil && summary.NumWorkers == 1
		})
		inventory.Components = append(inventory.Components,
			statestore.StateComponent{Topology: name, Component: "count", Tasks: 1, Here: []int32{0}, Bytes: 600 << 20})
	}
	testbed.Must(t, statestore.New(s.State).SetInventory(t.Context(), "a", inventory))
	withRoomForOne := func(id string) {
		s.Supervisor(t, id, 1, 2)
		testbed.Must(t, monitor.Room{Supervisor: id, StateFree: new(uint64(1000 << 20))}.Report(t.Context(), c))
	}
	withRoomForOne("b")
	_, err := s.drain(machines.Request{Host: "a", DryRun: true})
	expectError(t, err, "the memory for its keyed state")
	if err != nil && strings.Count(err.Error(), "cannot move") != 1 {
		t.Errorf("one of the workers fits, but: %v", err)
	}
	withRoomForOne("c")
	testbed.Must(t, errorOf(s.drain(machines.Request{Host: "a", DryRun: true})))
}

func TestADrainThatCannotGoOnIsAProblem(t *testing.T) {
	t.Parallel()
	for _, remedy := range []string{"add a supervisor", "gust drain a --undo"} {
		t.Run(remedy, func(t *testing.T) {
			t.Parallel()
			s := newSpread(t, "off")
			c := s.Client(t)
			nimbustest.Submit(t, c, "filler", config.Conf{config.TopologyWorkers: int64(2)}, nimbustest.WordCount(1, 1, 1))
			nimbustest.Until(t, "the free slots are taken", func() bool { return errorOf(s.drain(machines.Request{Host: "a", DryRun: true})) != nil })
			testbed.Must(t, errorOf(s.drain(machines.Request{Host: "a", Force: true})))
			var found monitor.Problem
			stuck := func() bool {
				overview, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
				testbed.Must(t, err)
				i := slices.IndexFunc(overview.Problems, func(p monitor.Problem) bool { return p.Kind == "drain-stuck" })
				if i >= 0 {
					found = overview.Problems[i]
				}
				return i >= 0
			}
			nimbustest.Until(t, "the drain is a problem", stuck)
			if !strings.Contains(found.Why, "free slot") || !strings.Contains(found.Advice, remedy) {
				t.Errorf("%+v", found)
			}
			if remedy == "add a supervisor" {
				s.Supervisor(t, "c", 1, 2)
				s.awaitDrain("the machine is empty", func(d machines.Drain) bool { return d.Workers == 0 })
			} else {
				testbed.Must(t, errorOf(s.drain(machines.Request{Host: "a", Undo: true})))
			}
			nimbustest.Until(t, "the problem ends", func() bool { return !stuck() })
		})
	}
}
