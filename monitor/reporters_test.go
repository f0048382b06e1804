// SPDX-License-Identifier: Apache-2.0

// This file tests the histograms and the daemons' metrics reporters.

package monitor

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/histogram"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/supervisor"
)

func timings() nimbus.Timings {
	var h histogram.Histogram
	h.Observe(2 * time.Millisecond)
	h.Observe(time.Minute)
	return nimbus.Timings{Calls: map[string]histogram.Snapshot{"submitTopology": h.Snapshot(), "debug": {}}, Passes: h.Snapshot()}
}

func TestHistograms(t *testing.T) {
	t.Parallel()
	_, text := ask(t, nil, "/metrics", "", func(_ context.Context, out *scrape) { addTimings(out, timings()) })
	for _, want := range []string{
		"# TYPE gust_nimbus_call_duration_seconds histogram",
		`gust_nimbus_call_duration_seconds_bucket{method="submitTopology",le="0.001"} 0`,
		`gust_nimbus_call_duration_seconds_bucket{method="submitTopology",le="0.0025"} 1`,
		`gust_nimbus_call_duration_seconds_bucket{method="submitTopology",le="30"} 1`,
		`gust_nimbus_call_duration_seconds_bucket{method="submitTopology",le="+Inf"} 2`,
		"gust_nimbus_scheduling_duration_seconds_sum 60.002",
	} {
		if !strings.Contains(text, want+"\n") {
			t.Errorf("no %s", want)
		}
	}
	if strings.Contains(text, `method="debug"`) {
		t.Error("a method that nobody has called has series")
	}
}

func TestDaemonReporters(t *testing.T) {
	t.Parallel()
	const plugins, key = "org.apache.storm.daemon.metrics.reporters.", config.StormDaemonMetricsReporterPlugins
	local := t.TempDir()
	console := map[string]any{"class": "org.apache.storm.metrics2.reporters.ConsoleStormReporter", "daemons": []any{"supervisor", "worker"}}
	conf := config.Conf{
		config.StormLocalDir: local, config.StormDaemonMetricsReporterIntervalSecs: int64(7),
		key: []any{plugins + "JmxPreparableReporter", plugins + "CsvPreparableReporter"},
		config.StormDaemonMetricsReporterPluginRateUnit: "MINUTES", config.StormDaemonMetricsReporterPluginDurationUnit: "SECONDS",
		config.StormMetricsReporters:    []any{console, map[string]any{"class": "a.OnlyForWorkers"}},
		config.TopologyMetricsReporters: []any{console},
	}
	core, logs := observer.New(zap.WarnLevel)
	var out bytes.Buffer
	synctest.Test(t, func(t *testing.T) {
		s := New(Config{}, zap.New(core))
		s.add(daemon{name: "nimbus", report: func() []reporters.Metric { return reportTimings(timings()) }})
		s.add(daemon{name: "supervisor", report: func() []reporters.Metric { return reportSupervisor(supervisor.MetricsSnapshot{Launches: 4}) }})
		s.add(daemon{name: "gateway"})
		if s.Reporters(config.Conf{key: []any{plugins + "JmxPreparableReporter"}}, config.Sources{Of: map[string]string{key: "defaults"}}, &out) != nil {
			t.Error("the default conf has reporters")
		}
		ctx, cancel := context.WithTimeout(t.Context(), 15*time.Second)
		defer cancel()
		testbed.Must(t, s.Reporters(conf, config.Sources{}, &out)(ctx))
	})
	if all := logs.All(); len(all) != 1 || !strings.Contains(fmt.Sprint(all[0].ContextMap()), "JmxPreparableReporter") {
		t.Errorf("the warnings are %v", all)
	}
	if text := out.String(); strings.Count(text, "supervisor:num-workers-launched\n             count = 4\n") != 2 || strings.Contains(text, "nimbus:") {
		t.Errorf("the console has\n%s", text)
	}
	for name, want := range map[string]string{
		"nimbus:num-submitTopologyWithOpts-calls": ",2,17.142857,17.142857,17.142857,17.142857,events/minute\n",
		"nimbus:topology-scheduling-duration-ms":  ",30.001000,",
		"supervisor:num-slots-used-gauge":         ",0\n",
	} {
		text, err := os.ReadFile(filepath.Join(local, "csvmetrics", name+".csv"))
		if !strings.Contains(string(text), want) || strings.Count(string(text), "\n") != 4 {
			t.Errorf("%s: %v\n%s", name, err, text)
		}
	}
}
