// SPDX-License-Identifier: Apache-2.0

// This file gives each daemon its port for metrics and health.

package daemoncmd

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"os"
	"syscall"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/rungroup"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/monitor"
)

// monitored is a process's monitor with its open port, if it has one.
type monitored struct {
	*monitor.Server
	listeners httpd.Listeners
	report    func(context.Context) error // nil without metrics reporters
}

// openMonitor opens the port that a key names. Where nobody chose it any other will do, or none: metrics are no reason not to run.
func openMonitor(ctx context.Context, conf config.Conf, sources config.Sources, key, bind string, log *zap.Logger) (monitored, error) {
	cfg, host := monitor.ConfigFrom(conf, key), cmp.Or(bind, conf.String(config.GustMetricsHost, "127.0.0.1"))
	cfg.Version = command.ThisBuild().Version
	encryption, err := metricsTLS(conf)
	if err != nil {
		return monitored{}, err
	}
	listeners, err := cfg.HTTP.Listen(ctx, host)
	if errors.Is(err, syscall.EADDRINUSE) && ofHome(sources, key) {
		level := zap.InfoLevel
		if from := sources.Of[key]; from != "" && from != "defaults" {
			level = zap.WarnLevel
		}
		log.Log(level, "the metrics port is in use; using a free port instead", zap.String("key", key), zap.Int("port", cfg.HTTP.Port))
		cfg.HTTP.Port = 0
		listeners, err = cfg.HTTP.Listen(ctx, host)
	}
	if err != nil && ofHome(sources, key) && ofHome(sources, config.GustMetricsHost) {
		log.Warn("metrics and health are not served", zap.Error(err))
		err = nil
	}
	if encryption != nil { // the same port speaks only HTTPS
		cfg.HTTP.TLS, listeners = encryption, httpd.Listeners{TLS: listeners.Plain}
	}
	server := monitor.New(cfg, log)
	return monitored{server, listeners, server.Reporters(conf, sources, os.Stdout)}, err
}

// metricsTLS returns the settings for gust.metrics.tls, or nil if it is off. They ask for no client certificate, because health probes
// have none, and readers of metrics show a bearer token.
func metricsTLS(conf config.Conf) (*tls.Config, error) {
	if !conf.Bool(config.GustMetricsTls, false) {
		return nil, nil
	}
	key := keystore.File{Path: conf.String(config.GustTlsKeystorePath, ""), Password: conf.String(config.GustTlsKeystorePassword, "")}
	if key.Path == "" {
		return nil, fmt.Errorf("%s needs %s", config.GustMetricsTls, config.GustTlsKeystorePath)
	}
	cfg, err := keystore.Server(key, keystore.File{})
	if err != nil {
		return nil, fmt.Errorf("%s is on: %w", config.GustMetricsTls, err)
	}
	return cfg, nil
}

// openMonitor gives a "gust dev" one port for all of its daemons.
func (s *DevSite) openMonitor(ctx context.Context) (err error) {
	s.monitor, err = openMonitor(ctx, s.Conf, s.Sources, config.GustMetricsDevPort, s.Bind, s.Log)
	return err
}

// start serves as a part of a stack.
func (m monitored) start(stack *rungroup.Stack, files *fdlimit.Pool) {
	if m.report != nil {
		stack.Start("metrics reporters", m.report)
	}
	if m.listeners.URL() != "" {
		share := files.ShareUpTo(httpd.DefaultMaxConns)
		stack.Start("metrics", func(ctx context.Context) error { return m.Run(ctx, m.listeners, share) })
	}
}

// Process is what a daemon that runs alone is given.
type Process struct {
	Conf    config.Conf
	sources config.Sources
	log     *zap.Logger
	files   *fdlimit.Pool
	monitor *monitor.Server
	audit   *audit.Log
	// bind is the address on which the daemon listens, or "" for all.
	bind string
	// confFiles reads the configuration again.
	confFiles roster.Files
}

// local is storm.local.dir.
func (p Process) local() string { return config.LocalDir(p.Conf, p.sources.StormHome) }

// RunE returns the RunE of a daemon's command.
func (d *DaemonSettings) RunE(key string, daemon func(context.Context, Process) error) func(*cobra.Command, []string) error {
	return func(cmd *cobra.Command, _ []string) error { return d.run(cmd.Context(), key, daemon) }
}

// run reads the conf and runs a daemon. Its port for metrics, which key names, answers from before it waits for the cluster state until it has ended.
func (d *DaemonSettings) run(ctx context.Context, key string, daemon func(context.Context, Process) error) error {
	p, err := d.start(ctx)
	if err != nil {
		return err
	}
	files, err := fdlimit.OfProcess()
	if err != nil {
		return err
	}
	trail, err := d.openAudit(p.Conf, p.sources, p.log)
	if err != nil {
		return err
	}
	defer closeAudit(trail, p.log)
	m, err := openMonitor(ctx, p.Conf, p.sources, key, d.Bind, p.log)
	if err != nil {
		return explainPort(err, p.Conf)
	}
	stack := rungroup.New(ctx)
	m.start(stack, files)
	p.files = files
	p.monitor = m.Server
	p.audit = trail
	p.confFiles = roster.Files{Paths: p.sources.Files, Load: func() (config.Conf, error) {
		again, _, err := d.Load()
		return again, err
	}}
	err = daemon(ctx, p)
	return errors.Join(explainPort(err, p.Conf), stack.Stop())
}

// serve runs the daemon that was added to the monitor.
func (p Process) serve(ctx context.Context, daemon func(context.Context) error) error {
	p.monitor.Started()
	return command.Quiet(settled(ctx, p.log, daemon))
}
