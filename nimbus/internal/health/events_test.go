// SPDX-License-Identifier: Apache-2.0

package health

import (
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestACriticalProblemMakesOneEvent(t *testing.T) {
	t.Parallel()
	var log recorder
	hm := New(Config{}, time.Now())
	hm.Events = &log
	poll := func(at time.Duration, state problems.State) (kinds []cluster.EventKind) {
		site := &problems.Site{Now: time.Unix(0, 0).Add(at), Topologies: []problems.Topology{
			{Flow: &monitor.Flow{ID: "words-1-1"}, States: []problems.State{state}},
		}}
		hm.recordProblems(hm.problems.Poll(site), site.Now)
		for _, e := range log.events {
			kinds = append(kinds, e.Kind)
		}
		log.events = nil
		return kinds
	}
	fetched, lost := problems.State{Component: "count", Recovering: 1}, problems.State{Component: "count", Waiting: 1, Missing: []string{"s1"}}
	event := []cluster.EventKind{cluster.StateUnreachable}
	want := [][]cluster.EventKind{nil, event, nil, nil, nil, event}
	got := [][]cluster.EventKind{
		poll(0, fetched), poll(time.Minute, lost), poll(5*time.Minute, lost), poll(6*time.Minute, fetched), poll(7*time.Minute, lost), poll(time.Hour, lost),
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("events at each poll (-want +got):\n%s", diff)
	}
}

func TestAWorkerMayMissOneOfItsHeartbeats(t *testing.T) {
	t.Parallel()
	hm := New(Config{Detection: 5 * time.Second}, time.Now())
	usual := &model.Topology{Code: &model.Code{Conf: config.Conf{config.WorkerHeartbeatFrequencySecs: int64(1)}}}
	slow := &model.Topology{Code: &model.Code{Conf: config.Conf{config.WorkerHeartbeatFrequencySecs: int64(20)}}}
	slowMachine := &storm.SupervisorInfo{}
	cluster.SetWorkerBeatPeriod(slowMachine, 30)
	want := []time.Duration{10 * time.Second, 48 * time.Second, 68 * time.Second}
	got := []time.Duration{hm.workerDeadAfter(usual, nil), hm.workerDeadAfter(slow, &storm.SupervisorInfo{}), hm.workerDeadAfter(usual, slowMachine)}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("silences after which a worker is dead (-want +got):\n%s", diff)
	}
}

// recorder is an event log in memory.
type recorder struct{ events []cluster.Event }

func (r *recorder) Add(e cluster.Event) { r.events = append(r.events, e) }

func (r *recorder) Written() uint64 { return uint64(len(r.events)) }
