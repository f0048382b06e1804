// SPDX-License-Identifier: Apache-2.0

// The authentication of the site's gateway, and the steps that it requests on behalf of other sites.

package sitecoord

import (
	"context"
	"crypto/hmac"
	"fmt"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/apierr"
)

// fromGateway refuses a caller that does not know the gateway's proof, which only a client of the cluster state can read. It also
// refuses a gateway that has been replaced.
func (co *Coordinator) fromGateway(ctx context.Context, proofAndTerm []byte) error {
	if err := co.Leader.AssertLeader(); err != nil {
		return err
	}
	want, err := co.Sites.GatewayProof(ctx)
	if err != nil {
		return err
	}
	proof, term := sitestore.SplitProof(proofAndTerm)
	if !hmac.Equal(want, proof) {
		return apierr.Denied("Only the site's gateway may call this")
	}
	return co.checkGatewayTerm(ctx, term)
}

// FromGateway is fromGateway for the calls that other parts of Nimbus answer.
func (co *Coordinator) FromGateway(ctx context.Context, proofAndTerm []byte) error {
	return co.fromGateway(ctx, proofAndTerm)
}

// Peer returns a peer with its current grants.
func (co *Coordinator) Peer(name string) (_ sites.Peer, known bool) {
	peer, known := co.cfg.Directory.Peers()[name]
	return peer, known
}

// checkGatewayTerm refuses a term after which another gateway has been elected. A caller that was not elected has the term 0.
func (co *Coordinator) checkGatewayTerm(ctx context.Context, term uint64) error {
	if term == 0 {
		return nil
	}
	active, err := co.Sites.ActiveGateway(ctx)
	if err == nil && active.Term > term {
		return apierr.Denied("Only the site's active gateway may call this, which is the one on " + active.Host)
	}
	return err
}

// Step performs a step on behalf of a peer, if this site permits the peer to request it.
func (co *Coordinator) Step(ctx context.Context, asked multisite.Proved[multisite.Step]) (none struct{}, err error) {
	if err := co.fromGateway(ctx, asked.Proof); err != nil {
		return none, err
	}
	step := asked.Request
	peer := co.cfg.Directory.Peers()[step.Peer]
	t := co.Model.ByID(step.ID)
	switch {
	case step.Do == multisite.Forget && t == nil:
		batch := co.Store.Batch()
		sitestore.RemoveTopology(batch, step.ID)
		return none, batch.Commit(ctx)
	case step.Do == multisite.RecordNotice:
		co.Events.Add(cluster.Event{Kind: cluster.EventKind(step.Notice.Kind), Host: step.Notice.Host, Why: step.Notice.Why})
		return none, nil
	case step.Do == multisite.Follow:
		return none, co.follow(ctx, step)
	case step.Do == multisite.Place:
		return none, co.placeNext(ctx, step)
	case step.Do == multisite.Note && t != nil && t.MultiSite != nil:
		return none, co.storeStateful(ctx, t.ID, step.Peer, step.Keyed)
	case step.Do == multisite.Obey && t != nil && t.MultiSite != nil && (t.MultiSite.Home == step.Peer || peer.May(sites.Steer)):
		return none, co.applyOrder(ctx, t.ID, step.Order)
	}
	return none, apierr.Denied(fmt.Sprintf("Site %s does not %s topology %s for site %s", co.cfg.Site.Name, step.Do, step.ID, step.Peer))
}
