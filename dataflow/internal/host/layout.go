// SPDX-License-Identifier: Apache-2.0

package host

// This file translates between Storm's task ids and assignments, and the engine's stages and placements.

import (
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/worker"
)

// layout numbers the tasks of one replica.
type layout struct {
	graph   *graph.Graph
	replica int
	first   []int32 // the id of each stage's first task
}

// newLayout returns the layout of the replica or the site to which a worker's executors belong. It checks that the graph is the one that was submitted.
func newLayout(whole *graph.Graph, s *worker.Setup) (*layout, error) {
	const advice = "the program must build the same dataflow in every process, but a worker has other arguments and another environment"
	g, want := partWith(whole, s.Tasks[s.Executors[0][0]-1]), 0
	for _, part := range whole.Running() {
		want += len(part.Stages) * part.Replicas
	}
	submitted, l := topology.StagesOf(s.Topology), &layout{graph: g}
	if len(submitted) != want {
		return nil, fmt.Errorf("the dataflow was submitted with %d stages and has %d in this worker; %s", len(submitted), want, advice)
	}
	for _, stage := range submitted {
		if stage.Component == s.Tasks[s.Executors[0][0]-1] {
			l.replica = stage.Replica
		}
	}
	for i := range g.Stages {
		own := &g.Stages[i]
		id := topology.StageComponent(own.Name, l.replica)
		if !slices.ContainsFunc(submitted, func(s topology.Stage) bool {
			return s.Component == id && s.Tasks == int32(own.Tasks) && s.StateLabel == labelOf(own)
		}) {
			return nil, fmt.Errorf("operator %q of this worker differs from what was submitted; %s", own.Name, advice)
		}
		l.first = append(l.first, int32(slices.Index(s.Tasks, id)+1))
	}
	return l, l.check(s.Executors)
}

// component returns the id of a stage's component.
func (l *layout) component(stage int) string {
	return topology.StageComponent(l.graph.Stages[stage].Name, l.replica)
}

// stageOf returns the stage of a task id, or -1 if the task is not of this replica.
func (l *layout) stageOf(task int32) int {
	for stage, first := range l.first {
		if task >= first && int(task-first) < l.graph.Stages[stage].Tasks {
			return stage
		}
	}
	return -1
}

// check refuses executors of the other replica.
func (l *layout) check(executors []worker.Executor) error {
	if slices.ContainsFunc(executors, func(e worker.Executor) bool { return l.stageOf(e[0]) < 0 }) {
		return errors.New("this worker was assigned tasks of both replicas of the dataflow, and can run only one; each replica needs workers of its own")
	}
	return nil
}

// place returns the placement that an assignment amounts to, and the addresses of the replica's other workers. It returns false if a
// task has no worker.
func (l *layout) place(self engine.Worker, own []worker.Executor, peers map[int32]worker.Peer) (engine.Placement, map[engine.Worker]string, bool) {
	placement, addrs := make(engine.Placement, len(l.first)), map[engine.Worker]string{}
	for stage, first := range l.first {
		placement[stage] = make([]engine.Worker, l.graph.Stages[stage].Tasks)
		for i := range placement[stage] {
			task := first + int32(i)
			peer, remote := peers[task]
			switch name := slotName(peer.Node, int(peer.Port)); {
			case remote:
				placement[stage][i], addrs[name] = name, peer.Addr
			case slices.ContainsFunc(own, func(e worker.Executor) bool { return e[0] <= task && task <= e[1] }):
				placement[stage][i] = self
			default:
				return nil, nil, false
			}
		}
	}
	return placement, addrs, true
}

func slotName(node string, port int) engine.Worker {
	return engine.Worker(node + ":" + strconv.Itoa(port))
}
