// SPDX-License-Identifier: Apache-2.0

package executor

// This file runs the reporters of topology.metrics.reporters, and gives the metrics the names that Storm's StormMetricRegistry does.

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/metrics"
)

// startReporters starts the reporters, if the conf has any. The function that it returns waits for their last reports.
func (e *Engine) startReporters(ctx context.Context) (stop func()) {
	cfg := &e.config
	list, err := spec.ParseList(cfg.Conf[config.TopologyMetricsReporters])
	if err != nil {
		cfg.Log.Warn("a metrics reporter does not run on this Go worker", zap.String("key", config.TopologyMetricsReporters), zap.Error(err))
	}
	if len(list) == 0 {
		return func() {}
	}
	env := reporters.Env{
		Console: consoleLog{cfg.ComponentLog(tuple.SystemComponent, tuple.SystemTask)}, Log: cfg.Log,
		LocalDir: cmp.Or(cfg.LocalDir, cfg.Conf.String(config.StormLocalDir, "")),
	}
	system := metrics.New(metrics.Config{Start: time.Now()}).Task()
	system.Process()
	active := make([]*reporters.Reporter, len(list))
	for i, settings := range list {
		active[i] = reporters.New(settings, e.metricsSource(metrics.NewReader(settings.Period), system), env)
	}
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx)) // they end after the executors
	var reports sync.WaitGroup
	reports.Go(func() { reporters.Run(ctx, active...) })
	return func() {
		cancel()
		reports.Wait()
	}
}

// metricsSource reads the worker's own task, and all tasks that currently run here.
func (e *Engine) metricsSource(reader *metrics.Reader, system *metrics.Task) reporters.Source {
	return func(now time.Time) (all []reporters.Metric) {
		add := func(component string, id int32, stats *metrics.Task) {
			of := reporters.Dimensions{
				Topology: e.config.TopologyID, Host: undotted(e.config.Host), Component: component, Task: int(id), Port: e.config.Port,
			}
			for _, sample := range reader.Read(stats, now) {
				all = append(all, named(sample, of))
			}
		}
		add(tuple.SystemComponent, tuple.SystemTask, system)
		for _, r := range e.crew.Load().runners {
			if c := r.base(); !c.gone.Load() {
				for _, t := range c.tasks {
					add(c.component, t.id, t.stats)
				}
			}
		}
		return all
	}
}

// named gives a sample its full name, PREFIX.TOPOLOGY.HOST.COMPONENT[.STREAM].TASK.PORT-NAME.
func named(sample metrics.Sample, of reporters.Dimensions) reporters.Metric {
	prefix, path := "storm.worker", undotted(of.Component)
	if sample.Registered {
		prefix = "storm.topology"
	}
	if of.Stream = sample.Stream; of.Stream != "" {
		path += "." + undotted(of.Stream)
	}
	m := reporters.Metric{Name: fmt.Sprintf("%s.%s.%s.%s.%d.%d-%s", prefix, of.Topology, of.Host, path, of.Task, of.Port, sample.Name), Short: sample.Name, Of: of}
	if count, ok := sample.Value.(int64); ok && sample.Counter {
		m.Kind, m.Count = reporters.Counter, count
	} else {
		m.Value = sample.Value
	}
	return m
}

func undotted(name string) string { return strings.ReplaceAll(name, ".", "_") }

// consoleLog writes the lines of a console reporter to the worker's log, where a Java worker's standard output goes too.
type consoleLog struct{ log *zap.Logger }

func (c consoleLog) Write(text []byte) (int, error) {
	for line := range strings.SplitSeq(string(text), "\n") {
		if line != "" {
			c.log.Info(line)
		}
	}
	return len(text), nil
}
