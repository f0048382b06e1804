// SPDX-License-Identifier: Apache-2.0

// Package statehost is the part of a supervisor that hosts keyed state. It runs the machine's state server, replicates the
// states of which this supervisor is the primary, stores replicas for other supervisors, and reports to the cluster state.
//
// The replication rules are in stateapi/replica, and stateapi/peer carries them out. This package starts those parts in a
// safe order, restarts them after a failure, and connects them to Nimbus through the cluster state.
// docs/internals/state-replication.md describes the whole protocol.
//
// A failure here never stops a worker. Tasks with keyed state wait until the state server is back.
package statehost
