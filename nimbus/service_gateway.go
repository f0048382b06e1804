// SPDX-License-Identifier: Apache-2.0

// What the site's gateway calls: shares of topologies for other sites, and steps on their word.

package nimbus

import (
	"cmp"
	"context"
	"crypto/hmac"
	"errors"
	"fmt"
	"reflect"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/span"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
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

// shareAsked gives what another site needs to run its part of a topology.
func (n *Nimbus) shareAsked(ctx context.Context, asked span.Proved[string]) (span.Share, error) {
	if err := n.fromGateway(ctx, asked.Proof); err != nil {
		return span.Share{}, err
	}
	t := n.model.byID(asked.Request)
	if t == nil || t.span == nil || !t.readable() {
		return span.Share{}, unknownID(asked.Request)
	}
	conf, err := span.Shipped(t.code.conf, n.cfg.Conf).JSON()
	user, err2 := n.blobs.Read(codeKey(t.id), maxBlob)
	return span.Share{JarKey: jarKey(t.id), Conf: conf, Code: user, Plan: t.span.Plan, Active: t.span.Order.Active}, errors.Join(err, err2)
}

// stepAsked takes a step, as far as this site grants it to the peer.
func (n *Nimbus) stepAsked(ctx context.Context, asked span.Proved[span.Step]) (none struct{}, err error) {
	if err := n.fromGateway(ctx, asked.Proof); err != nil {
		return none, err
	}
	step := asked.Request
	peer, t := n.cfg.Site.Peers[step.Peer], n.model.byID(step.ID)
	switch {
	case step.Do == span.Admit && step.Share != nil && peer.May(sites.Run):
		return none, n.admit(ctx, step)
	case step.Do == span.Forget && t == nil:
		batch := n.cluster.Batch()
		batch.RemoveSpan(step.ID)
		return none, batch.Commit(ctx)
	case step.Do == span.Follow:
		return none, n.follow(ctx, step)
	case step.Do == span.Note && t != nil && t.span != nil:
		return none, n.noteKeyed(ctx, t.id, step.Peer, step.Keyed)
	case step.Do == span.Obey && t != nil && t.span != nil && (t.span.Home == step.Peer || peer.May(sites.Steer)):
		return none, n.obey(ctx, t.id, step.Order)
	}
	return none, denied(fmt.Sprintf("Site %s does not %s topology %s for site %s", n.cfg.Site.Name, step.Do, step.ID, step.Peer))
}

// admit stores this site's part of another site's topology. Without a JAR it only says whether it would.
func (n *Nimbus) admit(ctx context.Context, step span.Step) error {
	if known, err := n.cluster.Span(ctx, step.ID); known != nil || err != nil {
		return err
	}
	t, err := n.shared(ctx, step)
	if err != nil {
		return err
	}
	free, err := n.reserve(ctx, t.name())
	if err != nil {
		return err
	}
	defer free()
	if step.Jar == "" {
		return n.checkQuota(t, t.base.NumWorkers)
	}
	jar, err := n.inbox.jar(step.Jar)
	if err != nil {
		return err
	}
	n.dropBlobs(t.id) // of a share whose lease had run out
	return n.store(ctx, &submit{id: t.id, jar: jar, state: t})
}

// shared makes a topology of a share, with this site's checks and this site's conf below the shipped one. Nothing is normalized again.
func (n *Nimbus) shared(ctx context.Context, step span.Step) (*topologyState, error) {
	user := storm.NewStormTopology()
	shipped, err := config.ParseJSON(step.Share.Conf)
	if err := errors.Join(err, cluster.Decode(ctx, step.Share.Code, user)); err != nil {
		return nil, asInvalid(err)
	}
	shipped = span.Shipped(shipped, nil)
	sub := submission{id: step.ID, name: shipped.String(config.TopologyName, ""), owner: n.cfg.User}
	sub.placement = step.Share.Plan.Placement
	numbers, ok := strings.CutPrefix(sub.id, sub.name+"-"+step.Peer+"-")
	if !ok || strings.Trim(numbers, "0123456789-") != "" || n.model.known(sub.id) {
		return nil, invalid("'%s' cannot be the id of topology %s of site %s", sub.id, sub.name, step.Peer)
	}
	c, err := newCode(withSite(n.cfg.Conf, shipped, sub), user)
	if err != nil {
		return nil, asInvalid(err)
	}
	if err := cmp.Or(checkName(sub.name), config.ValidateOwn(shipped), n.checkWhole(shipped, user), topology.CheckSize(c.conf, n.cfg.Conf, user)); err != nil {
		return nil, err
	}
	status := storm.TopologyStatus_INACTIVE
	if step.Share.Active {
		status = storm.TopologyStatus_ACTIVE
	}
	t, err := n.newTopology(ctx, sub, step.Peer, c, status)
	if err != nil {
		return nil, err
	}
	if t.span == nil || user.Spouts[topology.BorderID] == nil || !reflect.DeepEqual(t.span.Plan, step.Share.Plan) || !sub.placement.Has(t.span.here) {
		return nil, invalid("Tasks and streams of topology %s come out differently in site %s; compare the sites' versions of gust", sub.name, n.cfg.Site.Name)
	}
	return t, nil
}
