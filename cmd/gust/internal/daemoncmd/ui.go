// SPDX-License-Identifier: Apache-2.0

// This file is "gust ui", and the REST API of "gust dev".

package daemoncmd

import (
	"cmp"
	"context"
	"errors"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/ui"
)

// NewUI returns the command "ui".
func NewUI() *cobra.Command {
	var d DaemonSettings
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Serve the web UI and the REST API",
		Long: `Serves the web UI at / and the REST API below /api/v1, on ui.host and ui.port or ui.https.port. The
API has the routes of Storm's UI and gust's own. Nimbus may be gust's or Apache Storm's.

Without a login by ui.filter, it serves only this machine and gust.trusted.networks, whose users can
read everything and kill any topology.`,
		Example: "  gust ui --config /etc/storm/storm.yaml\n  curl localhost:8080/api/v1/topology/summary",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsUiPort, func(ctx context.Context, p Process) error {
			cfg, deps, err := PrepareUI(p.Conf, p.log)
			if err != nil {
				return err
			}
			cfg.HTTP.Plugins.Locate(p.sources)
			if deps.Listeners, err = cfg.HTTP.Listen(ctx, cmp.Or(p.bind, p.Conf.String(config.UiHost, ""))); err != nil {
				return err
			}
			deps.Files, cfg.HTTP.Load, cfg.HTTP.Audit = p.files.Share(), p.monitor.UI(deps.Nimbus), p.audit
			deps.Connect = func(ctx context.Context) (*cluster.State, error) {
				return connectClusterAs(ctx, p.Conf, config.UiChildopts, p.log)
			}
			return p.serve(ctx, ui.New(cfg, deps).Run)
		}),
	}
	d.Register(cmd, "")
	cmd.Flag("bind").Usage = "address to listen on (default ui.host)"
	return cmd
}

// PrepareUI reads all that the conf says; it opens nothing.
func PrepareUI(conf config.Conf, log *zap.Logger) (ui.Config, ui.Deps, error) {
	cfg, err := ui.ConfigFrom(conf)
	cfg.GustVersion = command.ThisBuild().Version
	way, lost := command.NimbusAccess(conf, time.Minute)
	return cfg, ui.Deps{Nimbus: way, Log: log.Named("ui")}, errors.Join(err, lost)
}

// openUI gives a "gust dev" the port of its REST API. A conf that the REST API refuses is no reason not to run topologies.
func (s *DevSite) openUI(ctx context.Context) error {
	cfg, deps, err := PrepareUI(s.Conf, s.Log)
	if err != nil {
		s.Log.Warn("no REST API", zap.Error(err))
		return nil
	}
	cfg.HTTP.Plugins.Locate(s.Sources)
	deps.Listeners, err = s.listenHTTP(ctx, &cfg.HTTP, config.UiPort)
	s.ui, s.uiConfig = &deps, cfg
	return err
}

// OpenPages opens the ports of the web UI and the logviewer, which RunDev then serves. It returns the UI's address, or "" if there is none.
func (s *DevSite) OpenPages(ctx context.Context) (url string, _ error) {
	if err := cmp.Or(s.openLogviewer(ctx), s.openUI(ctx)); err != nil {
		return "", explainPort(err, s.Conf)
	}
	if s.ui == nil {
		return "", nil
	}
	return s.ui.Listeners.URL(), nil
}

// listenHTTP opens the ports of a server of "gust dev". Many programs want 8080 and 8000, so where nobody chose the port of key any other will do.
func (s *DevSite) listenHTTP(ctx context.Context, cfg *httpd.Config, key string) (httpd.Listeners, error) {
	listeners, err := cfg.Listen(ctx, s.Bind)
	if errors.Is(err, syscall.EADDRINUSE) && cfg.Port > 0 && ofHome(s.Sources, key) {
		cfg.Port = 0
		return cfg.Listen(ctx, s.Bind)
	}
	return listeners, err
}
