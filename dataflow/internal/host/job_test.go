// SPDX-License-Identifier: Apache-2.0

package host

// This file follows a job from its topology, through Nimbus's decisions, to a worker's placement and statistics.

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
	engines "github.com/gust-stream/gust/topology/engine"
	"github.com/gust-stream/gust/worker"
)

// twice has these task ids: counts 1 and 2, counts@2 3 and 4, in 5, in@2 6, out 7, out@2 8.
func twice() *graph.Graph {
	return &graph.Graph{
		Name: "flow", Replicas: 2,
		Stages: []graph.Stage{
			{Name: "in", Kind: graph.Source, Tasks: 1},
			{Name: "counts", Kind: graph.Keyed, Tasks: 2, StateType: strings.Repeat("ä", 300)},
			{Name: "out", Kind: graph.Sink, Tasks: 1},
		},
		Edges: []graph.Edge{{From: 0, To: 1, Routing: graph.ByKey}, {From: 0, To: 1, Input: 1, Routing: graph.ByKey}, {From: 1, To: 2, Routing: graph.Forward}},
	}
}

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// submitted returns what a worker of the graph is given, with more in the conf.
func submitted(g *graph.Graph, more config.Conf, executors ...worker.Executor) *worker.Setup {
	t := (&Job{Graph: g}).Topology(g.Name, 1)
	conf := config.Merge(config.Merge(must(config.Builtin()), must(config.ParseJSON(must(json.Marshal(t.Conf()))))), more)
	system := must(topology.System(conf, must(topology.Normalize(conf, must(t.Storm())))))
	return &worker.Setup{Conf: conf, Topology: system, Tasks: must(topology.TasksOf(system)), Executors: executors}
}

func TestNimbusDecides(t *testing.T) {
	t.Parallel()
	s := submitted(twice(), nil)
	plan := must(engines.Decide(engines.Input{Conf: s.Conf, Topology: s.Topology}))
	for _, component := range s.Tasks {
		if plan.Components[component].Engine != engines.Go {
			t.Errorf("%s runs on %v", component, plan.Components[component])
		}
	}
	if got := fmt.Sprint(s.Tasks); got != "[counts counts counts@2 counts@2 in in@2 out out@2]" {
		t.Errorf("the tasks are %s", got)
	}
	if stage := topology.StagesOf(s.Topology)[1]; stage.Replica != 1 || stage.Name != "counts" || len(stage.StateLabel) > stateapi.MaxLabel {
		t.Errorf("the second stage is %+v", stage)
	}
	needs := topology.WorkerResources(s.Topology, must(topology.RequestsOf(s.Conf, s.Topology)), []string{"in", "counts"}, 0)
	if needs.GetMemOnHeap() != 644 {
		t.Errorf("a worker with two tasks gets %v MB", needs.GetMemOnHeap())
	}
	for key, value := range map[string]any{
		config.GustTopologyWorkerEngine: "java", config.GustTopologySites: map[string]any{"in": "east"}, config.TopologyWorkers: int64(1),
		config.TopologyMaxTaskParallelism: int64(1),
		config.GustStateOnChange:          "drop", config.TopologyEventloggerExecutors: int64(1), config.GustTopologySplitHeadroom: int64(2),
	} {
		s := submitted(twice(), config.Conf{key: value})
		if _, err := engines.Decide(engines.Input{Conf: s.Conf, Topology: s.Topology}); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("with %s set to %v: %v", key, value, err)
		}
	}
}

