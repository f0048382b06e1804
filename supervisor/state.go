// SPDX-License-Identifier: Apache-2.0

// This file reads the configuration of keyed state, which internal/statehost serves.

package supervisor

import (
	"cmp"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/localstate"
	"github.com/gust-stream/gust/stateapi/peer"
	"github.com/gust-stream/gust/stateapi/server"
	"github.com/gust-stream/gust/stateapi/table"
	"github.com/gust-stream/gust/supervisor/internal/statehost"
)

// stateConfig reads where keyed state is stored. It returns the zero value if keyed state is disabled.
func stateConfig(conf config.Conf, layout localstate.Layout) server.MachineConfig {
	if !conf.Bool(config.GustStateEnabled, true) {
		return server.MachineConfig{}
	}
	dir := filepath.Join(layout.Local, "state")
	return server.MachineConfig{
		Dir: dir, Memory: cmp.Or(conf.String(config.GustStateDir, ""), server.MemoryDir(dir)),
		MemoryMax: uint64(max(conf.Int(config.GustStateMemoryMaxMb, 0), 0)) << 20,
		Retain:    time.Duration(conf.Int(config.GustStateRetainSecs, 0)) * time.Second,
		Table:     table.Options{Compress: int(conf.Int(config.GustStateCompressMinBytes, 0))},
		Shared:    conf.Bool(config.SupervisorRunWorkerAsUser, false),
	}
}

// withSocket adds the state server's socket to the environment of workers, whose child processes inherit it.
func withSocket(environ []string, cfg server.MachineConfig) []string {
	if cfg.Dir == "" {
		return environ
	}
	const variable = server.SocketVariable + "="
	environ = slices.DeleteFunc(slices.Clone(environ), func(entry string) bool { return strings.HasPrefix(entry, variable) })
	return append(environ, variable+cfg.SocketPath())
}

// ReplicationConfig configures the replication of keyed state between this supervisor and others.
type ReplicationConfig struct {
	Port      int       // 0 chooses any free port
	CopyBytes int       // limits the bytes per second that are sent to build new replicas; 0 is no limit
	Site      string    // gust.site.name
	Domain    string    // the failure domain of this machine; if empty, its host name
	TLS       *peer.TLS // encrypts the connections to other supervisors and to the gateway; nil for none
}

func replicationConfig(conf config.Conf) (ReplicationConfig, error) {
	tls, err := peer.TLSFrom(conf)
	return ReplicationConfig{
		TLS:       tls,
		Port:      int(conf.Int(config.GustStatePeersPort, 0)),
		CopyBytes: int(max(conf.Int(config.GustStateCopyMbPerSec, 0), 0)) << 20,
		Site:      conf.String(config.GustSiteName, ""),
		Domain:    conf.String(config.GustStateFailureDomain, ""),
	}, err
}

// newStateHost returns the part that hosts this machine's keyed state.
func newStateHost(cfg Config, state ClusterState, downloading func() bool, log *zap.Logger) *statehost.Host {
	return statehost.New(statehost.Config{
		Server: cfg.State, Hostname: cfg.Hostname, BindHost: cfg.BindHost,
		Port: cfg.Copies.Port, ReplicaBytes: cfg.Copies.CopyBytes, Site: cfg.Copies.Site, Domain: cfg.Copies.Domain, TLS: cfg.Copies.TLS,
		Program: cfg.programOf, Downloading: downloading,
	}, state, log)
}
