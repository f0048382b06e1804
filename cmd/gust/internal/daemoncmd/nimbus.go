// SPDX-License-Identifier: Apache-2.0

// This file is "gust nimbus".

package daemoncmd

import (
	"context"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/sys/idlemem"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/blobstore"
)

// NewNimbus returns the command "nimbus".
func NewNimbus() *cobra.Command {
	var d DaemonSettings
	cmd := &cobra.Command{
		Use:   "nimbus",
		Short: "Run Nimbus, which accepts topologies and schedules them",
		Long: `Runs Nimbus on nimbus.thrift.port. It keeps the cluster state on the servers in
storm.zookeeper.servers, which may be "gust zookeeper" or an Apache ZooKeeper ensemble.

For a standby, run it on a further machine and list both in nimbus.seeds. The Nimbuses elect a
leader and replicate their blobs.`,
		Example: "  gust nimbus --config /etc/storm/storm.yaml",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsNimbusPort, func(ctx context.Context, p Process) error {
			state, err := connectCluster(ctx, p.Conf, p.log)
			if err != nil {
				return Told(ctx, err)
			}
			defer state.Close()
			n, err := buildNimbus(p.Conf, p.sources, p.bind, nimbus.Deps{Cluster: state, Files: p.files, Audit: p.audit, Log: p.log, ConfFiles: p.confFiles})
			if err != nil {
				return err
			}
			p.monitor.Nimbus(n, state, p.local())
			idlemem.Pace(ctx)
			return p.serve(ctx, func(ctx context.Context) error { return runNimbus(ctx, n) })
		}),
	}
	d.Register(cmd, "")
	return cmd
}

// buildNimbus makes a Nimbus from the conf; it does not start it.
func buildNimbus(conf config.Conf, sources config.Sources, bind string, deps nimbus.Deps) (*nimbus.Nimbus, error) {
	cfg, err := nimbus.ConfigFrom(conf, sources.StormHome, sources.StormVersion, bind)
	if err != nil {
		return nil, err
	}
	if err := cluster.ConfigFrom(conf).CheckACLs(); err != nil {
		return nil, err
	}
	cfg.AwaitSessions = !slices.Contains([]string{"", "defaults"}, sources.Of[config.StormZookeeperSessionTimeout])
	cfg.NoJava = lacksJava(conf, sources)
	cfg.ConfDir, cfg.GustVersion = sources.ConfDir, command.ThisBuild().Version
	deps.Blobs = blobstore.New(filepath.Join(config.BlobRoot(conf, sources.StormHome), "blobs"), deps.Log)
	return nimbus.New(cfg, deps), nil
}

func runNimbus(ctx context.Context, n *nimbus.Nimbus) error {
	if err := command.Quiet(n.Run(ctx)); err != nil {
		return fmt.Errorf("run nimbus: %w", err)
	}
	return nil
}
