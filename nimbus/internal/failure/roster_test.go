// SPDX-License-Identifier: Apache-2.0

// This file tests that a supervisor's roster changes nothing in which heartbeats count.

package failure

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/internal/model/modeltest"
	"github.com/gust-stream/gust/thrift/storm"
)

type noScheduling struct{}

func (noScheduling) Schedule() {}

func TestARosterAcceptsOnlyAssignedExecutors(t *testing.T) {
	now := time.Unix(1_000_000, 0)
	m, topology := modeltest.Dataflow("a:1")
	fd := New(Config{Detection: time.Hour}, now)
	fd.Deps = Deps{Model: m, Scheduling: noScheduling{}, Now: func() time.Time { return now }}
	assign := func(nodes ...string) {
		a := &storm.Assignment{NodeHost: map[string]string{"a": "a", "b": "b"}, ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{}}
		for i, node := range nodes {
			a.ExecutorNodePort[storm.ExecutorID{int64(i + 1), int64(i + 1)}] = &storm.NodeInfo{Node: node, Port: []int64{1}}
		}
		m.Update(topology.ID, func(t model.Topology) model.Topology { t.Assignment = a; return t })
	}
	check := func(what string, stamp int32, tasks []int32, want ...int64) {
		t.Helper()
		before := now
		now = now.Add(time.Second)
		hb := &storm.SupervisorWorkerHeartbeat{StormID: topology.ID, TimeSecs: stamp}
		for _, task := range tasks {
			hb.Executors = append(hb.Executors, &storm.ExecutorInfo{TaskStart: task, TaskEnd: task})
		}
		fd.SupervisorHeartbeat(&storm.SupervisorWorkerHeartbeats{SupervisorID: "a", WorkerHeartbeats: []*storm.SupervisorWorkerHeartbeat{hb}})
		heard := slices.DeleteFunc([]int64{1, 2, 3}, func(task int64) bool { return !fd.HeardSince(topology.ID, storm.ExecutorID{task, task}, before) })
		if !slices.Equal(heard, want) {
			t.Errorf("%s: the tasks %v are heard, want %v", what, heard, want)
		}
	}
	assign("a", "a", "b")
	check("the first heartbeat", 1, []int32{1, 2}, 1, 2)
	if len(fd.roster("a")) != 1 {
		t.Fatal("the supervisor has no roster")
	}
	check("the same worker", 2, []int32{1, 2}, 1, 2)
	check("the same timestamp", 2, []int32{1, 2})
	check("a foreign executor", 3, []int32{1, 3}, 1)
	check("a foreign executor again", 4, []int32{1, 3}, 1)
	check("the first worker again", 5, []int32{1, 2}, 1, 2)
	fd.Reset(now, 0)
	check("after a takeover", 6, []int32{1, 2}, 1, 2)
	assign("a", "b", "b")
	check("after a reassignment", 7, []int32{1, 2}, 1)
	fd.SupervisorHeartbeat(&storm.SupervisorWorkerHeartbeats{SupervisorID: "a", WorkerHeartbeats: []*storm.SupervisorWorkerHeartbeat{nil}})
	check("after an empty heartbeat", 8, []int32{1}, 1)
}
