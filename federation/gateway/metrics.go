// SPDX-License-Identifier: Apache-2.0

// This file provides the gateway's metrics snapshot.

package gateway

import (
	"cmp"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
)

// MetricsSnapshot is a snapshot of the gateway's metrics.
type MetricsSnapshot struct {
	// Standby is true while this gateway leaves the site to another one, or waits to be elected.
	Standby bool
	Peers   []sites.Status
	// Flows describe the tuple traffic to each site. Their Topology is the topology's name in this site, not its id.
	Flows []multisite.Flow
	// Conditions has the streams and the windows of each topology, by its name.
	Conditions map[string]multisite.Condition
}

// Started reports whether the gateway is listening and has read the site's multi-site topologies, or is a standby that is ready
// to take over.
func (g *Gateway) Started() bool {
	if g.candidate == nil {
		return g.records.Load() != nil
	}
	active := g.candidate.active()
	return g.candidate.standing.Load() || active != nil && active.Started()
}

// MetricsSnapshot returns a metrics snapshot. It may be called at any time, also before Run. A standby has no peers or flows.
func (g *Gateway) MetricsSnapshot() MetricsSnapshot {
	if g.candidate != nil {
		if active := g.candidate.active(); active != nil {
			return active.MetricsSnapshot()
		}
		return MetricsSnapshot{Standby: true}
	}
	f := MetricsSnapshot{Peers: g.mesh.Status(), Conditions: map[string]multisite.Condition{}}
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.topologies() {
		if s.Ended {
			continue
		}
		f.Conditions[cmp.Or(s.Name, s.ID)] = g.condition(s)
		for _, flow := range g.flows(s) {
			flow.Topology = cmp.Or(s.Name, s.ID)
			for _, rule := range s.Plan.Shed {
				flow.Shed[rule.Name()] += 0 // export a zero, so that the first shed tuple shows as an increase
			}
			f.Flows = append(f.Flows, flow)
		}
	}
	return f
}
