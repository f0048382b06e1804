// SPDX-License-Identifier: Apache-2.0

// This file measures the site's load, and slides work to peers when the site is overloaded. Package balance makes the
// decisions.

package gateway

import (
	"context"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// loadInterval is how often Nimbus is asked for the load of the bolts.
const loadInterval = 10 * time.Second

// balanceLoop measures the site's load for its views and its report. If automatic balancing is on, it also requests the slides
// that package balance advises.
func (g *Gateway) balanceLoop(ctx context.Context) {
	var damper balance.Damper
	for again := true; again; again = clock.Wait(ctx, loadInterval) == nil {
		load, err := g.measure(ctx)
		g.mu.Lock()
		g.load = load
		g.mu.Unlock()
		if err == nil && g.cfg.Balance.Moves {
			if advice := load.Advise(); damper.Due(advice, time.Now()) {
				err = g.requestSlide(ctx, *advice.Slide)
			}
		}
		if err != nil && ctx.Err() == nil {
			g.Log.Warn("cannot balance the load between sites; retrying", zap.Error(err))
		}
	}
}

// measure collects the input of package balance: the bolts' load, the peers' terms, and each topology's mean tuple size.
func (g *Gateway) measure(ctx context.Context) (*balance.Site, error) {
	site := &balance.Site{Config: g.cfg.Balance, Name: g.cfg.Site.Name, TupleBytes: map[string]float64{}}
	if err := g.withNimbus(ctx, func(nimbus localNimbus) (err error) {
		site.Work, err = multisite.WorkCall().Ask(ctx, nimbus.NimbusClient, struct{}{})
		return err
	}); err != nil {
		return nil, err
	}
	site.Spans, site.Peers = g.topologiesAndPeers()
	for _, f := range g.report().Flows {
		site.TupleBytes[f.Topology] = max(site.TupleBytes[f.Topology], float64(f.SentBytes)/float64(max(f.Sent, 1)))
	}
	return site, nil
}
