// SPDX-License-Identifier: Apache-2.0

// This file has the memory barriers for amd64, where the processor itself keeps the required order.

package table

import (
	"sync/atomic"
	"unsafe"
)

// fence keeps earlier reads from being reordered after later ones. amd64 never reorders reads.
func fence() {}

// store writes a word that other processes read, ordered after all earlier writes and before all later ones.
// amd64 keeps writes in order, so a plain store is enough. A locked instruction would stall the cache misses of
// the next operation.
//
//go:noinline
func store(word *atomic.Uint64, value uint64) { *(*uint64)(unsafe.Pointer(word)) = value }

// prefetch loads the cache lines of a segment's header and of a block. The addresses need not be valid.
func prefetch(header, block uintptr)
