// SPDX-License-Identifier: Apache-2.0

// This file reacts to sites that stay unreachable: it starts failovers, and ends site parts whose lease has expired.
//
// A failover is a slide of all tasks of a lost site to that site's standby. The home's gateway starts it, or the gateway of the
// home's standby if the home is the lost site:
//
//  1. multisite.Watch waits until no peer has seen the site for Config.Failover. It also requires a witness, which is another member
//     or the standby that is reachable, so that a site that is itself cut off takes over nothing.
//  2. The gateway asks its Nimbus for the slide. The source cannot take part, so there is no announcement, and Nimbus stores
//     the placement that moves the tasks at once. It refuses if a task has keyed state without a complete replica in the
//     standby.
//  3. The other members adopt the placement, and steps 7 and 8 of a slide follow (slide.go).
//
// The lost site may only be partitioned and still running, so the invariant is that fencing needs nothing from it. Gateways
// refuse tuples that were routed by another placement, and the standby's remote replica store refuses changes from a site that
// no longer has the task. Where commits wait for the standby, the old primary can then answer none. Where the replica may lag,
// the commits that it lacks are lost. A takeover from the home raises the placement's term, so it wins over whatever the home
// stored meanwhile.
//
// Step 2 is the only write. A crash before it leaves nothing, and the restarted gateway begins the wait again. After it, the
// placement spreads through the views like any other, and reaches the lost site when that returns.

package gateway

import (
	"context"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// topologiesAndPeers returns the multi-site topologies and the reachability of each peer.
func (g *Gateway) topologiesAndPeers() ([]multisite.Record, map[string]multisite.Seen) {
	g.mu.Lock()
	defer g.mu.Unlock()
	peers := map[string]multisite.Seen{}
	for _, s := range g.mesh.Status() {
		if s.Unaccepted { // It is no witness, and cannot hold a failover up.
			continue
		}
		seen := multisite.Seen{Sees: s.Sees, SeesWithheld: s.SeesWithheld, Terms: g.peerViews[s.Name].Terms}
		if !s.Up {
			seen.Away = max(time.Since(time.UnixMilli(s.Since)), 1)
		} else if s.Silent {
			seen.Away, seen.Silent = sites.Silence, true
		}
		peers[s.Name] = seen
	}
	return g.topologies(), peers
}

// failoverLoop ends the site parts whose home has been unreachable for longer than their lease, and starts the failovers that
// are due.
func (g *Gateway) failoverLoop(ctx context.Context) {
	logLimit := rate.Sometimes{Interval: time.Minute}
	var watch multisite.Watch
	for clock.WaitTick(ctx, viewInterval) == nil {
		records, peers := g.topologiesAndPeers()
		for _, s := range records {
			step, expired := s.Expired(peers)
			if !expired {
				continue
			}
			err := g.withNimbus(ctx, func(nimbus localNimbus) error { return nimbus.applyStep(ctx, step) })
			if err == nil {
				g.Log.Warn("the home site has been unreachable for longer than the lease; ending the topology in this site",
					zap.String("topology_id", s.ID), zap.String("site", s.Home))
			} else {
				logLimit.Do(func() {
					g.Log.Error("cannot end a topology whose lease has expired; retrying", zap.String("topology_id", s.ID), zap.Error(err))
				})
			}
		}
		for _, r := range watch.Failovers(g.cfg.Site.Name, records, peers, time.Now(), g.cfg.Failover) {
			if err := g.requestSlide(ctx, r); err != nil {
				logLimit.Do(func() {
					g.Log.Error("cannot fail over the tasks of a lost site; retrying", zap.String("topology_id", r.Topology), zap.Error(err))
				})
			}
		}
	}
}
