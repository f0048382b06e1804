// SPDX-License-Identifier: Apache-2.0

// This file is "gust zookeeper": the embedded cluster state as a process of its own, or a member of an ensemble.

package daemoncmd

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strconv"

	"github.com/spf13/cobra"
	"go.uber.org/zap"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/ensemble"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/trust"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
	"github.com/gust-stream/gust/zookeeper/server"
)

// NewZookeeper returns the command "zookeeper".
func NewZookeeper() *cobra.Command {
	var d DaemonSettings
	var dir string
	cmd := &cobra.Command{
		Use:   "zookeeper",
		Short: "Run a ZooKeeper server, alone or in an ensemble",
		Long: `Serves the cluster state on storm.zookeeper.port, with its files in --dir. If
storm.zookeeper.servers lists one host, it runs gust's own single server. If it lists several, it
runs Apache ZooKeeper as this host's member of that ensemble.

It serves only TLS if storm.zookeeper.ssl.enable is true, and admits only the daemons and the
cluster's topologies if gust.zookeeper.login.required is true.`,
		Example: "  gust zookeeper --dir /var/lib/gust/zookeeper",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsZookeeperPort, func(ctx context.Context, p Process) error {
			files := cmp.Or(dir, filepath.Join(p.local(), "zookeeper"))
			if ensemble.IsWanted(ctx, p.Conf.Strings(config.StormZookeeperServers), d.Bind, files) {
				return serveMember(ctx, p, d.Bind, files)
			}
			if err := ensemble.CheckSingle(files); err != nil {
				return err
			}
			return ServeZookeeper(ctx, p, files)
		}),
	}
	d.Register(cmd, "")
	cmd.Flags().StringVar(&dir, "dir", "", "directory for the transaction log and snapshots (default zookeeper in storm.local.dir)")
	return cmd
}

func serveMember(ctx context.Context, p Process, bind, dir string) error {
	member, err := ensemble.New(ctx, p.Conf, bind, dir, p.log)
	if err == nil {
		p.monitor.ZookeeperMember(member.Ready, dir)
		err = p.serve(ctx, member.Run)
	}
	if err != nil && ensemble.CheckSingle(dir) == nil {
		return fmt.Errorf("%w; %s", err, ensemble.StaySingle)
	}
	return err
}

// ServeZookeeper runs the server with its files in dir until ctx ends.
func ServeZookeeper(ctx context.Context, p Process, dir string) error {
	zk, err := newZookeeperServer(p.Conf, p.bind, dir, p.files, p.log)
	if err != nil {
		return err
	}
	addr, err := listenZookeeper(zk)
	if err != nil {
		return err
	}
	p.log.Info("cluster state listens", zap.Stringer("address", addr), zap.String("dir", dir))
	p.monitor.Zookeeper(zk, dir)
	return p.serve(ctx, zk.Run)
}

func newZookeeperServer(conf config.Conf, bind, dir string, files *fdlimit.Pool, log *zap.Logger) (*server.Server, error) {
	port := strconv.FormatInt(conf.Int(config.StormZookeeperPort, 2181), 10)
	encryption, err := zookeeperTLS(conf)
	if err != nil {
		return nil, err
	}
	logins, err := zookeeperLogins(conf)
	if err != nil {
		return nil, err
	}
	trusted := config.TrustedNetworks(conf)
	if encryption != nil || conf.Bool(config.GustZookeeperLoginRequired, false) {
		trusted = trust.Everyone()
	}
	return server.New(server.Config{
		Addr: net.JoinHostPort(bind, port), Trusted: trusted, Dir: dir, Files: files.Share(), TLS: encryption, Logins: logins,
	}, log)
}

func listenZookeeper(zk *server.Server) (net.Addr, error) {
	addr, err := zk.Listen()
	if err != nil {
		return nil, fmt.Errorf("open %s: %w", config.StormZookeeperPort, err)
	}
	return addr, nil
}
