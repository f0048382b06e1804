// SPDX-License-Identifier: Apache-2.0

// Package segment implements one segment of a keyed-state table: up to 8,192 entries in a contiguous byte
// slice. A segment has one of three kinds, fixed, packed or records, whose layouts ../DESIGN.md specifies. The
// package finds, puts, deletes and iterates over entries, chooses a kind and a size, and rebuilds and verifies
// segments. Its caller, stateapi/table, takes care of allocation, sequence numbers and long values.
//
// Put and Delete order their writes so that all other entries stay intact if the process dies between any two
// of them. Before they shift bytes, they let the caller save those bytes through [Undo].
//
// This package is a part of gust's implementation, and is not meant to be imported.
package segment
