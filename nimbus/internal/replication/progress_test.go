// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTheProgressOfTasksAddsUpByComponent(t *testing.T) {
	t.Parallel()
	topology := stateapi.Name{Topology: "words", Owner: "alice"}
	work := func(task int32, phase stateapi.Phase, done, total int64) statestore.StateWork {
		name := stateapi.Name{Topology: "words", Owner: "alice", Component: "count", Task: task}
		return statestore.StateWork{State: name, Phase: phase, Done: done << 20, Total: total << 20}
	}
	progress := describeWork([]statestore.StateWork{
		work(0, stateapi.PhaseSaving, 70, 300), work(1, stateapi.PhaseFetching, 100, 300), work(2, stateapi.PhaseFetching, 50, 300),
	})
	rc := New(Config{})
	rc.progress.Store(&recoveryProgress{texts: progress})
	got := rc.withProgress(topology, []problems.State{{Component: "count"}, {Component: "other"}})
	if want := "150 MiB of 600 MiB fetched, 70 MiB of 300 MiB written to disk"; got[0].Progress != want || got[1].Progress != "" {
		t.Errorf("got %+v, want %q for the first", got, want)
	}
}

func TestARecoveryHasStalledOnlyIfItsSupervisorDoesNothing(t *testing.T) {
	t.Parallel()
	count := stateapi.Name{Component: "count"}
	recovering := map[replica.Peer][]stateapi.Name{"a": {count, {Component: "count", Task: 1}}, "b": {{Component: "count", Task: 2}}}
	began := time.Now()
	later := began.Add(stalledAfter)
	seen := advances{}.next(map[replica.Peer]int64{"a": 0, "b": 5}, began)
	if stalled := seen.stalled(recovering, later.Add(-time.Second)); len(stalled) > 0 {
		t.Errorf("too early: %v", stalled)
	}
	seen = seen.next(map[replica.Peer]int64{"a": 0, "b": 6}, later)
	if stalled := seen.stalled(recovering, later)[count]; !slices.Equal(stalled, []string{"a"}) {
		t.Errorf("got %v, want a", stalled)
	}
	seen = seen.next(nil, later).next(map[replica.Peer]int64{"a": 0}, later)
	if stalled := seen.stalled(recovering, later); len(stalled) > 0 {
		t.Errorf("a new recovery has inherited the age of an earlier one: %v", stalled)
	}
}

// reportedWork stands for a cluster state that has only the work of each supervisor.
type reportedWork struct {
	States
	byNode map[string][]statestore.StateWork
}

func (r reportedWork) Inventory(_ context.Context, node string) (statestore.Inventory, error) {
	return statestore.Inventory{Work: r.byNode[node]}, nil
}

func TestOnlyTheStatesOfAMigrationCountAsItsProgress(t *testing.T) {
	t.Parallel()
	on := func(node string) *model.Topology {
		user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {Common: &storm.ComponentCommon{}}}}
		wc := &model.Topology{
			Base:       &storm.StormBase{Name: "wc", ComponentExecutors: map[string]int32{"count": 1}},
			Assignment: &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: node, Port: []int64{6700}}}},
		}
		wc.SetCode(&model.Code{User: user, System: user, Tasks: []string{"count"}})
		return wc
	}
	moving := stateapi.Name{Topology: "wc", Component: "count"}
	rc := &Controller{States: reportedWork{byNode: map[string][]statestore.StateWork{
		"a": {{State: moving, Done: 1}},
		"b": {{State: moving, Done: 20}, {State: stateapi.Name{Topology: "other", Component: "count"}, Done: 300}},
	}}}
	m := &model.Migration{Before: on("a"), After: on("b")}
	rc.followMigration(t.Context(), m)
	if copied := m.Copied.Load(); copied != 20 {
		t.Errorf("%d bytes count as copied", copied)
	}
}
