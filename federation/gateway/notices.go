// SPDX-License-Identifier: Apache-2.0

// This file reports the state of a site's gateways, in the site report and as events.

package gateway

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// gatewayStatus describes the site's gateways, including those that are no longer configured but still have data. It returns nil
// in a site without an election.
func (g *Gateway) gatewayStatus() (all []sitestore.GatewayStatus) {
	if g.term == nil {
		return nil
	}
	replicas, _ := g.replicaStore.Load().Elsewhere()
	streams, _ := g.hub.Elsewhere()
	faults := g.mirrorFaults()
	connected := g.mirrors.Connected()
	disks := g.term.custody.current()
	g.term.mu.Lock()
	defer g.term.mu.Unlock()
	hosts := slices.Concat(g.cfg.Election.Hosts, slices.Collect(maps.Keys(replicas)), slices.Collect(maps.Keys(streams)), disks.hosts())
	slices.Sort(hosts)
	for _, host := range slices.Compact(hosts) {
		s := sitestore.GatewayStatus{Host: host, Role: roleUnreachable, Replicas: replicas[host], Streams: streams[host]}
		fault, standby := faults[host]
		s.InSync = standby && fault == ""
		s.Behind = fault
		disks.describe(&s, connected)
		if host == g.term.self.Host {
			s.Role = roleActive
		} else if g.term.standbys[host] > 0 {
			s.Role = roleStandby
		}
		all = append(all, s)
	}
	return all
}

// describeData names replicas and streams as a part of a sentence.
func describeData(replicas int, streams []string) string {
	const maxNames = 10
	var parts []string
	if replicas > 0 {
		parts = append(parts, termtext.Plural(replicas, "remote replica")+" of keyed state")
	}
	switch n := len(streams); {
	case n == 1:
		parts = append(parts, "the named stream "+streams[0])
	case n > maxNames:
		parts = append(parts, fmt.Sprintf("%d named streams", n))
	case n > 1:
		parts = append(parts, "the named streams "+strings.Join(streams, ", "))
	}
	return strings.Join(parts, " and ")
}

// announceFailover raises the event that this gateway has replaced another, once it knows what has stayed on that one's disk.
func (g *Gateway) announceFailover(ctx context.Context, previous string, mirrored bool) {
	var replicas map[string]int
	var streams map[string][]string
	for began, known := time.Now(), false; !known && time.Since(began) < sites.Patience && clock.Wait(ctx, statesPollInterval) == nil; {
		var storeKnown, hubKnown bool
		replicas, storeKnown = g.replicaStore.Load().Elsewhere()
		streams, hubKnown = g.hub.Elsewhere()
		known = storeKnown && hubKnown
	}
	why := fmt.Sprintf("the gateway on %s has replaced the one on %s; any tuples in the buffers there wait until that gateway returns",
		g.term.self.Host, previous)
	if mirrored {
		why = fmt.Sprintf("the gateway on %s has replaced the one on %s, and continues from its mirrors; "+
			"any tuples that were acked while it was not in sync wait until that gateway returns", g.term.self.Host, previous)
	}
	if data := describeData(replicas[previous], streams[previous]); data != "" {
		why += ", and its disk also has " + data
	}
	g.notify(cluster.GatewayFailover, why)
}

// announceUnconfirmed raises the event that mirrors of remote replicas are not used.
func (g *Gateway) announceUnconfirmed(host string, count int) {
	g.notify(cluster.GatewayFailover, fmt.Sprintf("the cluster state does not say whether the mirror of %s from the gateway on %s is current; "+
		"it is not used until that gateway or the state's site sends it again. If both are lost, accept it with gust site forget %[2]s",
		describeData(count, nil), host))
}

// notify logs an event and queues it for Nimbus. The event is only logged if the queue is full.
func (g *Gateway) notify(kind cluster.EventKind, why string) {
	g.Log.Info("the site's gateways have changed", zap.String("kind", string(kind)), zap.String("why", why))
	select {
	case g.term.notices <- multisite.Notice{Kind: string(kind), Host: g.term.self.Host, Why: why}:
	default:
	}
}

// sendNotices has Nimbus record the queued events, until ctx ends.
func (g *Gateway) sendNotices(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case notice := <-g.term.notices:
			g.recordNotice(ctx, notice)
		}
	}
}

// recordNotice returns when Nimbus has recorded an event, or ctx has ended.
func (g *Gateway) recordNotice(ctx context.Context, notice multisite.Notice) {
	record := func(nimbus localNimbus) error {
		return nimbus.applyStep(ctx, multisite.Step{Do: multisite.RecordNotice, Notice: notice})
	}
	for g.withNimbus(ctx, record) != nil {
		if clock.Wait(ctx, retryPause) != nil {
			return
		}
	}
}
