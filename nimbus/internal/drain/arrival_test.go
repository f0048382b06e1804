// SPDX-License-Identifier: Apache-2.0

package drain

import (
	"context"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
)

// oneWorker is a cluster whose only topology has a worker on the supervisor "pod".
type oneWorker struct {
	now    time.Time
	worker stats.Worker
	deaths model.WorkerDeaths
}

func (*oneWorker) AcceptsWork(string, time.Time) bool { return true }

func (o *oneWorker) DeathsOf(string, model.Slot, time.Time) model.WorkerDeaths { return o.deaths }

func (o *oneWorker) Local(context.Context, *model.Topology) (*stats.Topology, error) {
	return &stats.Topology{Workers: []*stats.Worker{&o.worker}}, nil
}

func TestHowLongANewSupervisorWaitsForAWorker(t *testing.T) {
	t.Parallel()
	o := &oneWorker{now: time.Now()}
	o.worker = stats.Worker{Supervisor: "pod", Port: 1, HasBeat: true, WrittenAfter: o.now.Add(-time.Second)}
	d := New(Config{})
	d.Deps = Deps{Model: model.New(""), Detector: o, Statistics: o, Now: func() time.Time { return o.now }}
	d.Model.Put(&model.Topology{
		ID: "t", Base: &storm.StormBase{Status: storm.TopologyStatus_ACTIVE}, Code: &model.Code{},
		Assignment: &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{{1, 1}: {Node: "pod", Port: []int64{1}}}},
	})
	expect := func(when string, want bool) {
		t.Helper()
		if waits, err := d.awaitsWorkers(t.Context(), "pod"); waits != want || err != nil {
			t.Errorf("%s, it waits: %t, %v", when, waits, err)
		}
	}
	expect("with the statistics of the previous pod's worker", true)
	o.now = o.now.Add(time.Minute)
	o.worker.WrittenAfter = o.now
	expect("with those of its own", false)
	o.deaths.Times = []time.Time{o.now.Add(time.Second)}
	expect("after the death of that worker", true)
	o.now = o.now.Add(workerPatience)
	expect("after the bound", false)

	d.arrivals.leave("pod", o.now, d.brokenTopologies)
	expect("at the next restart", true)
	o.deaths.Obstacle = "its files cannot be fetched"
	d.arrivals.leave("pod", o.now, d.brokenTopologies)
	expect("if the topology was broken before", false)
}
