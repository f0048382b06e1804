// SPDX-License-Identifier: Apache-2.0

// This file keeps the members of a multi-site topology in agreement by exchanging views.
//
// For this, sites send each other no commands. Each gateway asks every peer for its view (view_polls.go), which lists the topologies that both
// share, with their orders (activate, kill and so on), placements and replica status. multisite.Reconcile compares that view with
// the local topologies and returns steps, such as fetching a site part or adopting a newer placement. The local Nimbus carries
// out each step and stores the result in the cluster state.
//
// The invariant is that a view describes the whole current state and not a change, so the steps depend only on the two sites'
// present states. A step that fails or is cut short by a crash is therefore derived again from the next view, and a site that
// was unreachable catches up in the same way. The reason for a refused step goes back to the peer in this site's view.
//
// A topology that is missing from its home's view has ended. A gateway must therefore not serve a view before it has read the
// cluster state.

package gateway

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
)

// viewInterval is how often each peer is polled while its view changes. Both gateways build their views from memory, so a poll involves no Nimbus
// while the sites agree.
const viewInterval = 500 * time.Millisecond

// leaderGrace is how long a step may fail for lack of a leading Nimbus before the peer is told that it was refused. The home
// abandons a slide that a member refuses, so this exceeds the time in which a frozen leader is replaced with the default session
// timeout.
const leaderGrace = 45 * time.Second

// viewFor returns this site's view for a peer, and the topologies from which it was built. It fails until the topologies have
// been read, because an empty view would end all of this site's topologies in the peer.
func (g *Gateway) viewFor(peer string) (multisite.View, []multisite.Record, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	records := g.topologies()
	if records == nil {
		return multisite.View{}, nil, errRelationsUnread
	}
	if g.known.Load().peers[peer].Unaccepted {
		view, err := g.viewForUnaccepted(peer, records)
		return view, records, err
	}
	view := multisite.ViewFor(g.cfg.Site.Name, peer, records)
	view.Refused, view.Flows = g.refused[peer], map[string][]multisite.Flow{}
	view.Keeping = map[string]multisite.Keeping{}
	view.Conditions = map[string]multisite.Condition{}
	for _, s := range records {
		if _, shared := view.Placements[s.ID]; shared {
			view.Flows[s.ID], view.Keeping[s.ID] = g.flows(s), g.replicaStatus(s)
			view.Conditions[s.ID] = g.condition(s)
		}
	}
	view.Staged = g.stagedOf(peer)
	g.addHoldings(&view, peer)
	granted := g.directory.Peers()[peer]
	view.Terms = multisite.Terms{
		Protocol: multisite.Protocol,
		Run:      granted.May(sites.Run),
		Workers:  granted.Workers,
		Standby:  g.cfg.Standby,
		Price:    g.cfg.Balance.Contracts[peer].Price,
	}
	if g.term != nil {
		view.Terms.TakeoverSecs = int((g.cfg.Election.Timeout + takeoverMargin) / time.Second)
		view.Terms.Mirrors = len(g.cfg.Election.Hosts) > 1
		view.Terms.Unsynced = !g.term.synced.Load()
	}
	if view.Terms.Run {
		view.Terms.Slots, view.Terms.Room = g.slots, g.room
	}
	if g.load != nil {
		view.Terms.Spare = g.load.Spare(peer)
	}
	return view, records, nil
}

// reconcile takes the steps that a peer's view calls for, records the view, and returns their number and whether none was refused.
// *leaderless is the time since which steps have failed for lack of a leading Nimbus, or zero.
func (g *Gateway) reconcile(ctx context.Context, peer sites.Peer, theirs multisite.View, leaderless *time.Time) (int, bool) {
	if peer.Unaccepted {
		g.refuseOffers(peer.Name, theirs)
		return 0, true
	}
	ours, records, err := g.viewFor(peer.Name)
	if err != nil || peer.Name == "" { // The peer has just been removed.
		return 0, false
	}
	g.recordHoldings(peer.Name, theirs)
	refused, since := map[string]string{}, cmp.Or(*leaderless, time.Now())
	*leaderless = time.Time{}
	if !peer.May(sites.Run) {
		// Ignoring the offers also ends the site parts that were admitted before the grant was revoked.
		for id := range theirs.Offered {
			refused[id] = fmt.Sprintf("site %s may not run topologies in site %s", peer.Name, g.cfg.Site.Name)
		}
		theirs.Offered = nil
	}
	steps := multisite.Reconcile(g.cfg.Site.Name, peer.Name, records, theirs, peer.May(sites.Steer))
	steps = append(steps, multisite.StagingSteps(peer.Name, theirs, ours.Staged)...)
	for _, step := range steps {
		err := g.take(ctx, step, theirs)
		if err == nil || ctx.Err() != nil {
			continue
		}
		if lacksLeader(err) {
			*leaderless = since
			if time.Since(since) < leaderGrace {
				continue
			}
		}
		refused[step.ID] = err.Error()
		if ours.Refused[step.ID] != err.Error() {
			g.Log.Warn("cannot apply another site's change to a multi-site topology; retrying",
				zap.String("site", peer.Name), zap.String("topology_id", step.ID), zap.Error(err))
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.peerViews[peer.Name] = keepStagingRefusals(truncateView(theirs, records), theirs, records)
	g.refused[peer.Name] = refused
	return len(steps), len(refused) == 0
}

// take has Nimbus carry out one step that a peer's view calls for.
func (g *Gateway) take(ctx context.Context, step multisite.Step, theirs multisite.View) error {
	err := g.withNimbus(ctx, func(nimbus localNimbus) error {
		if step.Do == multisite.Admit || step.Do == multisite.Renew || step.Do == multisite.Stage {
			return g.fetchSitePart(ctx, nimbus, step)
		}
		return nimbus.applyStep(ctx, step)
	})
	if step.Do == multisite.Stage {
		return g.endStaging(ctx, step, theirs, err)
	}
	return err
}
