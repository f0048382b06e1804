// SPDX-License-Identifier: Apache-2.0

// This file exchanges holdings, which are the lists of the keyed states that each site has, whether or not their topologies
// run.
//
// The gateway reports this site's holdings to the peers in its views, and the peers' holdings to Nimbus in the site report.
// Nimbus checks submits against them, and the remote replica store uses them to decide whether a replica without a topology may
// be deleted.

package gateway

import (
	"context"
	"encoding/json"
	"maps"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/federation/sitestore"
)

// maxHoldingBytes limits the holdings of all peers in the site report, so that no peer can make the report too large to store.
const maxHoldingBytes = 1 << 20

// restoreHoldings loads the peers' holdings from the site report that the previous gateway process wrote. Nothing else is known
// about a peer that is unreachable.
func (g *Gateway) restoreHoldings(ctx context.Context) error {
	report, err := g.siteStore.Report(ctx)
	if err != nil && !cluster.Damaged(err) { // the next report replaces a damaged one
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.inherited = slices.DeleteFunc(slices.Clone(report.Holdings), func(h multisite.Holding) bool { return h.Site != g.cfg.Site.Name })
	for name := range g.directory.Peers() {
		if _, known := g.peerViews[name]; !known { // the peer may be changing its gateway at this moment
			g.peerViews[name] = multisite.View{Terms: multisite.Terms{TakeoverSecs: report.Terms[name].TakeoverSecs}}
		}
		if _, known := g.holdings[name]; !known {
			others := func(h multisite.Holding) bool { return h.Site != name }
			g.holdings[name] = remotereplica.Reported{Holdings: slices.DeleteFunc(slices.Clone(report.Holdings), others)}
		}
	}
	return nil
}

// readHoldings reads which states this site's supervisors hold, as Nimbus last recorded them.
func (g *Gateway) readHoldings(ctx context.Context) {
	began := time.Now()
	own, err := g.siteStore.Holdings(ctx)
	if err != nil {
		g.Log.Debug("the site's keyed states could not be read", zap.Error(err))
		return
	}
	if g.peerHoldsOurReplicas() && !g.nimbusAnswers(ctx) {
		// Without a Nimbus the record is not updated, and the supervisors may have been lost since it was written.
		for i := range own {
			own[i].Unreachable = true
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holdings[g.cfg.Site.Name] = remotereplica.Reported{Holdings: own, Time: began}
}

// nimbusAnswers reports whether this site has a leading Nimbus that answers calls.
func (g *Gateway) nimbusAnswers(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, sitestore.ReportInterval/2)
	defer cancel()
	return g.withNimbus(ctx, func(nimbus localNimbus) error {
		_, err := nimbus.IsTopologyNameAllowed(ctx, "any")
		return err
	}) == nil
}

// addHoldings adds the holdings that concern a peer to its view, provided that this site's holdings were read recently. The
// caller holds mu.
func (g *Gateway) addHoldings(view *multisite.View, peer string) {
	own := g.holdings[g.cfg.Site.Name]
	view.HoldingsKnown = time.Since(own.Time) < 2*sitestore.ReportInterval
	if view.HoldingsKnown {
		local := slices.Concat(own.Holdings, g.storedReplicas())
		view.Holdings = multisite.HoldingsFor(peer, local, g.holdings[peer].Holdings)
	}
}

// storedReplicas returns the holdings of the remote replica store. A gateway that has just been elected repeats those of its
// predecessor until its store has read the ledger. The caller holds mu.
func (g *Gateway) storedReplicas() []multisite.Holding {
	store := g.replicaStore.Load()
	if g.term != nil {
		if _, known := store.Elsewhere(); !known {
			return slices.Clone(g.inherited)
		}
	}
	return store.Holdings()
}

// recordHoldings keeps the holdings that a peer reports about itself, up to the peer's part of maxHoldingBytes.
func (g *Gateway) recordHoldings(peer string, theirs multisite.View) {
	if !theirs.HoldingsKnown {
		return
	}
	var kept []multisite.Holding
	room := maxHoldingBytes / max(len(g.directory.Peers()), 1)
	for _, h := range theirs.Holdings {
		text, _ := json.Marshal(h) // it was decoded from JSON
		room -= len(text)
		if room < 0 {
			break
		}
		if h.Site == peer {
			kept = append(kept, h)
		}
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holdings[peer] = remotereplica.Reported{Holdings: kept, Time: time.Now()}
}

// allHoldings returns, by site, the states on each site's supervisors and the replicas in the peers' gateways.
func (g *Gateway) allHoldings() map[string]remotereplica.Reported {
	g.mu.Lock()
	all := maps.Clone(g.holdings)
	g.mu.Unlock()
	for _, link := range g.mesh.Status() {
		if reported, ok := all[link.Name]; ok {
			reported.Linked = time.UnixMilli(link.Since)
			all[link.Name] = reported
		}
	}
	return all
}

// reportedHoldings returns the holdings that Nimbus can learn only from the gateway: those of the remote replica store and
// those of the peers. The caller holds mu.
func (g *Gateway) reportedHoldings() []multisite.Holding {
	all := g.storedReplicas()
	for _, name := range slices.Sorted(maps.Keys(g.directory.Peers())) {
		all = append(all, g.holdings[name].Holdings...)
	}
	return all
}
