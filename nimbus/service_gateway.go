// SPDX-License-Identifier: Apache-2.0

// What the site's gateway calls: steps on the word of other sites. Its calls for shares are in shares.go.

package nimbus

import (
	"context"
	"crypto/hmac"
	"fmt"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
)

// fromGateway refuses a caller who cannot read the cluster state.
func (n *Nimbus) fromGateway(ctx context.Context, proof []byte) error {
	if err := n.assertLeader(); err != nil {
		return err
	}
	want, err := n.cluster.GatewayProof(ctx)
	if err == nil && !hmac.Equal(want, proof) {
		return denied("Only the site's gateway may call this")
	}
	return err
}

// stepAsked takes a step, as far as this site grants it to the peer.
func (n *Nimbus) stepAsked(ctx context.Context, asked span.Proved[span.Step]) (none struct{}, err error) {
	if err := n.fromGateway(ctx, asked.Proof); err != nil {
		return none, err
	}
	step := asked.Request
	peer, t := n.cfg.Site.Peers[step.Peer], n.model.byID(step.ID)
	switch {
	case step.Do == span.Forget && t == nil:
		batch := n.cluster.Batch()
		batch.RemoveSpan(step.ID)
		return none, batch.Commit(ctx)
	case step.Do == span.Follow:
		return none, n.follow(ctx, step)
	case step.Do == span.Place:
		return none, n.placeNext(ctx, step)
	case step.Do == span.Note && t != nil && t.span != nil:
		return none, n.noteKeyed(ctx, t.id, step.Peer, step.Keyed)
	case step.Do == span.Obey && t != nil && t.span != nil && (t.span.Home == step.Peer || peer.May(sites.Steer)):
		return none, n.obey(ctx, t.id, step.Order)
	}
	return none, denied(fmt.Sprintf("Site %s does not %s topology %s for site %s", n.cfg.Site.Name, step.Do, step.ID, step.Peer))
}
