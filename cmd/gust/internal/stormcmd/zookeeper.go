// SPDX-License-Identifier: Apache-2.0

// This file is "storm dev-zookeeper".

package stormcmd

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/cmd/gust/internal/command"
	"github.com/gust-stream/gust/cmd/gust/internal/daemoncmd"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/dirlock"
)

func newDevZookeeper() *cobra.Command {
	var d daemoncmd.DaemonSettings
	cmd := &cobra.Command{
		Use:   "dev-zookeeper",
		Short: "Run a ZooKeeper server for development, which starts empty each time",
		Long: "Runs gust's server of the ZooKeeper protocol on storm.zookeeper.port. Its files are in the subdirectory gust-data of\n" +
			"dev.zookeeper.path, which is deleted at each start. \"gust zookeeper\" runs the same server and keeps its data.",
		Example: "  storm dev-zookeeper -c storm.zookeeper.port=2181",
		Args:    command.Usage(cobra.NoArgs),
		RunE: d.RunE(config.GustMetricsZookeeperPort, func(ctx context.Context, p daemoncmd.Process) error {
			path := p.Conf.String(config.DevZookeeperPath, "")
			if path == "" {
				return fmt.Errorf("%s must name a directory", config.DevZookeeperPath)
			}
			held, err := dirlock.Try(path) // the data of a server that runs must not be deleted
			if err != nil {
				return fmt.Errorf("%s: %w", config.DevZookeeperPath, err)
			}
			dir := filepath.Join(path, "gust-data")
			if err = os.RemoveAll(dir); err == nil {
				err = daemoncmd.ServeZookeeper(ctx, p, dir)
			}
			return errors.Join(err, held.Release())
		}),
	}
	d.Register(cmd, "")
	return cmd
}
