// SPDX-License-Identifier: Apache-2.0

// This file checks how the reports of a dataflow's workers are bounded and added up.

package stats_test

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// reporting returns a topology with one worker for each report, which is given as JSON. Each worker has a task of the component.
func reporting(t *testing.T, component string, reports ...string) *stats.Topology {
	t.Helper()
	plain, err := thrift.NewTSerializer().Write(t.Context(), &storm.ClusterWorkerHeartbeat{})
	if err != nil {
		t.Fatal(err)
	}
	all := &stats.Topology{}
	for i, report := range reports {
		text := `{"dataflow": ` + report + `}`
		field := binary.BigEndian.AppendUint16([]byte{byte(thrift.STRING)}, monitor.GaugesField)
		field = append(binary.BigEndian.AppendUint32(field, uint32(len(text))), text...)
		beat, err := stats.Decode(append(field, plain...), 16<<20)
		if err != nil {
			t.Fatal(err)
		}
		w := &stats.Worker{Supervisor: "id", Host: "node", Port: int32(i + 1), Dataflow: beat.Dataflow}
		all.Workers, all.Executors = append(all.Workers, w), append(all.Executors, stats.Executor{Component: component, Worker: w})
	}
	return all
}

func everyWorker(*stats.Worker) bool { return true }

func TestWorkersOfADataflowAreAddedUp(t *testing.T) {
	t.Parallel()
	all := reporting(t, "count", `{
		"replica": {"phase": "running", "rollbacks": 1, "checkpoints": [{"number": 7, "bytes": 10}, {"number": 8, "bytes": 1, "duration_ms": 3}]},
		"stages": [
			{"id": "ads", "kind": "source", "tasks": 2, "reporting": 1, "in_rate": 5, "blocked": 0.9, "backlog": 4, "event_time": 70, "lag_ms": 30},
			{"id": "other", "kind": "source", "tasks": 1, "reporting": 1},
			{"id": "count", "kind": "keyed", "timed": true, "tasks": 2, "reporting": 1, "blocked": 0.8, "ended": true, "inputs": [0]},
			{"id": "out", "kind": "sink", "tasks": 1, "reporting": 1, "load": 0.9, "inputs": [2]},
			{"id": "audit", "kind": "sink", "tasks": 1, "reporting": 1, "load": 0.1, "inputs": [0, 1, 2]}],
		"splits": [{"source": "ads", "id": "0", "event_time": 70, "lag_ms": 30}, {"source": "other", "id": "unrelated"}]
	}`, `{
		"replica": {"phase": "recovering", "reason": "waiting for worker id:1", "checkpoints": [{"number": 8, "bytes": 2, "duration_ms": 5}, {"number": 9}]},
		"stages": [
			{"id": "ads", "reporting": 1, "in_rate": 2, "backlog": 1, "records": {"late": 3}, "event_time": 40, "lag_ms": 61},
			{"id": "other"}, {"id": "count", "reporting": 1, "event_time": 40, "lag_ms": 61}],
		"splits": [{"source": "ads", "id": "1", "event_time": 40, "lag_ms": 61}, {"source": "ads", "id": "2", "idle": true}]
	}`)
	d := all.Dataflow(everyWorker)
	r, ads, count := d.Replicas[0], d.Stages[0], d.Stages[2]
	for _, c := range [][2]string{
		{fmt.Sprintf("%d %s: %s, %d", r.Number, r.Phase, r.Reason, r.Rollbacks), "1 recovering: waiting for worker node:1, 1"},
		{fmt.Sprint(r.Checkpoints), "[{7 0 0 10 true 0} {8 0 5 3 true 0}]"},
		{fmt.Sprint(ads.InRate, *ads.Backlog, ads.Records.Late, *ads.LagMillis, ads.Reporting), "7 5 3 61 2"},
		{fmt.Sprint(count.Ended, *count.EventTime, *count.HeldBy), "false 40 {ads 1}"},
		{fmt.Sprint(count.Bottleneck, d.Stages[3].Bottleneck, d.Stages[4].Bottleneck), "false true false"},
		{fmt.Sprint(d.Splits[0].SplitName, d.Splits[0].Holding, d.Splits[1].Holding, d.Splits[2].SplitName), "{ads 1} true false {ads 2}"},
	} {
		if c[0] != c[1] {
			t.Errorf("got %s, want %s", c[0], c[1])
		}
	}
	if alone := all.Dataflow(func(w *stats.Worker) bool { return w.Port == 1 }); alone.Replicas[0].Phase != monitor.Running || alone.Stages[2].Ended {
		t.Errorf("without the second worker, the dataflow is %+v", alone)
	}
}

func TestReplicasOfADataflowStayApart(t *testing.T) {
	t.Parallel()
	one, two := reporting(t, "in", `null`), reporting(t, "in@2", `{"replica": {"phase": "halted"}, "stages": [{"id": "in@2"}]}`)
	d := (&stats.Topology{Workers: slices.Concat(one.Workers, two.Workers), Executors: slices.Concat(one.Executors, two.Executors)}).Dataflow(everyWorker)
	if len(d.Replicas) != 2 || d.Replicas[0].Phase != monitor.Unknown || d.Replicas[1].Phase != monitor.Halted || len(d.Stages) != 1 {
		t.Errorf("the dataflow is %+v", d)
	}
}

// FuzzDataflow checks that whatever two workers report adds up to a bounded answer that JSON can encode.
func FuzzDataflow(f *testing.F) {
	const huge = `{"id": "a", "kind": "keyed", "timed": true, "reporting": 1, "in_rate": 1e308, "load": 1e308, "blocked": 7, "event_time": 1,
		"records": {"in": 9223372036854775807}, "inputs": [-1, 0, 0, 99999]}`
	for _, seed := range []string{
		`null`, `{`, `{"replica": {"phase": "<b>", "reason": "` + strings.Repeat("x", 5000) + `", "checkpoints": [{"number": -1, "duration_ms": 1e308}]}}`,
		`{"stages": [` + strings.Repeat(huge+",", 300) + huge + `], "splits": [` + strings.Repeat(`{"source": "a"},`, 1000) + `{}]}`,
	} {
		f.Add(seed, seed)
	}
	f.Fuzz(func(t *testing.T, a, b string) {
		d := reporting(t, "a", a, b).Dataflow(everyWorker)
		if _, err := json.Marshal(d); err != nil {
			t.Fatal(err)
		}
		r := d.Replicas[0]
		if len(d.Stages) > monitor.MaxStages || len(d.Splits) > 2*monitor.MaxSplits || len([]rune(r.Reason)) > 2*monitor.LongestReason || r.Phase == "<b>" {
			t.Errorf("%d stages, %d splits, and the replica %+v", len(d.Stages), len(d.Splits), r)
		}
		for i := range d.Stages {
			if s := &d.Stages[i]; s.Records.In < 0 || s.Blocked > 1 || (s.EventTime == nil) != (s.LagMillis == nil) {
				t.Errorf("the stage is %+v", s)
			}
		}
	})
}
