// SPDX-License-Identifier: Apache-2.0

// This file is "gust ui", and the REST API of "gust dev".

package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"syscall"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/openfiles"
	"github.com/gust-stream/gust/ui"
)

func newUI() *cobra.Command {
	var d daemonSettings
	cmd := &cobra.Command{
		Use:   "ui",
		Short: "Serve the REST API: stragglers, events and keyed states",
		Long: "Answers gust's own routes below /api/v1 on ui.host and ui.port, from the cluster state. They only read, and everybody who reaches\n" +
			"the port may ask. Storm's routes and pages are not there yet.",
		Example: "  gust ui --config /etc/storm/storm.yaml\n  curl localhost:8080/api/v1/events",
		Args:    usage(cobra.NoArgs),
		RunE: func(cmd *cobra.Command, _ []string) error {
			conf, _, log, err := d.start()
			if err != nil {
				return err
			}
			cfg, err := ui.ConfigFrom(conf)
			if err != nil {
				return err
			}
			files, err := openfiles.OfProcess()
			if err != nil {
				return err
			}
			state, err := connectCluster(cmd.Context(), conf, log)
			if err != nil {
				return told(cmd.Context(), err)
			}
			defer state.Close()
			l, err := listenUI(cmd.Context(), cmp.Or(d.bind, conf.String(config.UiHost, "")), conf.Int(config.UiPort, 0))
			if err != nil {
				return err
			}
			server := ui.New(cfg, ui.Deps{Listener: l, Cluster: state, Files: files.Share(), Log: log.Named("ui")})
			return quiet(settled(cmd.Context(), log, server.Run))
		},
	}
	d.register(cmd, "")
	cmd.Flag("bind").Usage = "address to listen on (default ui.host)"
	return cmd
}

func listenUI(ctx context.Context, host string, port int64) (net.Listener, error) {
	l, err := (&net.ListenConfig{}).Listen(ctx, "tcp", net.JoinHostPort(host, strconv.FormatInt(port, 10)))
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", config.UiPort, err)
	}
	return l, nil
}

// openUI gives a "gust dev" the port of its REST API. Many programs want 8080, so where nobody chose that port any other will do. A conf
// that the REST API refuses is no reason not to run topologies.
func (s *devSite) openUI(ctx context.Context) (err error) {
	if s.uiConfig, err = ui.ConfigFrom(s.conf); err != nil {
		s.log.Warn("no REST API", zap.Error(err))
		return nil
	}
	s.ui, err = listenUI(ctx, s.bind, s.conf.Int(config.UiPort, 0))
	if errors.Is(err, syscall.EADDRINUSE) && ofHome(s.sources, config.UiPort) {
		s.ui, err = listenUI(ctx, s.bind, 0)
	}
	return err
}
