// SPDX-License-Identifier: Apache-2.0

// This file counts the site's free slots while it has a share without tasks, for the home that may want to slide some here.

package gateway

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
)

func (g *Gateway) mindSlots(ctx context.Context) {
	here := g.cfg.Site.Name
	for pause := time.Duration(0); clock.Wait(ctx, pause) == nil; {
		idle := slices.ContainsFunc(g.spansNow(), func(s span.Span) bool { return s.Home != here && !s.Ended && !s.Plan.Placement.Runs(here) })
		var slots *int
		if pause = viewEvery; idle {
			pause, slots = cluster.SiteReportEvery, g.freeSlots(ctx)
		}
		g.mu.Lock()
		g.slots = slots
		g.mu.Unlock()
	}
}

// freeSlots is nil while Nimbus does not answer.
func (g *Gateway) freeSlots(ctx context.Context) (free *int) {
	_ = g.askNimbus(ctx, func(nimbus ownNimbus) error {
		info, err := nimbus.GetClusterInfo(ctx)
		if err != nil {
			return err
		}
		free = new(int)
		for _, s := range info.Supervisors {
			*free += max(int(s.NumWorkers-s.NumUsedWorkers), 0)
		}
		return nil
	})
	return free
}
