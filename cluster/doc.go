// SPDX-License-Identifier: Apache-2.0

// Package cluster is the client of the cluster state, like Storm's StormClusterStateImpl. It holds the ZooKeeper session, and has
// typed calls for Storm's znodes and for gust's events, migrations and scale-out routes. It works alike with gust's embedded server
// and with an Apache ZooKeeper ensemble, and it neither decides nor caches anything.
//
// Two stores use the same session for further znodes: cluster/statestore for keyed state, and federation/sitestore for sites.
//
// A [State] holds one session at a time, and repeats requests after a lost connection (see DESIGN.md). Reading an absent value
// returns nil and no error, and removing it succeeds. The payloads of Storm's znodes are gzipped Thrift structs, as Java workers
// expect. Writes that belong together go into a [Batch], which is one atomic transaction and costs the server one fsync.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package cluster
