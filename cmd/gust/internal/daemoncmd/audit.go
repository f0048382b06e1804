// SPDX-License-Identifier: Apache-2.0

// This file opens and closes the audit log of a daemon.

package daemoncmd

import (
	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/audit"
)

// openAudit returns the audit log of a daemon that decides about users or sites, or nil.
func (d *DaemonSettings) openAudit(conf config.Conf, sources config.Sources, log *zap.Logger) (*audit.Log, error) {
	if d.daemons()&config.DaemonZookeeper != 0 {
		return nil, nil //nolint:nilnil // a nil Log works
	}
	return audit.Open(conf, d.name, sources.StormHome, log)
}

func closeAudit(trail *audit.Log, log *zap.Logger) {
	if err := trail.Close(); err != nil {
		log.Warn("cannot close the audit log", zap.Error(err))
	}
}

// openAudit opens the audit log that the parts of a "gust dev" share. runDev closes it.
func (s *DevSite) openAudit() (err error) {
	s.audit, err = audit.Open(s.Conf, "dev", s.Sources.StormHome, s.Log)
	return err
}
