// SPDX-License-Identifier: Apache-2.0

// This file is "storm dev-zookeeper".

package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/disk/dirlock"
)

func newDevZookeeper() *cobra.Command {
	var d daemonSettings
	cmd := &cobra.Command{
		Use:   "dev-zookeeper",
		Short: "Run a ZooKeeper server for development, which starts empty each time",
		Long: "Runs gust's server of the ZooKeeper protocol on storm.zookeeper.port. Its files are in the subdirectory gust-data of\n" +
			"dev.zookeeper.path, which is deleted at each start. \"gust zookeeper\" runs the same server and keeps its data.",
		Example: "  storm dev-zookeeper -c storm.zookeeper.port=2181",
		Args:    usage(cobra.NoArgs),
		RunE: d.runE(config.GustMetricsZookeeperPort, func(ctx context.Context, p process) error {
			path := p.conf.String(config.DevZookeeperPath, "")
			if path == "" {
				return fmt.Errorf("%s must name a directory", config.DevZookeeperPath)
			}
			held, err := dirlock.Try(path) // the data of a server that runs must not be deleted
			if err != nil {
				return fmt.Errorf("%s: %w", config.DevZookeeperPath, err)
			}
			dir := filepath.Join(path, "gust-data")
			if err = os.RemoveAll(dir); err == nil {
				err = serveZookeeper(ctx, p, d.bind, dir)
			}
			return errors.Join(err, held.Release())
		}),
	}
	d.register(cmd, "")
	return cmd
}
