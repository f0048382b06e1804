// SPDX-License-Identifier: Apache-2.0

package model_test

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestADataflowRunsNoReporters(t *testing.T) {
	t.Parallel()
	for want, reporters := range [][]any{{}, {map[string]any{"class": "org.apache.storm.metrics2.reporters.CsvStormReporter"}}} {
		c := model.Code{Conf: config.Conf{config.GustTopologyWorkerEngine: topology.DataflowEngine, config.TopologyMetricsReporters: reporters}}
		if got := c.Unsupported(); len(got) != want {
			t.Errorf("%v: got %v", reporters, got)
		}
	}
}

func TestPlacedBefore(t *testing.T) {
	t.Parallel()
	now := time.Now()
	a := storm.NewAssignment()
	old, future, none := storm.ExecutorID{1, 1}, storm.ExecutorID{2, 2}, storm.ExecutorID{3, 3}
	for _, e := range []storm.ExecutorID{old, future, none} {
		a.ExecutorNodePort[e] = &storm.NodeInfo{Node: "n", Port: []int64{1}}
	}
	a.ExecutorStartTimeSecs = map[storm.ExecutorID]int64{old: now.Unix() - 100, future: now.Unix() + 1000} // the clock was set back since
	placed := model.PlacedBefore(a, now)
	if age := now.Sub(placed[old]); age != 100*time.Second {
		t.Errorf("an executor of 100 s ago was placed %v ago", age)
	}
	if age := now.Sub(placed[future]); age != 0 {
		t.Errorf("an executor of the future was placed %v ago", age)
	}
	if age := now.Sub(placed[none]); age < time.Hour {
		t.Errorf("an executor without a time was placed %v ago", age)
	}
}

// TestStatesLiveWithTheirTasks checks that a state is found by its task's index within the component, not by the task id.
func TestStatesLiveWithTheirTasks(t *testing.T) {
	t.Parallel()
	state := &model.Topology{
		Base: &storm.StormBase{ComponentExecutors: map[string]int32{"$checkpointspout": 1, "__acker": 1, "count": 3}},
		Assignment: &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{
			{1, 1}: {Node: "a"}, {2, 2}: {Node: "b"}, {3, 4}: {Node: "c"}, {5, 6}: {Node: "d"},
		}},
	}
	state.SetCode(&model.Code{Conf: config.Conf{}, Tasks: topology.Tasks{"$checkpointspout", "__acker", "count", "count", "count", "count", "count", "split"}})
	var got []replica.Peer
	for _, component := range []string{"count", "count/window", "split", "gone"} {
		for task := range int32(6) {
			got = append(got, state.NodeOfState(&stateapi.Definition{Component: component, Task: task}))
		}
	}
	want := []replica.Peer{"c", "c", "d", "d", "", "", "c", "c", "d", "d", "", "", "", "", "", "", "", "", "", "", "", "", "", ""}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("nodes of states (-want +have):\n%s", diff)
	}
}
