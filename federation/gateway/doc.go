// SPDX-License-Identifier: Apache-2.0

// Package gateway is a site's door to the others: the daemon that holds the connections (federation/sites), runs a federation/border for each
// topology that spans sites, and carries shares, orders and statistics between the sites. It also runs the site's federation/depot and federation/stream.
//
// Packages span and balance decide for it, and its disk has only upstream buffers, copies of states and named streams. What it needs it reads from
// the cluster state, so tuples cross while Nimbus is down. "gust gateway" and "gust dev" run it. It stands for nothing in Storm.
package gateway
