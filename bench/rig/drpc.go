// SPDX-License-Identifier: Apache-2.0

// This file starts a DRPC server, gust's or Storm's classes.

package rig

import (
	"context"
	"path/filepath"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// StartDRPC starts a DRPC server that ends with the cluster, and waits until it listens on port, the drpc.port of the cluster's conf.
func (c *Cluster) StartDRPC(ctx context.Context, stock bool, port int) error {
	ctx, cancel := context.WithTimeout(ctx, startLimit)
	defer cancel()
	if stock {
		return c.startStock(ctx, gustcluster.DRPC, port, "drpc.childopts", filepath.Join(c.site.Root, "compat-tests", "internal", "harness", "StockDrpc.java"))
	}
	return c.launcher.StartDaemon(ctx, gustcluster.DRPC)
}
