// SPDX-License-Identifier: Apache-2.0

// Package nimbustest runs a complete Nimbus in a test's process, with an embedded cluster state and mock supervisors that accept
// assignments and send heartbeats without running workers. Everything listens on free loopback ports.
//
// The tests of Nimbus, the command line and the supervisor use it. It corresponds to the server half of Storm's LocalCluster.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package nimbustest
