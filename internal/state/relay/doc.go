// SPDX-License-Identifier: Apache-2.0

// Package relay is the path from a client to keyed states. A client needs to reach only Nimbus.
//
// Every request names a [Scope], which is the states of one topology, and an operation ([Op]). Nimbus decides whether the caller may use
// those states. It then answers the request itself, or relays it to the supervisor that the request names. A relayed request is signed
// with the replication key, so a supervisor serves only what Nimbus has authorized, whoever can reach its port. A handler must touch no
// state outside the scope that it is given.
//
// An operation is declared in this package, and handled in nimbus/internal/states or in supervisor/internal/statehost. cut.go reads
// all states of a topology as of one moment, and load.go replaces them in one step. sites.go extends the path to the other sites of a
// dataflow, and cut_sites.go reads the states of all of them as of one moment.
package relay
