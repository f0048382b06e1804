// SPDX-License-Identifier: Apache-2.0

// This file runs the site's remote replica store, and reports the status of its replicas to the peers and to Nimbus.

package gateway

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"slices"
	"strconv"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/remotereplica"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// statesPollInterval is the pause between two checks of the topologies and views. Both are in memory, so a check is cheap.
	statesPollInterval = viewInterval / 4
	// maxReplicaStatusBytes limits the size of one peer's replica status in the site report.
	maxReplicaStatusBytes = 128 << 10
)

// runReplicaStore starts the remote replica store once it is needed or if its directory already exists. An elected gateway
// always starts it, because another gateway may have used it. It starts a new one whenever the store's port or disk has failed.
func (g *Gateway) runReplicaStore(ctx context.Context) {
	cfg := remotereplica.Config{
		Site:        g.cfg.Site.Name,
		Dir:         g.cfg.replicaStoreDir(),
		Most:        g.cfg.StateBytes,
		Listen:      net.JoinHostPort(g.cfg.Bind, strconv.Itoa(g.cfg.StatePort)),
		TLS:         g.cfg.StateTLS,
		Spans:       g.topologies,
		Holdings:    g.allHoldings,
		Retain:      g.cfg.Retain,
		Mirrors:     g.mirrors,
		Unconfirmed: g.announceUnconfirmed,
		Open: func(ctx context.Context, site string, hello remotereplica.Hello) (net.Conn, error) {
			return g.mesh.Open(ctx, site, remotereplica.Kind, hello, new(struct{}))
		},
	}
	_, statErr := os.Stat(cfg.Dir)
	usedBefore := statErr == nil || g.term != nil
	var state remotereplica.GatewaysCluster = g.Cluster
	if g.term != nil {
		cfg.Ledger, state = g.siteStore.ReplicaLedger(g.term.self), fencedCluster{g.Cluster, g.siteStore}
	}
	for pause := statesPollInterval; clock.Wait(ctx, pause) == nil; {
		if !g.Started() {
			continue
		}
		if !usedBefore && !slices.ContainsFunc(g.topologies(), needsReplicaStore) && !g.peerHoldsOurReplicas() {
			continue
		}
		d := remotereplica.New(cfg, state, g.Log)
		g.replicaStore.Store(d)
		if err := d.Run(ctx); ctx.Err() == nil {
			g.Log.Error("keyed states do not pass between sites because the remote replica store has failed; restarting it", zap.Error(err))
		}
		pause = sites.Patience
	}
}

// fencedCluster is the cluster state for the store of an elected gateway, which may publish its port only during its term.
type fencedCluster struct {
	*cluster.State
	store *sitestore.Store
}

// SetDepotPort implements remotereplica.GatewaysCluster.
func (c fencedCluster) SetDepotPort(ctx context.Context, port int) error {
	return c.store.SetReplicaStorePort(ctx, port)
}

func needsReplicaStore(s multisite.Record) bool { return s.Plan.Placement.MovesStates() }

// peerHoldsOurReplicas reports whether a peer stores replicas of this site's states. Supervisors can fetch those only through
// the port of the local remote replica store.
func (g *Gateway) peerHoldsOurReplicas() bool {
	for _, reported := range g.allHoldings() {
		if slices.ContainsFunc(reported.Holdings, func(h multisite.Holding) bool { return h.For == g.cfg.Site.Name }) {
			return true
		}
	}
	return false
}

func (cfg Config) replicaStoreDir() string { return cfg.Dir + "-states" }

// receiveState hands a peer's replication stream, or its request to restore a state, to the remote replica store.
func (g *Gateway) receiveState(ctx context.Context, c *sites.Call) error {
	var hello remotereplica.Hello
	if err := c.Question(&hello); err != nil {
		return err
	}
	if hello.Restore != (remotereplica.Origin{}) && g.term == nil {
		// Without the directory, no store has ever run here and none may ever start. The peer must not wait for one.
		if _, err := os.Stat(g.cfg.replicaStoreDir()); errors.Is(err, fs.ErrNotExist) {
			return remotereplica.ErrNoReplica
		}
	}
	return g.replicaStore.Load().Receive(ctx, c.From.Name, hello, c, func() error { return c.Answer(struct{}{}) })
}

// replicaStatus returns what this site reports about a topology's keyed states: the replicas that it stores, the states that
// are leaving in a slide, and whether it wants replicas in its standby site.
func (g *Gateway) replicaStatus(s multisite.Record) multisite.Keeping {
	k := g.replicaStore.Load().Keeping(s)
	k.Wish = s.Copy != "" && len(s.Keyed[g.cfg.Site.Name]) > 0
	if standby := s.AwaitedStandby(g.cfg.Site.Name); standby != "" && !g.hears(standby) {
		k.Awaits = standby
	}
	return k
}

// hears reports whether a peer is up and not suspect.
func (g *Gateway) hears(site string) bool {
	return slices.ContainsFunc(g.mesh.Status(), func(peer sites.Status) bool { return peer.Name == site && peer.Heard() })
}

// addReplicaStatus adds the status of a member's replicas to its entry in the site report. A peer's status is limited in size,
// and to states that the topology can have. The caller holds mu.
func (g *Gateway) addReplicaStatus(s multisite.Record, part *multisite.Part) {
	if at := s.Plan.Placement; part.Site == g.cfg.Site.Name {
		own := g.replicaStatus(s)
		part.Copies = own.Copies
		part.Awaits = own.Awaits
		part.Bringing, part.Brought, part.Why = at.Bringing != nil, at.Brought, at.Why
		if part.Bringing {
			part.Copied = at.Bringing.Copied
		}
		return
	}
	if awaited := g.peerViews[part.Site].Keeping[s.ID].Awaits; slices.Contains(s.Plan.Placement.Members, awaited) {
		part.Awaits = awaited
	}
	replicas, size := map[int32]multisite.Replica{}, 0
	for task, c := range g.peerViews[part.Site].Keeping[s.ID].Copies {
		size += len(fmt.Sprintf("%+q", []any{c.Tenure, c.States, c.Promised, c.Why})) + 80
		if size > maxReplicaStatusBytes/len(g.topologies()) {
			break
		}
		c.Rivals = nil // conflicts reach Nimbus as claims
		if len(c.States) > 0 && s.Plan.CanHave(task, c.States) {
			replicas[task] = c
		}
	}
	part.Copies = replicas
}
