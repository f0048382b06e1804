// SPDX-License-Identifier: Apache-2.0

// This file is "gust logviewer", and the logviewer of "gust dev" and "gust supervisor".

package main

import (
	"context"
	"crypto/rand"
	"net"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/logviewer"
)

func newLogviewer() *cobra.Command {
	var d daemonSettings
	cmd := &cobra.Command{
		Use:   "logviewer",
		Short: "Serve this machine's logs and dumps, as Storm's logviewer does",
		Long: `Serves this machine's logs on logviewer.port or logviewer.https.port, and deletes old logs if
logviewer.cleanup.interval.secs is set. "gust supervisor --logviewer" does the same without a
separate process.

Anyone who can reach the port can read all logs and heap dumps, unless you require a login with
ui.filter or logviewer.filter.`,
		Example: "  gust logviewer --config /etc/storm/storm.yaml\n  curl localhost:8000/api/v1/listLogs",
		Args:    usage(cobra.NoArgs),
		RunE: d.runE(config.GustMetricsLogviewerPort, func(ctx context.Context, p process) error {
			viewer, err := openLogviewer(ctx, p, d.bind)
			if err != nil {
				return err
			}
			return p.serve(ctx, viewer.Run)
		}),
	}
	d.register(cmd, "")
	return cmd
}

// openLogviewer makes a logviewer and opens its ports, which its Run closes.
func openLogviewer(ctx context.Context, p process, bind string) (*logviewer.Server, error) {
	cfg, err := logviewer.ConfigFrom(p.conf, p.sources.StormHome)
	if err != nil {
		return nil, err
	}
	cfg.HTTP.Plugins.Locate(p.sources)
	listeners, err := cfg.HTTP.Listen(ctx, bind)
	if err != nil {
		return nil, err
	}
	cfg.HTTP.Audit = p.audit
	cfg.HTTP.Load = p.monitor.Logviewer(config.LogDir(p.conf, p.sources.StormHome))
	return logviewer.New(cfg, logviewer.Deps{Listeners: listeners, Files: p.files.Share(), Log: p.log.Named("logviewer")}), nil
}

// openLogviewer is to the logviewer of a "gust dev" what openUI is to its REST API. It comes first, since that reads the conf as it is left here.
func (s *devSite) openLogviewer(ctx context.Context) error {
	if s.conf.String(config.UiFilter, "") != "" && s.conf.String(config.GustLogviewerSecret, "") == "" {
		s.conf[config.GustLogviewerSecret] = rand.Text()
	}
	cfg, err := logviewer.ConfigFrom(s.conf, s.sources.StormHome)
	if err != nil {
		s.log.Warn("no logviewer", zap.Error(err))
		return nil
	}
	cfg.HTTP.Plugins.Locate(s.sources)
	listeners, err := s.listenHTTP(ctx, &cfg.HTTP, config.LogviewerPort)
	if err != nil {
		return err
	}
	if listeners.Plain != nil {
		port := int64(listeners.Plain.Addr().(*net.TCPAddr).Port) //nolint:forcetypeassert,errcheck // it is TCP
		if (port != s.conf.Int(config.LogviewerPort, 0) || s.shifted) && ofHome(s.sources, config.LogviewerPort) {
			s.sources.Of[config.LogviewerPort] = "dev" // so that it is written to the conf, where "gust logs" finds it
		}
		s.conf[config.LogviewerPort] = port
	}
	s.logviewer, s.logviewerConfig = &logviewer.Deps{Listeners: listeners}, cfg
	return nil
}
