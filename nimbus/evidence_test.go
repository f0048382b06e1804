// SPDX-License-Identifier: Apache-2.0

// Tests that what a worker has reported does not count for its successor.

package nimbus_test

import (
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// spoutOf returns the slot of a WordCount's spout.
func (u *updated) spoutOf(id string) (spout storm.ExecutorID, at storm.NodeInfo) {
	u.t.Helper()
	info, err := u.Client(u.t).GetTopologyInfo(u.t.Context(), id)
	if err != nil {
		u.t.Fatal(err)
	}
	for _, e := range info.Executors {
		if e.ComponentID == "spout" {
			spout = storm.ExecutorID{int64(e.ExecutorInfo.TaskStart), int64(e.ExecutorInfo.TaskEnd)}
		}
	}
	return spout, u.slots(id)[spout]
}

// reporter returns a function that writes the statistics of a WordCount's worker on a node, in which each executor has handled some
// tuples and the spout gets no acks.
func (u *updated) reporter(id string) func(node string, started bool, tuples int64) {
	spout, _ := u.spoutOf(id)
	slots := u.slots(id)
	return func(node string, started bool, tuples int64) {
		beat := &storm.ClusterWorkerHeartbeat{StormID: id, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{}}
		var port int64
		for e, at := range slots {
			if at.Node != node {
				continue
			}
			port = at.Port[0]
			counts := statstest.Steady(e == spout, tuples, 1)
			if e == spout {
				clear(counts.Specific.Spout.Acked)
				clear(counts.Specific.Spout.Failed)
			}
			beat.ExecutorStats[&storm.ExecutorInfo{TaskStart: int32(e[0]), TaskEnd: int32(e[1])}] = counts
		}
		if err := u.State.SetWorkerGauges(u.t.Context(), id, node, port, beat, monitor.Gauges{Started: &started}); err != nil {
			u.t.Fatal(err)
		}
	}
}

func TestADeadWorkerDoesNotVouchForItsSuccessor(t *testing.T) {
	t.Parallel()
	u := startUpdated(t)
	id := u.begin(config.Conf{config.GustUpdateHealthySecs: int64(2)})
	u.await(update.Starting)
	u.awaitPushed(id)
	_, slot := u.spoutOf(id)
	other := map[string]string{"one": "two", "two": "one"}[slot.Node]
	report := u.reporter(id)
	c := u.Client(t)
	var backlog int64
	await := func(waiting string, act func()) {
		t.Helper()
		nimbustest.Until(t, "the update waits with "+waiting, func() bool {
			act()
			x := u.history().Versions[1]
			if x.Status != update.Starting {
				t.Fatalf("the version is %s: %s", x.Status, x.Why)
			}
			return strings.Contains(x.Why, waiting)
		})
	}
	report(slot.Node, true, 10)
	await("has not returned", func() { report(other, false, 1) })

	died := time.Now()
	workOffBacklog := func() {
		backlog++
		report(other, true, backlog)
		deaths := monitor.Deaths{Supervisor: slot.Node, Topology: id, Port: slot.Port[0], Ago: []time.Duration{time.Since(died)}, Why: "exit status 1"}
		if err := deaths.Report(t.Context(), c); err != nil {
			t.Fatal(err)
		}
	}
	await("have not reported since their restart", workOffBacklog)
	await("has handled no tuple since", func() {
		workOffBacklog()
		report(slot.Node, true, 0)
	})
	nimbustest.Until(t, "the version is healthy", func() bool {
		workOffBacklog()
		report(slot.Node, true, backlog)
		return u.history().Versions[1].Status == update.Running
	})
}

func TestANewSupervisorWaitsForMovedWorkers(t *testing.T) {
	t.Parallel()
	u := startUpdated(t)
	report := u.reporter(u.first)
	info := storm.NewSupervisorInfo()
	cluster.SetInContainer(info)
	u.SupervisorOn(t, "pod", nimbustest.Host, info.SchedulerMeta, 6700)
	c := u.Client(t)
	settled := func(node string) bool {
		standing, err := machines.StandingCall().Ask(t.Context(), c, machines.StandingRequest{Supervisor: node})
		if err != nil {
			t.Fatal(err)
		}
		return standing.Settled
	}
	if !settled("one") {
		t.Error("a supervisor outside a container waits")
	}
	if settled("pod") {
		t.Fatal("it does not wait for workers that have never reported")
	}
	report("one", true, 1)
	report("two", false, 0)
	if settled("pod") {
		t.Fatal("it does not wait for a worker whose components have not started")
	}
	nimbustest.Until(t, "it is settled", func() bool {
		report("one", true, 1)
		report("two", true, 1)
		return settled("pod")
	})
}
