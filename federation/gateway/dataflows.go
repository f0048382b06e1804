// SPDX-License-Identifier: Apache-2.0

// This file runs a carrier in place of a border for each multi-site dataflow. Its routes never change, and it has no buffers.

package gateway

import (
	"context"
	"fmt"
	"maps"
	"net"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/edges"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/format/edgeproto"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/thrift/storm"
)

// carrierRunner runs the carrier of one dataflow.
type carrierRunner struct {
	*edges.Carrier
	home string
	stop context.CancelFunc
	// fault says why the carrier has failed, until it is restarted. Gateway.mu guards it.
	fault string
}

// syncCarriers starts and stops carriers to match the topologies. The caller holds mu.
func (g *Gateway) syncCarriers(ctx context.Context, records []multisite.Record, parts *sync.WaitGroup) {
	obsolete := maps.Clone(g.carriers)
	for _, s := range records {
		if s.Ended || !s.Plan.Dataflow {
			continue
		}
		if delete(obsolete, s.ID); g.carriers[s.ID] == nil {
			running, stop := context.WithCancel(ctx)
			c := &carrierRunner{Carrier: g.newCarrier(s), home: s.Home, stop: stop}
			g.carriers[s.ID] = c
			parts.Go(func() { g.superviseCarrier(running, s.ID, c) })
			parts.Go(func() {
				// Whatever else ends this watch also ends Gateway.Run.
				_ = g.Cluster.WatchAssignment(running, s.ID, func(a *storm.Assignment) { c.Assign(addressesOf(a)) })
			})
		}
	}
	for id, c := range obsolete {
		c.stop()
		delete(g.carriers, id)
	}
}

func (g *Gateway) newCarrier(s multisite.Record) *edges.Carrier {
	return edges.New(edges.Config{
		Site: g.cfg.Site.Name, Span: s, Bind: g.cfg.Bind, Trusted: g.cfg.Trusted,
		Open: func(ctx context.Context, site string, r edgeproto.Request) (net.Conn, error) {
			if err := g.checkGrant(s.Home); err != nil {
				return nil, err
			}
			stream, err := g.mesh.Open(ctx, site, edges.Kind, r, new(struct{}))
			if err != nil {
				return nil, err
			}
			return stream, nil
		},
		Guard: func(ctx context.Context) (client, server workerauth.Secure, _ error) { return g.workerGuard(ctx, s) },
	}, g.Log)
}

// checkGrant refuses the edges of a site part whose home has lost its grant. The part itself ends only when the home is reachable.
func (g *Gateway) checkGrant(home string) error {
	if home != g.cfg.Site.Name && !g.directory.Peers()[home].May(sites.Run) {
		return fmt.Errorf("site %s may not run topologies in site %s", home, g.cfg.Site.Name)
	}
	return nil
}

// superviseCarrier runs a carrier, and restarts it if it cannot open a port.
func (g *Gateway) superviseCarrier(ctx context.Context, id string, c *carrierRunner) {
	setFault := func(fault string) {
		g.mu.Lock()
		defer g.mu.Unlock()
		c.fault = fault
	}
	for again := true; again; again = clock.Wait(ctx, retryPause) == nil {
		setFault("")
		if err := c.Run(ctx); err != nil && ctx.Err() == nil {
			g.Log.Error("cannot carry the edges of a dataflow; retrying", zap.String("topology_id", id), zap.Error(err))
			setFault(err.Error())
		}
	}
}

// serveEdge hands a peer's stream to the carrier of its dataflow.
func (g *Gateway) serveEdge(ctx context.Context, call *sites.Call) error {
	var r edgeproto.Request
	if err := call.Question(&r); err != nil {
		return err
	}
	g.mu.Lock()
	c := g.carriers[r.Topology]
	g.mu.Unlock()
	if c == nil {
		return fmt.Errorf("site %s does not run dataflow %.200s", g.cfg.Site.Name, r.Topology)
	}
	if err := g.checkGrant(c.home); err != nil {
		return err
	}
	return c.Serve(ctx, call.From.Name, r, call, func() error { return call.Answer(nil) })
}

// traffic returns a topology's flow to another site, and the fault of its border or carrier. A dataflow's workers count its traffic.
// The caller holds mu.
func (g *Gateway) traffic(s multisite.Record, site string) (_ multisite.Flow, fault string) {
	if c := g.carriers[s.ID]; c != nil {
		return multisite.Flow{Topology: s.ID, Site: site}, c.fault
	}
	p := g.borders[s.ID]
	return p.border.Flow(site), p.fault
}
