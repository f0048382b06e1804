// SPDX-License-Identifier: Apache-2.0

// This file runs the site's named streams.

package gateway

import (
	"context"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/clock"
)

// serveStreams keeps trying where the hub's port or folder cannot be had: topologies that span sites need neither.
func (g *Gateway) serveStreams(ctx context.Context) {
	for again := true; again; again = clock.Wait(ctx, sites.Patience) == nil {
		if err := g.hub.Run(ctx, g.mesh); err != nil {
			g.Log.Error("named streams are not served", zap.Error(err))
		}
	}
}
