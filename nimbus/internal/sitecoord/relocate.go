// SPDX-License-Identifier: Apache-2.0

// Pointing the workers of multi-site topologies at the machine on which the site's gateway is active.
//
// The gateway's host is part of each topology's record, and from there of its assignment. When the host changes, the leader stores
// the record first, and the next pass rewrites the assignment. No executor changes its slot, so no worker restarts. If the leader dies
// between the two writes, the next one notices with model.Topology.CompareWithPlacement.

package sitecoord

import (
	"cmp"
	"context"
	"net"
	"sync"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus/internal/model"
)

// gatewayLocation holds the host that the site's gateway has published. It is safe for concurrent use.
type gatewayLocation struct {
	mu sync.Mutex
	// elected is the host of the active gateway, and announced that of a gateway without a standby.
	elected, announced string
}

// host returns the gateway's host, or "" if the conf decides it.
func (l *gatewayLocation) host() string {
	l.mu.Lock()
	defer l.mu.Unlock()
	return cmp.Or(l.elected, l.announced)
}

func (l *gatewayLocation) set(field *string, host string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	*field = host
}

// watchGateway starts the watches that keep co.gateway current until ctx ends. Whatever else ends them also ends Nimbus.
func (co *Coordinator) watchGateway(ctx context.Context, watches *sync.WaitGroup) {
	at := &co.gateway
	watches.Go(func() {
		_ = co.Sites.WatchActiveGateway(ctx, func(active sitestore.ActiveGateway) { at.set(&at.elected, active.Host) })
	})
	// Without gust.gateway.host, the gateway is on the machine of Nimbus. With several Nimbuses, that need not be the leader's.
	if len(co.cfg.Conf.Strings(config.NimbusSeeds)) < 2 || co.cfg.Conf.String(config.GustGatewayHost, "") != "" {
		return
	}
	watches.Go(func() {
		_ = co.Sites.WatchStreamEndpoint(ctx, func(endpoint sitestore.StreamEndpoint) {
			host, _, _ := net.SplitHostPort(endpoint.Address) // the host is empty if no gateway has run
			at.set(&at.announced, host)
		})
	})
}

// followGateway stores the gateway's host in each record that has another one.
func (co *Coordinator) followGateway(ctx context.Context) {
	host := co.gateway.host()
	if host == "" || !co.Leader.Ready() {
		return
	}
	for _, t := range co.Model.All() {
		if t.MultiSite == nil || !t.Readable() || t.MultiSite.Host == host {
			continue
		}
		if err := co.relocate(ctx, t.ID, host); err != nil && ctx.Err() == nil {
			co.Log.Warn("cannot point a topology's workers at the active gateway; retrying", zap.String("topology_id", t.ID), zap.Error(err))
		}
	}
}

// relocate stores another gateway host in a topology's record, and requests the pass that updates its assignment.
func (co *Coordinator) relocate(ctx context.Context, id, host string) error {
	co.mu.Lock()
	defer co.mu.Unlock()
	return co.Model.Change(id, func(t *model.Topology) error {
		if t == nil {
			return nil
		}
		next := *t.MultiSite
		next.Host, next.Relocated = host, true
		if err := co.writeRecord(ctx, &next.Record); err != nil {
			return err
		}
		co.Model.Update(id, func(t model.Topology) model.Topology {
			t.MultiSite, t.Outdated = &next, t.Assignment != nil
			return t
		})
		co.Scheduling.Schedule()
		return nil
	})
}
