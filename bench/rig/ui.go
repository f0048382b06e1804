// SPDX-License-Identifier: Apache-2.0

// This file starts gust's REST API.

package rig

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/compat-tests/gustcluster"
)

// StartUI starts a "gust ui" that ends with the cluster, and gives the address of its API, with a slash at the end.
func (c *Cluster) StartUI(ctx context.Context) (string, error) {
	port := c.launcher.UIPort
	err := c.launcher.StartDaemon(ctx, gustcluster.UI, "--bind", "127.0.0.1", "-c", fmt.Sprint("ui.port=", port))
	return fmt.Sprintf("http://127.0.0.1:%d/api/v1/", port), err
}
