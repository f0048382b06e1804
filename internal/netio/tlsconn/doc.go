// SPDX-License-Identifier: Apache-2.0

// Package tlsconn provides TLS connections for streams of tuples and keyed state, which rely on properties of TCP sockets that a
// tls.Conn lacks: a write can be tried without blocking, a write that times out can be continued, and Close never waits.
//
// A Conn separates encryption from sending. It encrypts up to 128 KiB into a buffer of full records, and sends that buffer with one
// system call. It sends no close_notify alert, so the protocol above it must detect a truncated message by its own framing.
package tlsconn
