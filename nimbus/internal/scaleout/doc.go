// SPDX-License-Identifier: Apache-2.0

// Package scaleout spreads the input of an overloaded task over its helper instances. Workers store measurements in the cluster
// state, topology/scaleout decides on a route from them, and this package stores the routes, which the workers read. "gust copy"
// sets routes directly.
//
// A topology's routes are stored in one write, so a crash leaves either the old or the new ones. The policy's trends are kept only
// in memory, and a restarted Nimbus collects them again.
package scaleout
