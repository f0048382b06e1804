// SPDX-License-Identifier: Apache-2.0

// Package acker tracks tuple trees. It behaves like Storm's Acker bolt, message by message, and is pure: it sends nothing and reads
// no clock. A worker's acker executor feeds it, and sends its answers to the spouts.
//
// A tree is a root id and the XOR of the edge ids that were reported for it. A spout reports the edges of the tuples that it emits.
// A bolt reports the edge of a tuple that it acks, and the edges of all tuples that it has anchored to it. Each edge is thus reported
// twice, and the XOR is 0 when the tree is complete. The messages of a tree may arrive in any order.
//
// This package is a part of gust's implementation, and is not meant to be imported.
package acker
