// SPDX-License-Identifier: Apache-2.0

// This file warns of a daemon's ports that authenticate nobody.

package daemoncmd

import (
	"net"
	"slices"
	"strings"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/doctor"
	"github.com/gust-stream/gust/config"
)

// warnOfOpenPorts logs one line if other hosts can use any port without logging in.
func warnOfOpenPorts(log *zap.Logger, open []doctor.OpenPort) {
	var ports, risks []string
	for _, p := range open {
		ports, risks = append(ports, p.String()), append(risks, p.Risk)
	}
	if len(ports) > 0 {
		log.Warn("listening beyond loopback without authentication",
			zap.Strings("ports", ports), zap.Strings("anyone_can", slices.Compact(risks)), zap.String("remedy", doctor.SecureRemedy))
	}
}

// openPorts returns the open ports of a "gust dev" that --bind has taken off loopback. It has one metrics port in place of the daemons'.
func (s *DevSite) openPorts() []doctor.OpenPort {
	if s.Bind == "localhost" || net.ParseIP(s.Bind).IsLoopback() {
		return nil
	}
	return slices.DeleteFunc(doctor.OpenPorts(s.Conf, config.AllDaemons, s.Bind), func(p doctor.OpenPort) bool { return strings.HasPrefix(p.Key, "gust.metrics.") })
}
