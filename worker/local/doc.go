// SPDX-License-Identifier: Apache-2.0

// Package local runs a whole topology in one process, with the same semantics as on a cluster: it has the system components, task
// ids, executors and ackers that Nimbus would give it. Unlike Storm's LocalCluster, it starts no daemons. "gust run" and tests of
// topologies call it.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package local
