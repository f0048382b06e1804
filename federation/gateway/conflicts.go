// SPDX-License-Identifier: Apache-2.0

// This file reports conflicts between this site's keyed states and their replicas in other sites.
//
// A peer's remote replica store refuses to overwrite a replica with a state of an unrelated history (see history.go in
// federation/remotereplica), and lists the replica in its view. This gateway turns that entry into a claim in the cluster state, which
// "gust state conflicts" shows. The claims are derived from the views again with every site report, so a crash loses none.

package gateway

import (
	"context"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// conflictsIn returns a claim for each replica that a peer stores for a task of this site and refuses to overwrite. It ignores
// entries for tasks that do not run here or do not replicate to that peer. The caller holds mu.
func (g *Gateway) conflictsIn(peer string, s multisite.Record) (claims []replica.Claim) {
	for task, c := range g.peerViews[peer].Keeping[s.ID].Copies {
		for _, r := range c.Rivals[:min(len(c.Rivals), multisite.MaxStates)] {
			component, ok := s.Plan.Holder(task, r.State)
			if !ok || len(r.State) > multisite.MaxStateName || s.Plan.Placement.SiteOf(component, task) != g.cfg.Site.Name {
				continue
			}
			if !slices.ContainsFunc(s.Wants(component, task), func(w multisite.Want) bool { return w.Site == peer }) {
				continue
			}
			name := stateapi.Name{Topology: s.Name, Owner: s.Owner, Component: r.State, Task: task - component.First}
			claims = append(claims, replica.Claim{
				Def:     stateapi.Definition{Name: name, Tasks: int32(component.Tasks())},
				From:    replica.Peer(multisite.NodePrefix + peer),
				Site:    peer,
				Stamp:   r.Stamp,
				Replica: true,
				Since:   time.Now().Truncate(time.Hour).UnixMilli(), // so that the claim is rewritten only once an hour
			})
		}
	}
	return claims
}

// reportConflicts writes the claims of all peers' conflicting replicas to the cluster state, where Nimbus reads them.
func (g *Gateway) reportConflicts(ctx context.Context) {
	var claims []replica.Claim
	g.mu.Lock()
	for _, s := range g.topologies() {
		for _, peer := range s.Plan.Placement.Neighbours(g.cfg.Site.Name) {
			claims = append(claims, g.conflictsIn(peer, s)...)
		}
	}
	g.mu.Unlock()
	for _, claim := range claims {
		if err := statestore.New(g.Cluster).SetClaim(ctx, claim); err != nil {
			g.Log.Warn("a conflict of keyed state could not be reported; trying again", zap.Any("state", claim.Def.Name), zap.Error(err))
			return
		}
	}
}
