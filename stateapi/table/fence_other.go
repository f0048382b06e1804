// SPDX-License-Identifier: Apache-2.0

// This file has the memory barriers for processors that may reorder reads and writes.

//go:build !amd64

package table

import "sync/atomic"

// fence keeps earlier reads from being reordered after later ones. Add has release semantics, which orders the
// earlier reads, and Load has acquire semantics, which orders the later ones.
func fence() {
	var n atomic.Uint32
	n.Add(1)
	n.Load()
}

// store writes a word that other processes read, ordered after all earlier writes and before all later ones.
// The Load after the Store has acquire semantics, which holds back the later writes.
func store(word *atomic.Uint64, value uint64) {
	word.Store(value)
	word.Load()
}

// prefetch does nothing on these processors, so a search waits for memory twice.
func prefetch(_, _ uintptr) {}
