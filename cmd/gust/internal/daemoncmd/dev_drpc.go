// SPDX-License-Identifier: Apache-2.0

// This file is the DRPC server of "gust dev".

package daemoncmd

import (
	"bytes"
	"context"
	"errors"
	"os"
	"path/filepath"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/rungroup"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/drpc"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/monitor"
)

// devDRPC is a DRPC server whose ports are open.
type devDRPC struct {
	cfg       drpc.Config
	listeners drpc.Listeners
}

// openDRPC opens the DRPC ports and puts them into the conf, from which Nimbus passes them to topologies. Nothing that goes wrong
// here is a reason not to run topologies: a port may belong to the DRPC server that the user wants them to use.
func (s *DevSite) openDRPC(ctx context.Context) {
	conf, ownServers := s.Conf.Clone(), s.chosenByUser(config.DrpcServers)
	if !ownServers {
		conf[config.DrpcServers] = []any{conf.String(config.StormLocalHostname, "localhost")}
	}
	// Topologies keep the port with which they were submitted, so it should survive a restart.
	previous := readDevConf(filepath.Join(s.ConfDir, "storm.yaml"))
	former := previous.Int(config.DrpcInvocationsPort, conf.Int(config.DrpcInvocationsPort, 0))
	if !ownServers && !s.chosenByUser(config.DrpcInvocationsPort) {
		conf[config.DrpcInvocationsPort] = former
	}
	warnings, refused := config.CheckDaemon(conf, config.DaemonDRPC)
	cfg, err := drpc.ConfigFrom(conf)
	var listeners drpc.Listeners
	if err = errors.Join(refused, err, cfg.Protect(conf, s.Sources.ConfDir, s.audit, s.Log)); err == nil {
		cfg.HTTP.Plugins.Locate(s.Sources)
		listeners, err = cfg.Listen(ctx, s.Bind, func(key string) bool { return !ownServers && !s.chosenByUser(key) })
	}
	if err != nil {
		s.Log.Warn("no DRPC server", zap.Error(explainPort(err, conf)))
		return
	}
	warn(s.Log, config.Sources{Warnings: warnings})
	if !ownServers {
		s.Conf[config.DrpcServers], s.Sources.Of[config.DrpcServers] = conf[config.DrpcServers], "dev"
	}
	ports := listeners.Ports()
	for key, port := range ports {
		if int64(port) != s.Conf.Int(key, 0) || s.shifted {
			s.Conf[key], s.Sources.Of[key] = int64(port), "dev"
		}
	}
	if port := ports[config.DrpcInvocationsPort]; previous.Has(config.DrpcServers) && int64(port) != former {
		s.Log.Warn("the DRPC invocations port has changed; DRPC topologies from before this start must be submitted again",
			zap.Int64("former_port", former), zap.Int("port", port))
	}
	s.drpc = &devDRPC{cfg: cfg, listeners: listeners}
}

// chosenByUser reports whether a key is set by the user, and not by the defaults or by the conf of some "gust dev".
func (s *DevSite) chosenByUser(key string) bool {
	from := s.Sources.Of[key]
	return s.Conf.Has(key) && !ofHome(s.Sources, key) && (from == "override" || readDevConf(from) == nil)
}

// readDevConf returns the content of a file that "gust dev" has written, and nil for any other file.
func readDevConf(path string) config.Conf {
	text, err := os.ReadFile(path)
	if err != nil || !bytes.HasPrefix(text, []byte(devConfHeader)) {
		return nil
	}
	conf, _ := config.ParseYAML(text) // a damaged file only loses the choice of a port
	return conf
}

// startDRPC runs the server as a part of a stack, if its ports are open.
func (s *DevSite) startDRPC(stack *rungroup.Stack, files *fdlimit.Pool, watched *monitor.Server) {
	if s.drpc == nil {
		return
	}
	const reservedFiles = 16 // for each port; further connections borrow from the pool
	server := drpc.New(s.drpc.cfg, drpc.Deps{
		Listeners: s.drpc.listeners, Files: func() *fdlimit.Share { return files.ShareUpTo(reservedFiles) }, Log: s.logOf("drpc").Named("drpc"),
	})
	stack.Start("drpc", server.Run)
	watched.DRPC(server)
}
