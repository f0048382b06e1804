// SPDX-License-Identifier: Apache-2.0

// This file runs the metrics reporters of the daemons.

package monitor

import (
	"cmp"
	"context"
	"io"
	"os"
	"reflect"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/telemetry/reporters"
	"github.com/gust-stream/gust/internal/telemetry/reporters/spec"
)

// Reporters returns a function that runs the daemons' metrics reporters until its context ends, or nil if the conf has none that gust can
// run. It logs a warning for each of the others. Console reporters write to console.
func (s *Server) Reporters(conf config.Conf, sources config.Sources, console io.Writer) func(context.Context) error {
	list := slices.Concat(s.plugins(conf, sources), s.entries(conf))
	if len(list) == 0 {
		return nil
	}
	own, _ := os.Hostname() // without one, the name below is used
	host := strings.ReplaceAll(cmp.Or(conf.String(config.StormLocalHostname, ""), own, "localhost"), ".", "_")
	env := reporters.Env{Console: console, LocalDir: config.LocalDir(conf, sources.StormHome), Log: s.log}
	active := make([]*reporters.Reporter, len(list))
	for i, settings := range list {
		active[i] = reporters.New(settings, func(time.Time) []reporters.Metric { return s.stormMetrics(settings.Daemons, host) }, env)
	}
	return func(ctx context.Context) error {
		reporters.Run(ctx, active...)
		return nil
	}
}

// plugins reads storm.daemon.metrics.reporter.plugins and its keys. Storm's default is the JMX reporter, which causes no warning unless
// a file or a flag names it.
func (s *Server) plugins(conf config.Conf, sources config.Sources) (list []spec.Reporter) {
	const key = config.StormDaemonMetricsReporterPlugins
	if sources.Of[key] == "defaults" {
		return nil
	}
	for _, class := range conf.Strings(key) {
		kind := spec.OfPlugin(class)
		if kind == "" {
			s.log.Warn("gust does not have this metrics reporter; use the full class name of the console or CSV reporter, storm.metrics.reporters for Graphite, or Prometheus",
				zap.String("key", key), zap.String("class", class))
			continue
		}
		secs := conf.Int(config.StormDaemonMetricsReporterIntervalSecs, 10)
		if secs < 1 {
			s.log.Warn("a metrics reporter does not run, because its interval is not positive",
				zap.String("key", config.StormDaemonMetricsReporterIntervalSecs), zap.String("class", class))
			continue
		}
		list = append(list, spec.Reporter{
			Kind: kind, Period: time.Duration(secs) * time.Second, Dir: conf.String(config.StormDaemonMetricsReporterCsvLogDir, ""),
			RateUnit:     s.unit(conf, config.StormDaemonMetricsReporterPluginRateUnit, time.Second),
			DurationUnit: s.unit(conf, config.StormDaemonMetricsReporterPluginDurationUnit, time.Millisecond),
		})
	}
	return list
}

func (s *Server) unit(conf config.Conf, key string, def time.Duration) time.Duration {
	unit, err := spec.Unit(conf.String(key, ""), def)
	if err != nil {
		s.log.Warn("a metrics reporter uses its default unit", zap.String("key", key), zap.Error(err))
	}
	return unit
}

// entries returns the workers' reporters whose list "daemons" names a daemon. An entry that both keys have counts once.
func (s *Server) entries(conf config.Conf) (list []spec.Reporter) {
	var seen []any
	for _, key := range []string{config.StormMetricsReporters, config.TopologyMetricsReporters} {
		entries, _ := conf[key].([]any)
		for _, entry := range entries {
			settings, err := spec.Parse(entry)
			switch {
			case !slices.ContainsFunc(settings.Daemons, func(name string) bool { return !strings.EqualFold(name, "worker") }):
			case slices.ContainsFunc(seen, func(other any) bool { return reflect.DeepEqual(entry, other) }):
			case err != nil:
				s.log.Warn("a metrics reporter does not run on the daemons", zap.String("key", key), zap.Error(err))
			default:
				list = append(list, settings)
			}
			seen = append(seen, entry)
		}
	}
	return list
}

// stormMetrics returns the metrics of the named daemons of this process, or of all if names is empty.
func (s *Server) stormMetrics(names []string, host string) (all []reporters.Metric) {
	daemons, _ := s.all()
	for _, d := range daemons {
		if d.report == nil || len(names) > 0 && !slices.ContainsFunc(names, func(name string) bool { return strings.EqualFold(name, d.name) }) {
			continue
		}
		for _, m := range d.report() {
			m.Path = "storm.daemon." + host + "." + d.name
			all = append(all, m)
		}
	}
	return all
}
