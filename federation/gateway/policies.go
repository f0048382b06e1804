// SPDX-License-Identifier: Apache-2.0

// This file does what nobody has asked for at the moment: fail-overs, the ends of leases, and moves of load. Packages span and balance decide.

package gateway

import (
	"context"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/balance"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/internal/clock"
)

// loadEvery is how often Nimbus is asked what the bolts do.
const loadEvery = 10 * time.Second

// surroundings are the spans and the peers now.
func (g *Gateway) surroundings() ([]span.Span, map[string]span.Seen) {
	g.mu.Lock()
	defer g.mu.Unlock()
	peers := map[string]span.Seen{}
	for _, s := range g.mesh.Status() {
		seen := span.Seen{Sees: s.Sees, Terms: g.heard[s.Name].Terms}
		if !s.Up {
			seen.Away = max(time.Since(time.UnixMilli(s.Since)), 1)
		} else if s.Silent {
			seen.Away, seen.Silent = sites.Silence, true
		}
		peers[s.Name] = seen
	}
	return g.spansNow(), peers
}

func (g *Gateway) slide(ctx context.Context, r span.Slide) error {
	return g.askNimbus(ctx, func(nimbus ownNimbus) error {
		_, err := span.SlideCall().Ask(ctx, nimbus.NimbusClient, r)
		return err
	})
}

func (g *Gateway) mindAbsence(ctx context.Context) {
	complaints := rate.Sometimes{Interval: time.Minute}
	var watch span.Watch
	for clock.Wait(ctx, viewEvery) == nil {
		spans, peers := g.surroundings()
		for _, s := range spans {
			step, over := s.Expired(peers)
			if !over {
				continue
			}
			if err := g.askNimbus(ctx, func(nimbus ownNimbus) error { return nimbus.take(ctx, step) }); err == nil {
				g.Log.Warn("lease has run out", zap.String("topology_id", s.ID), zap.String("site", s.Home))
			} else {
				complaints.Do(func() {
					g.Log.Error("share is not ended, tried again", zap.String("topology_id", s.ID), zap.Error(err))
				})
			}
		}
		for _, r := range watch.Failovers(g.cfg.Site.Name, spans, peers, time.Now(), g.cfg.Failover) {
			if err := g.slide(ctx, r); err != nil {
				complaints.Do(func() {
					g.Log.Error("no fail-over, tried again", zap.String("topology_id", r.Topology), zap.Error(err))
				})
			}
		}
	}
}

func (g *Gateway) mindLoad(ctx context.Context) {
	var damper balance.Damper
	for again := true; again; again = clock.Wait(ctx, loadEvery) == nil {
		load, err := g.measure(ctx)
		g.mu.Lock()
		g.load = load
		g.mu.Unlock()
		if err == nil && g.cfg.Balance.Moves {
			if advice := load.Advise(); damper.Due(advice, time.Now()) {
				err = g.slide(ctx, *advice.Slide)
			}
		}
		if err != nil && ctx.Err() == nil {
			g.Log.Warn("load is not balanced", zap.Error(err))
		}
	}
}

func (g *Gateway) measure(ctx context.Context) (*balance.Site, error) {
	site := &balance.Site{Config: g.cfg.Balance, Name: g.cfg.Site.Name, TupleBytes: map[string]float64{}}
	if err := g.askNimbus(ctx, func(nimbus ownNimbus) (err error) {
		site.Work, err = span.WorkCall().Ask(ctx, nimbus.NimbusClient, struct{}{})
		return err
	}); err != nil {
		return nil, err
	}
	site.Spans, site.Peers = g.surroundings()
	for _, f := range g.report().Flows {
		site.TupleBytes[f.Topology] = max(site.TupleBytes[f.Topology], float64(f.SentBytes)/float64(max(f.Sent, 1)))
	}
	return site, nil
}
