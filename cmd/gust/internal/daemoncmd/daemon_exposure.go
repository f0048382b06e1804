// SPDX-License-Identifier: Apache-2.0

// This file applies the rule for ports without a login at a daemon's start.

package daemoncmd

import (
	"context"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
)

// chooseAddress returns the address on which daemons listen, or "" for all. flag is the value of --bind. It returns an error if they must
// not start. A cluster of one machine also gets a loopback name in conf, because its daemons and workers reach each other by that name.
func chooseAddress(ctx context.Context, conf config.Conf, sources config.Sources, daemons config.Daemon, flag string, log *zap.Logger) (string, error) {
	access := doctor.DecideAccess(conf, sources, daemons, flag)
	if access.IsRefused() {
		return "", access.Refusal(doctor.TrustedLine(ctx, config.NamedHosts(conf)))
	}
	if access.LoopbackName != "" {
		log.Info("serving only this machine, because the configuration names no other host and has no " + config.GustTrustedNetworks)
		if conf.String(config.StormLocalHostname, "") == "" {
			conf[config.StormLocalHostname] = access.LoopbackName
			sources.Of[config.StormLocalHostname] = "override" // A supervisor passes its overrides on to its workers.
		}
	}
	return access.Bind, nil
}
