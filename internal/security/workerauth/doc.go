// SPDX-License-Identifier: Apache-2.0

// Package workerauth protects the connections between the workers of a topology as Storm's Netty transport does: with mutual TLS
// (storm.messaging.netty.tls.*), with a DIGEST-MD5 exchange on the topology's secret (storm.messaging.netty.authentication), or with
// both. Go workers, the workers of dataflows and gateways use it.
//
// The invariant is that a connection is handed to its user only after every configured step has succeeded, and that no byte beyond
// those steps has been read. The TLS handshake comes first. Then, in the frames of package frame:
//
//	client  SASLRequest
//	server  a SASL frame with the challenge
//	client  a SASL frame with the response, which proves that it knows the secret
//	server  a SASL frame with rspauth, which proves the same, and SASLComplete
//
// With both, a client binds its response to the TLS connection, so that a holder of the workers' certificate cannot relay it to another
// worker. Storm's workers neither bind their responses nor check a binding.
//
// Storm's server reports back-pressure and load to clients that have not authenticated yet, so the client skips those frames. The
// server accepts no other frames than the two above. Nothing is stored, and a failure at any step only ends the connection.
package workerauth
