// SPDX-License-Identifier: Apache-2.0

// This file tests that the remembered floor of a topology's heartbeats never hides a silent executor.

package failure

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAFloorHidesNoSilence(t *testing.T) {
	const limit = 30 * time.Second
	start := time.Unix(1_000_000, 0)
	at := func(secs int32) time.Time { return start.Add(time.Duration(secs) * time.Second) }
	assigned := func(tasks ...int64) *model.Topology {
		slots := map[storm.ExecutorID]*storm.NodeInfo{}
		for _, task := range tasks {
			slots[storm.ExecutorID{task, task}] = &storm.NodeInfo{Node: "a"}
		}
		return &model.Topology{ID: "t", Assignment: &storm.Assignment{ExecutorNodePort: slots}}
	}
	h := newHeartbeats(start)
	hear := func(task, secs int32) {
		h.workerBeat(&storm.SupervisorWorkerHeartbeat{
			StormID: "t", TimeSecs: secs, Executors: []*storm.ExecutorInfo{{TaskStart: task, TaskEnd: task}},
		}, at(secs))
	}
	two := assigned(1, 2)
	hear(1, 100)
	hear(2, 110)
	if !h.allHeardWithin(two, limit, at(120)) {
		t.Error("executors that have just been heard count as silent")
	}
	if h.allHeardWithin(assigned(1, 2, 3), limit, at(120)) {
		t.Error("a new executor counts as heard")
	}
	if h.allHeardWithin(two, limit, at(130)) {
		t.Error("an executor counts as heard after its timeout")
	}
	if hear(1, 131); !h.allHeardWithin(two, limit, at(131)) {
		t.Error("a new heartbeat is ignored")
	}
}

func TestAFloorHidesNoSilentSupervisor(t *testing.T) {
	const limit = 30 * time.Second
	start := time.Unix(1_000_000, 0)
	at := func(secs time.Duration) time.Time { return start.Add(secs * time.Second) }
	on := func(hosts map[string]string) *model.Topology {
		return &model.Topology{ID: "t", Assignment: &storm.Assignment{NodeHost: hosts}}
	}
	h, two := newHeartbeats(start), on(map[string]string{"a": "", "b": ""})
	h.workerBeat(&storm.SupervisorWorkerHeartbeat{StormID: "t"}, start)
	h.supervisorBeat("a", at(100))
	h.supervisorBeat("b", at(110))
	if !h.allHostsHeardWithin(two, limit, at(120)) {
		t.Error("supervisors that have just been heard count as silent")
	}
	if h.allHostsHeardWithin(on(map[string]string{"a": "", "c": ""}), limit, at(120)) || h.allHostsHeardWithin(on(nil), limit, at(120)) {
		t.Error("an unknown supervisor counts as heard")
	}
	if h.allHostsHeardWithin(two, limit, at(130)) {
		t.Error("a supervisor counts as heard after its timeout")
	}
	if h.supervisorBeat("a", at(131)); !h.allHostsHeardWithin(two, limit, at(131)) {
		t.Error("a new heartbeat is ignored")
	}
	if h.ForgetSupervisors(func(node string) bool { return node == "a" }); h.allHostsHeardWithin(two, limit, at(131)) {
		t.Error("a forgotten supervisor counts as heard")
	}
}
