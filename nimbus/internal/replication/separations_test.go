// SPDX-License-Identifier: Apache-2.0

package replication

import (
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

// oneWorker is a Detector that knows the last heartbeat and the last death of a worker.
type oneWorker struct {
	Detector
	beat, death time.Time
}

func (oneWorker) Timeout() time.Duration { return 5 * time.Second }

func (w oneWorker) HeardSince(_ string, _ storm.ExecutorID, moment time.Time) bool {
	return w.beat.After(moment)
}

func (w oneWorker) DeathsOf(string, model.Slot, time.Time) model.WorkerDeaths {
	return model.WorkerDeaths{Times: []time.Time{w.death}}
}

func TestARefusalCountsOnlyWhileItsWorkerRuns(t *testing.T) {
	topology := &model.Topology{Assignment: &storm.Assignment{ExecutorNodePort: map[storm.ExecutorID]*storm.NodeInfo{
		{1, 1}: {Node: "b", Port: []int64{6700}},
	}}}
	now := time.Unix(1000, 0)
	ago := func(seconds time.Duration) time.Time { return now.Add(-seconds * time.Second) }
	for name, c := range map[string]struct {
		worker oneWorker
		port   int64
		want   bool
	}{
		"it runs":         {oneWorker{beat: ago(1), death: ago(600)}, 6700, true},
		"it is starting":  {oneWorker{}, 6700, false},
		"it has stopped":  {oneWorker{beat: ago(6)}, 6700, false},
		"it keeps dying":  {oneWorker{beat: ago(1), death: ago(3)}, 6700, false},
		"it is elsewhere": {oneWorker{beat: ago(1)}, 6701, false},
	} {
		rc := New(Config{})
		rc.Detector = c.worker
		if got := rc.isListening(topology, model.Slot{Node: "b", Port: c.port}, now); got != c.want {
			t.Errorf("%s: %t", name, got)
		}
	}
}
