// SPDX-License-Identifier: Apache-2.0

// Package edgeproto defines how a connection begins that carries a dataflow's edge between two sites. The receiving worker sends a request
// to its gateway, and the other site's gateway sends the same request to the sending worker. Each is given an answer:
//
//	request  "GUSTEDGE" and a text that has a Request as JSON
//	answer   a text, which is empty or the reason for a refusal
//	text     u16 length, little-endian, and bytes
//
// The gateways do not interpret the bytes that follow. A request is not authentication, which precedes it as on any port for workers.
package edgeproto
