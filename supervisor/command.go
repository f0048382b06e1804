// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file fills in what the command lines of all workers have in common.

import (
	"runtime"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/supervisor/container"
)

func (s *Supervisor) command(c container.Command) container.Command {
	c.SupervisorID, c.SupervisorPort = s.id, s.serverPort
	conf := s.cfg.Conf
	if len(s.cfg.WorkerStores) > 0 {
		conf = config.Merge(conf, s.cfg.WorkerStores)
	}
	c.Host = container.Host{
		Conf:          conf,
		Private:       s.cfg.Private,
		JavaHome:      s.cfg.JavaHome,
		JavaVersions:  s.cfg.JavaVersions,
		StormHome:     s.cfg.StormHome,
		StormVersion:  s.cfg.StormVersion,
		Libraries:     s.cfg.Libraries,
		ConfDir:       s.cfg.ConfDir,
		StormConfFile: s.cfg.ConfFile,
		LogDir:        s.cfg.LogDir,
		LocalDir:      s.cfg.Layout.Local,
		Artifacts:     s.cfg.Layout.Artifacts,
		Hostname:      s.cfg.Hostname,
		Bind:          s.cfg.BindHost,
		ExtClassPath:  s.cfg.ExtClassPath,
		StormOptions:  s.stormOptions,
		Intervals:     s.cfg.Intervals,
		OSName:        "Linux",
		OSArch:        javaArch(runtime.GOARCH),
	}
	return c
}

// javaArch is Java's os.arch for one of Go's architectures, where the two differ.
func javaArch(arch string) string {
	switch arch {
	case "arm64":
		return "aarch64"
	case "386":
		return "i386"
	}
	return arch
}
