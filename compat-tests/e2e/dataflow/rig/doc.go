// SPDX-License-Identifier: Apache-2.0

// Package rig runs a test's dataflow on a cluster of real processes, and injects faults at chosen steps of its checkpoints and recoveries.
//
// The test binary is also the dataflow's program: its TestMain calls [Serve]. [Cluster.Trap] stops the first worker that reaches a
// [Step], and the test then kills that worker, its machine or everything. The steps are observed from outside the engine, in the calls
// to a [WatchedSource] and a [WatchedSink] and in the requests to the state server, so any connector can be tested.
package rig
