// SPDX-License-Identifier: Apache-2.0

// Package gateway is the daemon that connects a site to its peers. "gust gateway" and "gust dev" run it, and Storm has no
// counterpart.
//
// The gateway holds the connections to the peers (federation/sites), and runs a federation/border for each multi-site topology,
// the remote replica store (federation/remotereplica) and the named streams (federation/stream). Packages multisite and balance make its
// decisions, and the site's Nimbus stores them. The gateway reads what it needs from the cluster state, so tuples keep crossing
// between sites while Nimbus is down. Its own disk holds only outbound tuple buffers, remote replicas and named streams.
//
// Each protocol is described at the top of its file:
//
//   - views.go: how sites learn of each other's topologies, orders and placements.
//   - siteparts.go: how a topology gets from its home site to another member.
//   - slide.go: what happens, step by step, in a slide.
//   - failover.go: how a standby site takes over the tasks of a lost site.
//   - borders.go: how tuples are re-routed when the placement changes.
//   - conflicts.go: how a conflict between a keyed state and its remote replica is reported.
//   - state_calls.go: how the home of a dataflow exports and imports the states that it has in this site.
//   - election.go: how a site with several gateways chooses the active one, and fences the others.
//   - mirrors.go: how the standbys get what the active gateway has on its disk.
//   - standby.go and handover.go: how a standby watches the active gateway, and hands over what is on its own disk.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package gateway
