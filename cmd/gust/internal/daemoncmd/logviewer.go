// SPDX-License-Identifier: Apache-2.0

// This file is "gust logviewer", and the logviewer of "gust dev" and "gust supervisor".

package daemoncmd

import (
	"context"
	"crypto/rand"
	"net"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/logviewer"
)

// NewLogviewer returns the command "logviewer".
func NewLogviewer() *cobra.Command {
	var d DaemonSettings
	cmd := &cobra.Command{
		Use:   "logviewer",
		Short: "Serve this machine's logs and dumps, as Storm's logviewer does",
		Long: `Serves this machine's logs on logviewer.port or logviewer.https.port, and deletes old logs if
logviewer.cleanup.interval.secs is set. "gust supervisor --logviewer" does the same without a
separate process.

Without a login by ui.filter or logviewer.filter, it serves only this machine and
gust.trusted.networks, whose users can read all logs and heap dumps.`,
		Example: "  gust logviewer --config /etc/storm/storm.yaml\n  curl localhost:8000/api/v1/listLogs",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsLogviewerPort, func(ctx context.Context, p Process) error {
			viewer, err := openLogviewer(ctx, p)
			if err != nil {
				return err
			}
			return p.serve(ctx, viewer.Run)
		}),
	}
	d.Register(cmd, "")
	return cmd
}

// openLogviewer makes a logviewer and opens its ports, which its Run closes.
func openLogviewer(ctx context.Context, p Process) (*logviewer.Server, error) {
	cfg, err := logviewer.ConfigFrom(p.Conf, p.sources.StormHome)
	if err != nil {
		return nil, err
	}
	cfg.HTTP.Plugins.Locate(p.sources)
	listeners, err := cfg.HTTP.Listen(ctx, p.bind)
	if err != nil {
		return nil, err
	}
	cfg.HTTP.Audit = p.audit
	cfg.HTTP.Load = p.monitor.Logviewer(config.LogDir(p.Conf, p.sources.StormHome))
	return logviewer.New(cfg, logviewer.Deps{Listeners: listeners, Files: p.files.Share(), Log: p.log.Named("logviewer")}), nil
}

// openLogviewer is to the logviewer of a "gust dev" what openUI is to its REST API. It comes first, since that reads the conf as it is left here.
func (s *DevSite) openLogviewer(ctx context.Context) error {
	if s.Conf.String(config.UiFilter, "") != "" && s.Conf.String(config.GustLogviewerSecret, "") == "" {
		s.Conf[config.GustLogviewerSecret] = rand.Text()
	}
	cfg, err := logviewer.ConfigFrom(s.Conf, s.Sources.StormHome)
	if err != nil {
		s.Log.Warn("no logviewer", zap.Error(err))
		return nil
	}
	cfg.HTTP.Plugins.Locate(s.Sources)
	listeners, err := s.listenHTTP(ctx, &cfg.HTTP, config.LogviewerPort)
	if err != nil {
		return err
	}
	if listeners.Plain != nil {
		port := int64(listeners.Plain.Addr().(*net.TCPAddr).Port) //nolint:forcetypeassert,errcheck // it is TCP
		if (port != s.Conf.Int(config.LogviewerPort, 0) || s.shifted) && ofHome(s.Sources, config.LogviewerPort) {
			s.Sources.Of[config.LogviewerPort] = "dev" // so that it is written to the conf, where "gust logs" finds it
		}
		s.Conf[config.LogviewerPort] = port
	}
	s.logviewer, s.logviewerConfig = &logviewer.Deps{Listeners: listeners}, cfg
	return nil
}
