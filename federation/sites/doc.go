// SPDX-License-Identifier: Apache-2.0

// Package sites connects a site to its peers. Config says who the peers are and what they may do, and Mesh maintains one
// connection to each, which carries many streams at once. The package does not know what the streams carry;
// federation/gateway defines that. Nimbus uses only Config. Storm has no equivalent.
//
// # Connections
//
// The invariant is that a peer has at most one current connection, and that every stream on it is authenticated as that
// peer's. A connection goes through these steps:
//
//  1. Each site dials every peer for which it has an address (mesh.go). Without a direct connection, it also tries relay
//     paths through other sites (relay.go).
//  2. The two ends run a mutual TLS 1.3 handshake. A peer must present a certificate for its name that the configuration
//     trusts for that name (identity.go). Until then the connection is unauthenticated: such connections are limited in
//     number, and get no read buffer.
//  3. Both ends may have dialed at once. They apply the same rule to choose between two connections, so they keep the same
//     one without negotiating (link.go). A connection to a gateway that was elected later always wins (terms.go).
//  4. Each end sends a heartbeat every second. A peer is up from its first reply, which proves that both directions work.
//     It is suspect after no byte has arrived for Silence. It is unreachable when the connection fails or a heartbeat stays
//     unanswered for Patience, which closes the connection.
//
// Connections have no durable state. When one fails or is replaced, or either gateway crashes, all its streams end and data
// in flight is lost. The users of the streams must open them again and resume from their own positions.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package sites
