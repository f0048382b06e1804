// SPDX-License-Identifier: Apache-2.0

package engine_test

// Tests that "auto" costs a topology neither a slot nor a feature.

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

func TestAutoIsInvisible(t *testing.T) {
	t.Parallel()
	reporter := []any{map[string]any{"class": "org.apache.storm.metrics2.reporters.JmxStormReporter"}}
	console := func(expression string) []any {
		return []any{map[string]any{
			"class":  "org.apache.storm.metrics2.reporters.ConsoleStormReporter",
			"filter": map[string]any{"class": "org.apache.storm.metrics2.filters.RegexFilter", "expression": expression},
		}}
	}
	class := &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: "a.Spout"}}
	for name, c := range map[string]struct {
		javaSpout bool
		conf      config.Conf
		own       string // the engine in the bolt's own conf
		noJava    bool
		running   engine.Engine
		want      engine.Engine
		reason    string
	}{
		"one worker beside Java":  {javaSpout: true, want: engine.Java, reason: "asks for one worker"},
		"two workers beside Java": {javaSpout: true, conf: config.Conf{config.TopologyWorkers: int64(2)}, want: engine.Go},
		"one worker in one site": {
			javaSpout: true, conf: config.Conf{config.TopologyWorkers: int64(2), config.GustTopologySiteWorkers: map[string]any{"b": int64(1)}}, want: engine.Java,
		},
		"one worker without Java components": {want: engine.Go},
		"one worker and a Java consumer": {
			conf: config.Conf{config.TopologyMetricsConsumerRegister: []any{map[string]any{"class": "a.Consumer"}}}, want: engine.Java, reason: "a.Consumer",
		},
		"a Java event logger without executors": {
			conf: config.Conf{config.TopologyEventloggerExecutors: int64(0), config.TopologyEventLoggerRegister: []any{map[string]any{"class": "a.L"}}}, want: engine.Go,
		},
		"one worker, and Go is asked for": {javaSpout: true, own: "go", want: engine.Go},
		"one worker, and it runs on Go":   {javaSpout: true, running: engine.Go, want: engine.Go},
		"it runs on Java":                 {running: engine.Java, want: engine.Java, reason: "already runs"},
		"a reporter":                      {conf: config.Conf{config.TopologyMetricsReporters: reporter}, want: engine.Java, reason: config.TopologyMetricsReporters},
		"a reporter that Go has":          {conf: config.Conf{config.TopologyMetricsReporters: console(".*")}, want: engine.Go},
		"a filter that only Java has":     {conf: config.Conf{config.TopologyMetricsReporters: console("(?!a).*")}, want: engine.Java, reason: "cannot evaluate"},
		"a reporter by the old key":       {conf: config.Conf{config.StormMetricsReporters: reporter}, want: engine.Java},
		"reporters switched off":          {conf: config.Conf{config.StormMetricsReporters: reporter, config.TopologyMetricsReporters: []any{}}, want: engine.Go},
		"a reporter and no Java": {
			conf: config.Conf{config.TopologyMetricsReporters: reporter}, noJava: true, want: engine.Go, reason: "no Java, without support for topology.metrics.reporters",
		},
		"a reporter, and Go is asked for": {conf: config.Conf{config.TopologyMetricsReporters: reporter}, own: "go", want: engine.Go, reason: "without support"},
		"a reporter, and it runs on Go":   {conf: config.Conf{config.TopologyMetricsReporters: reporter}, running: engine.Go, want: engine.Go, reason: "without support"},
		"automatic credentials":           {conf: config.Conf{config.TopologyAutoCredentials: []any{"a.Tickets"}}, want: engine.Java},
		"a log4j file":                    {conf: config.Conf{config.TopologyLoggingConfig: "classpath:log4j2.xml"}, want: engine.Java},
		"a wait strategy of the user":     {conf: config.Conf{config.TopologyBoltWaitStrategy: "a.Wait"}, want: engine.Java},
		"a wait strategy of Storm":        {conf: config.Conf{config.TopologyBoltWaitStrategy: "org.apache.storm.policy.WaitStrategyPark"}, want: engine.Go},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			spout := shell("python3", "s.py")
			if c.javaSpout {
				spout = class
			}
			b := newBench().spout("s", spout).bolt("b", shell("python3", "b.py"), "s", shuffle())
			if c.own != "" {
				b.own("b", config.GustTopologyWorkerEngine, c.own)
			}
			conf := config.Merge(config.Merge(b.conf, config.Conf{config.TopologyWorkers: int64(1)}), c.conf)
			system, err := topology.System(conf, b.topology)
			if err != nil {
				t.Fatal(err)
			}
			plan, err := engine.Decide(engine.Input{Conf: conf, Topology: system, NoJava: c.noJava, Running: map[string]engine.Engine{"b": c.running}})
			if err != nil {
				t.Fatal(err)
			}
			if got := plan.Components["b"]; got.Engine != c.want || !strings.Contains(got.Reason, c.reason) {
				t.Errorf("the bolt runs on %s (%s), want %s (%s)", got.Engine, got.Reason, c.want, c.reason)
			}
			if c.want == engine.Java && c.running == "" && plan.Engines() != nil {
				t.Errorf("a Go worker is still needed for %v", plan.Engines())
			}
		})
	}
}

func TestChildConfIsThatOfAJavaWorker(t *testing.T) {
	t.Parallel()
	whole := config.Conf{config.TopologyMessageTimeoutSecs: int64(30), config.TopologySubprocessTimeoutSecs: int64(60)}
	own := config.Conf{
		config.TopologyMessageTimeoutSecs: int64(1), config.TopologySubprocessTimeoutSecs: int64(2), config.TopologyMaxSpoutPending: int64(3),
		config.TopologyTasks: int64(4), "topology.mine": true,
	}
	want := config.Merge(whole, config.Conf{config.TopologyMaxSpoutPending: int64(3), "topology.mine": true})
	conf, ignored := engine.Child{Class: "a.Split"}.Conf(whole, own)
	if diff := cmp.Diff(want, conf); diff != "" || len(ignored) != 2 {
		t.Errorf("a class of a JAR ignores %v, and has (-want +got):\n%s", ignored, diff)
	}
	want[config.TopologySubprocessTimeoutSecs] = int64(2)
	conf, ignored = engine.Child{}.Conf(whole, own)
	if diff := cmp.Diff(want, conf); diff != "" || len(ignored) != 1 {
		t.Errorf("a component of a YAML file ignores %v, and has (-want +got):\n%s", ignored, diff)
	}
}
