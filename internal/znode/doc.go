// SPDX-License-Identifier: Apache-2.0

// Package znode holds what package cluster shares with the stores that use its ZooKeeper session: the untyped operations on
// znodes, the limits on names and sizes, and the payload format of gust's own znodes.
//
// A store owns a set of znodes and offers typed calls for them, as cluster/statestore and federation/sitestore do. It receives
// a [Session], which is a *cluster.State, and so does not import package cluster.
package znode
