// SPDX-License-Identifier: Apache-2.0

// This file counts the site's free slots, which a home checks before it slides tasks to a member that runs none yet.

package gateway

import (
	"context"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// pollFreeSlots keeps g.slots current while this site is a member without tasks of some other site's topology. At other times
// it does not call Nimbus.
func (g *Gateway) pollFreeSlots(ctx context.Context) {
	here := g.cfg.Site.Name
	for pause := time.Duration(0); clock.Wait(ctx, pause) == nil; {
		idle := slices.ContainsFunc(g.topologies(), func(s span.Span) bool {
			return s.Home != here && !s.Ended && !s.Plan.Placement.Runs(here)
		})
		var slots *int
		pause = viewInterval
		if idle {
			pause, slots = sitestore.ReportInterval, g.freeSlots(ctx)
		}
		g.mu.Lock()
		g.slots = slots
		g.mu.Unlock()
	}
}

// freeSlots asks Nimbus for the number of free slots. It returns nil if Nimbus does not answer.
func (g *Gateway) freeSlots(ctx context.Context) (free *int) {
	_ = g.withNimbus(ctx, func(nimbus localNimbus) error {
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
