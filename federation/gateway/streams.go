// SPDX-License-Identifier: Apache-2.0

// This file runs the site's named streams.

package gateway

import (
	"context"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// serveStreams runs the hub of the named streams, and retries if its port or directory is unavailable. That does not stop the
// gateway, because multi-site topologies need neither.
func (g *Gateway) serveStreams(ctx context.Context) {
	for again := true; again; again = clock.Wait(ctx, sites.Patience) == nil {
		if err := g.hub.Run(ctx, g.mesh); err != nil {
			g.Log.Error("cannot serve named streams; retrying", zap.Error(err))
		}
	}
}
