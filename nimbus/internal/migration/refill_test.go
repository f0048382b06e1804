// SPDX-License-Identifier: Apache-2.0

// Tests of the decisions on what moves to a machine that has returned.

package migration

import (
	"fmt"
	"slices"
	"testing"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/thrift/storm"
)

func runningOn(id string, slots ...string) *model.Topology {
	_, topology := modeltest.Dataflow(slots...)
	topology.ID = id
	topology.Base.NumWorkers = int32(len(slots))
	return topology
}

func TestAnIdleContainerGetsAWorkerOfASmallTopology(t *testing.T) {
	for want, topologies := range map[string][]*model.Topology{
		"[{z {a 3} {c 1}}]": {runningOn("x", "a:1", "b:1"), runningOn("y", "a:2", "b:2"), runningOn("z", "a:3")},
		"[{y {b 2} {d 1}}]": {runningOn("x", "c:1", "b:1"), runningOn("y", "b:2")},
		"[]":                {runningOn("x", "a:1"), runningOn("y", "b:1")},
	} {
		moves := planSpread(topologies, map[string][]int64{"c": {2, 1}, "d": {1}}, model.UsedPorts(topologies))
		if got := fmt.Sprint(moves); got != want {
			t.Errorf("%s, want %s", got, want)
		}
	}
}

func TestIdleSupervisorsAreRefilledAsInStorm(t *testing.T) {
	on := runningOn
	for name, c := range map[string]struct {
		topologies         []*model.Topology
		supervisors, limit int
		want               string
	}{
		"an even share":      {[]*model.Topology{on("x", "a:1", "a:2", "a:3", "a:4")}, 2, 0, "[{x {a 4} {c 1}} {x {a 3} {c 2}}]"},
		"the limit":          {[]*model.Topology{on("x", "a:1", "a:2", "a:3", "a:4")}, 2, 1, "[{x {a 4} {c 1}}]"},
		"turns":              {[]*model.Topology{on("y", "b:1", "b:2", "b:3", "b:4"), on("x", "a:1", "a:2", "a:3", "a:4")}, 2, 0, "[{x {a 4} {c 1}} {y {b 4} {c 2}}]"},
		"too few workers":    {[]*model.Topology{on("x", "a:1", "a:2")}, 3, 0, "[]"},
		"no source is empty": {[]*model.Topology{on("x", "a:1", "b:1")}, 2, 0, "[]"},
		"a tie":              {[]*model.Topology{on("x", "b:1", "b:2", "a:1", "a:2")}, 3, 0, "[{x {a 2} {c 1}}]"},
		"none is idle":       {[]*model.Topology{on("x", "a:1", "a:2", "a:3", "c:1")}, 2, 0, "[]"},
	} {
		moves := planRefill(c.topologies, map[string][]int64{"c": {2, 1}}, model.UsedPorts(c.topologies), c.supervisors, c.limit)
		if got := fmt.Sprint(moves); got != c.want {
			t.Errorf("%s: %s, want %s", name, got, c.want)
		}
	}
}

func TestADataflowRegainsOnlyMissingWorkers(t *testing.T) {
	_, flow := modeltest.Dataflow("a:1", "a:1", "b:1", "b:2")
	if shares := planRegain(flow, 0, 2); len(shares) != 1 || !slices.Equal(shares[0], []storm.ExecutorID{{2, 2}}) {
		t.Errorf("the replica with one worker gives %v", shares)
	}
	if shares := slices.Concat(planRegain(flow, 0, 1), planRegain(flow, 1, 2), planRegain(flow, 1, 3)); len(shares) > 0 {
		t.Errorf("replicas that have their workers, or no task to spare, give %v", shares)
	}
}
