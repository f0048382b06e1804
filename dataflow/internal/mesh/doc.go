// SPDX-License-Identifier: Apache-2.0

// Package mesh connects the workers of one replica of a dataflow, with one TCP connection for each pair. It carries opaque frames and
// reports every connection and disconnection, so that the engine can tell when frames may have been lost. It never resends a frame.
//
// The worker that dials sends a greeting that names the job, itself and the worker that it expects. The other answers with an empty
// text, or with the reason for refusing the connection:
//
//	greeting  "GUSTFLOW", a version byte, and three texts: job, dialling worker, accepting worker
//	answer    "GUSTFLOW", a version byte, and one text
//	text      u16 length, bytes
//	frame     u32 length, bytes; the length 0xffffffff has no bytes, and only shows that the sender is alive
//
// Numbers are little-endian. The greeting keeps out the workers of other topologies. It is not authentication: Config.Guard
// provides that, and TLS, before the greeting.
//
// [Edges] carries the same frames between the workers of two sites. Those connections begin as package edgeproto describes.
package mesh
