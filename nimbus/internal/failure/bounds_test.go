// SPDX-License-Identifier: Apache-2.0

// This file tests that the failure detector forgets what has ended.

package failure

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// entriesOf counts the entries of the maps that grow with supervisors or slots.
func entriesOf(l *heartbeats) map[string]int {
	return map[string]int{
		"supervisors": len(l.supervisors), "reached": len(l.reached), "missed": len(l.missed),
		"deaths": len(l.deaths["t"]), "launches": len(l.launches["t"]),
	}
}

func TestAForgottenSupervisorLeavesNothing(t *testing.T) {
	t.Parallel()
	now := time.Now()
	l := newHeartbeats(now)
	l.supervisorBeat("stays", now)
	l.supervisorBeat("gone", now)
	for _, node := range []string{"stays", "gone", "never heard"} {
		l.reachedByPeer(node, now)
		l.missedByPeer(node, now)
		l.setDeaths("t", model.Slot{Node: node}, model.WorkerDeaths{Received: now})
		l.noteLaunch("t", model.Slot{Node: node}, now)
	}
	l.ForgetSupervisors(func(node string) bool { return node == "stays" })
	for name, count := range entriesOf(l) {
		if count != 1 {
			t.Errorf("%s has %d entries, want 1", name, count)
		}
	}
}

func TestAForgottenTopologyLeavesNothing(t *testing.T) {
	t.Parallel()
	now := time.Now()
	l := newHeartbeats(now)
	l.workerBeat(&storm.SupervisorWorkerHeartbeat{StormID: "t"}, now)
	l.setDeaths("t", model.Slot{}, model.WorkerDeaths{})
	l.noteLaunch("t", model.Slot{}, now)
	l.floors["t"] = floor{}
	l.hostFloors["t"] = floor{}
	l.ForgetTopology("t")
	if left := len(l.beats) + len(l.deaths) + len(l.launches) + len(l.floors) + len(l.hostFloors); left != 0 {
		t.Errorf("%d entries are left", left)
	}
}

func TestLateBeatsAreBounded(t *testing.T) {
	t.Parallel()
	now := time.Now()
	var l lateBeats
	for range maxLate + 1 {
		l.add(lateBeat{ended: now})
	}
	if kept := len(l.recent(now)); kept != maxLate {
		t.Errorf("%d are kept, want %d", kept, maxLate)
	}
	if kept := len(l.recent(now.Add(lateKept))); kept != 0 {
		t.Errorf("%d are kept after %v", kept, lateKept)
	}
}
