// SPDX-License-Identifier: Apache-2.0

// This file has the one list of what the site relies on other sites for, and decides what a peer gets whose key no operator has accepted.
// Package roster states the rule.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/internal/sys/clock"
)

var errRelationsUnread = errors.New("the gateway has not read its cluster state yet")

// relations lists everything that refers to another site by its name. Add any new setting or record that does. It fails rather than
// leave something out.
func (g *Gateway) relations(ctx context.Context) (roster.Relations, error) {
	records := g.records.Load()
	if records == nil || !g.polledHoldings.Load() {
		return nil, errRelationsUnread
	}
	g.mu.Lock()
	holdings := slices.Concat(g.holdings[g.cfg.Site.Name].Holdings, g.storedReplicas(), g.inherited)
	g.mu.Unlock()
	readers, err := g.hub.Readers(ctx)
	if err != nil {
		return nil, fmt.Errorf("read the grants of named streams: %w", err)
	}
	peers := g.directory.Current()
	all := roster.Relations{}
	all.Add("the standby", g.cfg.Standby)
	peers.Roster.AddRelations(all)
	all.Add("a party to a contract", slices.Collect(maps.Keys(g.cfg.Balance.Contracts))...)
	all.Add("a named introducer", peers.Listed.Introducers...)
	all.Add("listed under a label", g.cfg.Labelled...)
	for _, name := range slices.Sorted(maps.Keys(readers)) {
		all.Add("a reader of the stream "+name, readers[name]...)
	}
	for _, s := range *records {
		if !s.Ended {
			all.Add("a member of the topology "+s.ID, s.Plan.Placement.Members...)
			all.Add("trusted by the topology "+s.ID, s.Trusted...)
		}
	}
	for _, h := range holdings {
		if !h.Removed {
			all.Add("the owner of keyed state here", h.Home, h.For)
		}
	}
	delete(all, g.cfg.Site.Name)
	return all, nil
}

// recordPublisher makes a relation of a site whose stream a client is about to read.
func (g *Gateway) recordPublisher(ctx context.Context, site string) error {
	if current := g.directory.Current(); !current.Roster.IsNewPublisher(current.Listed.Config, site) {
		return nil
	}
	return g.directory.Update(ctx, func(r *roster.Roster, listed sites.Config) error {
		r.AddPublisher(listed, site)
		return nil
	})
}

func labelledSites(conf config.Conf) (names []string) {
	labels := config.Conf(conf.Map(config.GustFederationLabels))
	for _, label := range labels.Keys() {
		if one, ok := labels[label].(string); ok {
			names = append(names, one)
		} else {
			names = append(names, labels.Strings(label)...)
		}
	}
	return names
}

// followRelations keeps g.reliedOn current until ctx ends. It first binds the roster, before which the gateway lets no new site in.
func (g *Gateway) followRelations(ctx context.Context) {
	for {
		pause := sitestore.ReportInterval
		if err := g.refreshRelations(ctx); errors.Is(err, errRelationsUnread) {
			pause = statesPollInterval
		} else if err != nil && ctx.Err() == nil {
			g.Log.Error("cannot determine the sites on which this one relies, so none can join or be introduced; retrying", zap.Error(err))
		}
		if clock.WaitTick(ctx, pause) != nil {
			return
		}
	}
}

func (g *Gateway) refreshRelations(ctx context.Context) error {
	relations, err := g.relations(ctx)
	if err != nil {
		return err
	}
	if !g.directory.Current().Roster.IsBound() {
		var notices []roster.Notice
		err := g.directory.Update(ctx, func(r *roster.Roster, listed sites.Config) error {
			notices = r.Bind(listed, relations)
			return nil
		})
		if err != nil {
			return err
		}
		g.announce("", notices...)
	}
	g.reliedOn.Store(&relations)
	return nil
}

// awaitRelations returns the current relations as soon as the roster is bound.
func (g *Gateway) awaitRelations(ctx context.Context) (roster.Relations, error) {
	for g.reliedOn.Load() == nil {
		if clock.Wait(ctx, statesPollInterval) != nil {
			return nil, errRelationsUnread
		}
	}
	return g.relations(ctx)
}

// lastRelations returns relations that may be two seconds old, or nil.
func (g *Gateway) lastRelations() roster.Relations {
	if last := g.reliedOn.Load(); last != nil {
		return *last
	}
	return nil
}

// harmlessKinds lists the streams that need no accepted key. The view for such a peer is empty (viewForUnaccepted). Its named streams would
// put its rows into this site's topologies. Nothing records which of those gust 0.4.0 has read, so all keys of that time keep that right.
func (g *Gateway) harmlessKinds() sites.Unaccepted {
	harmless := []string{viewKind, membersKind}
	return sites.Unaccepted{Serve: harmless, Open: harmless, Reads: []string{stream.Kind}, Refused: g.noteUnaccepted}
}

// noteUnaccepted reports that something was refused because a peer is not accepted.
func (g *Gateway) noteUnaccepted(peer string) {
	why := "site " + peer + " gets nothing, because no operator of this site has accepted its key"
	if roles := g.lastRelations().Of(peer); roles != "" {
		why += "; the site of that name is " + roles
	}
	g.announce(peer, roster.Notice{Kind: roster.Refused, Sites: []string{peer}, Why: why})
}

// viewForUnaccepted returns a view that says only why the peer's topologies are refused. It fails if the name is that of a member, because
// the peer may be the real one, and would end the topologies that are missing. The caller holds mu.
func (g *Gateway) viewForUnaccepted(peer string, records []multisite.Record) (multisite.View, error) {
	if slices.ContainsFunc(records, func(s multisite.Record) bool { return !s.Ended && s.Plan.Placement.Has(peer) }) {
		return multisite.View{}, sites.NotAccepted(g.cfg.Site.Name, peer)
	}
	return multisite.View{Refused: g.refused[peer]}, nil
}

// refuseOffers takes the place of reconcile for a peer that is not accepted.
func (g *Gateway) refuseOffers(peer string, theirs multisite.View) {
	refused := map[string]string{}
	for id := range theirs.Offered {
		refused[id] = sites.NotAccepted(g.cfg.Site.Name, peer).Error()
	}
	if len(refused) > 0 {
		g.noteUnaccepted(peer)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.refused[peer] = refused
	delete(g.peerViews, peer)
}

// streamPeers is the gateway as stream.Peers.
type streamPeers struct{ *Gateway }

func (g streamPeers) Holder(site string) stream.Holder {
	// The mesh gets a change of the peers later than the directory, so it never serves a holder that the directory does not know yet.
	current := g.directory.Current()
	p, known := current.All.Peers[site]
	switch {
	case !known:
		return stream.Holder{WasRemoved: current.Roster.WasRemoved(site)}
	case p.Unaccepted:
		return stream.Holder{IsUnaccepted: true}
	case p.PEM == "":
		return stream.Holder{Key: g.known.Load().listedKeys[site], IsListed: true}
	}
	return stream.Holder{Key: p.Key}
}

func (g streamPeers) Revoked(name, site string) {
	why := fmt.Sprintf("site %s has lost its grant for the stream %s, because it was removed or another site has its name", site, name)
	g.announce("", roster.Notice{Kind: roster.TakenOut, Sites: []string{site}, Why: why})
}
