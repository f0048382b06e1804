// SPDX-License-Identifier: Apache-2.0

// This file checks the series of dataflows.

package monitor

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/stats"
	values "github.com/gust-stream/gust/thrift/monitor"
)

func TestCountersOfADataflowOnlyRise(t *testing.T) {
	t.Parallel()
	worker := func(port, uptime int32, late int64) *stats.Worker {
		stage := values.Stage{ID: "in", Records: values.Records{In: late, Late: late}}
		return &stats.Worker{Port: port, Uptime: uptime, Time: int32(time.Now().Unix()), Dataflow: &values.DataflowGauges{
			Replica: values.Replica{Phase: values.Running}, Stages: []values.StageGauge{{Stage: stage}},
		}}
	}
	var counted stageTally
	for _, step := range []struct {
		what    string
		workers []*stats.Worker
		want    float64
	}{
		{"the first scrape", []*stats.Worker{worker(1, 10, 100), worker(2, 10, 5)}, 105},
		{"one has no statistics", []*stats.Worker{worker(1, 20, 110), {Port: 2}}, 115},
		{"it is back", []*stats.Worker{worker(1, 30, 110), worker(2, 30, 6)}, 116},
		{"it has restarted, and counted more", []*stats.Worker{worker(1, 40, 110), worker(2, 5, 7)}, 123},
		{"the other has left", []*stats.Worker{worker(2, 15, 8)}, 124},
	} {
		out := newScrape("")
		addDataflow(out, "t", &stats.Topology{Workers: step.workers, Executors: []stats.Executor{{Component: "in", Worker: step.workers[0]}}}, &counted)
		late, running := out.series["gust_dataflow_late_records_total"], out.series["gust_dataflow_phase"]
		if late[labelValues{"t", "in"}] != step.want || running[labelValues{"t", "1", "running"}] != 1 {
			t.Errorf("%s: the late records are %v and the phases %v", step.what, late, running)
		}
	}
}

func TestSeriesOfAnEdgeBetweenSites(t *testing.T) {
	t.Parallel()
	out, edge := newScrape(""), labelValues{"t", "out", "eu", "hub"}
	addCrossing(out, "t", &values.Crossing{Outbox: "silent", From: "us", To: "hub", State: values.CrossingUnknown})
	addCrossing(out, "t", &values.Crossing{
		Outbox: "out", From: "eu", To: "hub", State: values.CrossingHalted, Bytes: 7, BacklogBytes: new(int64(30)), BacklogRecords: new(int64(2)), Full: true,
	})
	addStage(out, "t", &values.Stage{ID: "count", HeldBySites: []string{"eu"}}, values.Records{})
	for name, want := range map[string]map[labelValues]float64{
		"edge_state":       {{"t", "out", "eu", "hub", "halted"}: 1, {"t", "silent", "us", "hub", "unknown"}: 1},
		"edge_bytes_total": {edge: 7}, "edge_backlog_bytes": {edge: 30}, "edge_backlog_records": {edge: 2}, "edge_full": {edge: 1},
		"holding_site": {{"t", "count", "eu"}: 1},
	} {
		if got := out.series["gust_dataflow_"+name]; !maps.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestASiteCanServeEveryMetric(t *testing.T) {
	t.Parallel()
	out, registry := newScrape("eu"), prometheus.NewRegistry()
	for _, f := range families() {
		out.add(f.name, 1, strings.Fields(f.labels)...)
	}
	testbed.Must(t, registry.Register(out))
	served, err := registry.Gather()
	testbed.Must(t, err)
	if len(served) != len(families()) {
		t.Errorf("%d of %d metrics are served", len(served), len(families()))
	}
}

func TestOnlyASiteWithStagesHasAPhase(t *testing.T) {
	t.Parallel()
	elsewhere, unplaced := running("elsewhere", nil), running("unplaced", nil)
	elsewhere.Dataflow, unplaced.Dataflow, unplaced.Executors = true, true, 1
	out := newScrape("eu")
	addTopologies(t.Context(), out, []nimbus.TopologyMetrics{elsewhere, unplaced}, nil)
	if got := out.series["gust_dataflow_phase"]; !maps.Equal(got, map[labelValues]float64{{"unplaced", "1", "unknown"}: 1}) {
		t.Error(got)
	}
}
