// SPDX-License-Identifier: Apache-2.0

// Package nimbus is the master daemon of a cluster. It accepts topologies, decides which supervisor runs which executors, and
// answers clients, supervisors and workers. [Nimbus] implements Storm's Thrift service of that name, with one service_*.go file for
// each group of calls, and [Config] holds its settings.
//
// The background work is done by the parts under internal/, such as scheduling, failure detection and the replication of keyed
// state. Each part has its own state and its own loop, and wiring.go connects and runs them. They share an in-memory model of the
// cluster, whose changes are written to the cluster state first, so a new leader simply reads it again (lead.go).
//
// The package corresponds to org.apache.storm.daemon.nimbus.Nimbus, HeartbeatCache, TopoCache and AssignmentDistributionService. It
// has no users and groups, and a Nimbus does not fetch blobs from another. DESIGN.md describes the parts, and says where a new
// background job goes.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package nimbus