func TestWorkerSeesOneReplica(t *testing.T) {
	t.Parallel()
	own := []worker.Executor{{3, 3}, {6, 6}}
	l := must(newLayout(twice(), submitted(twice(), nil, own...)))
	near, far := worker.Peer{Node: "b", Port: 1, Addr: "b:1"}, worker.Peer{Node: "c", Port: 1, Addr: "c:1"}
	peers := map[int32]worker.Peer{1: far, 2: far, 4: near, 5: far, 7: far, 8: near}
	placement, addrs, complete := l.place("a:1", own, peers)
	if got := fmt.Sprint(l.replica, placement, addrs, complete); got != "1 [[a:1] [a:1 b:1] [b:1]] map[b:1:b:1] true" {
		t.Errorf("the worker sees %s", got)
	}
	delete(peers, 8)
	if _, _, complete := l.place("a:1", own, peers); complete {
		t.Error("an assignment without the sink is complete")
	}
	if _, err := newLayout(twice(), submitted(twice(), nil, worker.Executor{1, 1}, worker.Executor{3, 3})); err == nil {
		t.Error("a worker runs both replicas")
	}
	other := twice()
	other.Stages[1].StateType += "!"
	if _, err := newLayout(other, submitted(twice(), nil, own...)); err == nil || !strings.Contains(err.Error(), `operator "counts"`) {
		t.Errorf("a worker with another graph: %v", err)
	}
}

func TestStatisticsAreThoseOfExecutors(t *testing.T) {
	t.Parallel()
	both := worker.Executor{1, 2}
	s := submitted(twice(), nil, both)
	m, now := newMeters(must(newLayout(twice(), s)), s.Conf), time.Now()
	task := func(index int, in int64) engine.TaskStats {
		return engine.TaskStats{Stage: 1, Index: index, In: in, Out: in / 10, Busy: time.Duration(in) * time.Millisecond}
	}
	m.render(s.Executors, []engine.TaskStats{task(0, 10)}, now)
	stats := m.render(s.Executors, []engine.TaskStats{task(0, 30), task(1, 20)}, now.Add(time.Minute))[both]
	if emitted := stats.Emitted[":all-time"][stream]; emitted != 5 {
		t.Errorf("emitted %d", emitted)
	}
	bolt := stats.Specific.Bolt
	if len(bolt.Executed["600"]) != 1 {
		t.Fatalf("executed %v", bolt.Executed)
	}
	for from, executed := range bolt.Executed["600"] {
		if from.ComponentId != "in" || executed != 50 || bolt.ExecuteMsAvg["600"][from] != 1 {
			t.Errorf("executed %d from %s in %v ms each", executed, from.ComponentId, bolt.ExecuteMsAvg["600"][from])
		}
	}
}

func TestEachInputOfAStageHasItsOwnStatistics(t *testing.T) {
	t.Parallel()
	g := twice()
	g.Edges = append(g.Edges, graph.Edge{From: 0, To: 2, Routing: graph.Forward})
	out := worker.Executor{7, 7}
	s := submitted(g, nil, out)
	m := newMeters(must(newLayout(g, s)), s.Conf)
	task := engine.TaskStats{Stage: 2, In: 40, Received: map[int]int64{0: 30, 1: 10}, Busy: 80 * time.Millisecond}
	bolt := m.render(s.Executors, []engine.TaskStats{task}, time.Now())[out].Specific.Bolt
	want := map[string]int64{"in": 30, "counts": 10}
	if len(bolt.Executed[":all-time"]) != len(want) {
		t.Fatalf("executed %v", bolt.Executed)
	}
	for from, executed := range bolt.Executed[":all-time"] {
		if took := bolt.ExecuteMsAvg[":all-time"][from]; executed != want[from.ComponentId] || took != 2 {
			t.Errorf("executed %d from %s in %v ms each", executed, from.ComponentId, took)
		}
	}
}

func TestSubmitsHaveDifferentOrigins(t *testing.T) {
	t.Parallel()
	east, west := config.Conf{config.NimbusSeeds: []any{"east"}}, config.Conf{config.NimbusSeeds: []any{"west"}}
	if first := clusterOrigin("flow-1-100", east); first == clusterOrigin("flow-1-101", east) || first == clusterOrigin("flow-1-100", west) {
		t.Errorf("two submits have the origin %s", first)
	}
}
