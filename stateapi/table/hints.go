// SPDX-License-Identifier: Apache-2.0

// This file prefetches the memory that a search for a key will read.

package table

import (
	"unsafe"

	"github.com/gust-stream/gust/stateapi/segment"
)

// A table whose directory is shallower than minHintDepth fits into the processor's cache and needs no hints.
// maxHintDepth limits the hints to 4 MiB.
const (
	minHintDepth = 3
	maxHintDepth = 18
)

// hints remembers where the segment for each hash prefix was last seen.
//
// A search reads a segment's header to find the key's block, so in a large table it waits for memory twice. A
// hint lets it request both at once. Hints are used only for prefetching, which neither faults nor allocates a
// hole, so a stale hint costs only time.
type hints struct {
	seen  []hint
	shift uint8 // hash >> shift is the index into seen
}

type hint struct {
	header uintptr
	places uint32 // blocks, or index words
	stride uint16 // bytes from one place to the next
	depth  uint8
}

// fetch prefetches the segment header and the block for hash.
func (h *hints) fetch(hash uint64) {
	if i := hash >> (h.shift & 63); i < uint64(len(h.seen)) {
		s := &h.seen[i]
		prefetch(s.header, s.header+segment.HeaderSize+uintptr(segment.Place(hash, s.depth&63, s.places))*uintptr(s.stride))
	}
}

// learn records the segment that a directory of the given depth returned for hash.
func (h *hints) learn(depth uint8, hash uint64, seg []byte) {
	if depth < minHintDepth {
		return
	}
	if depth = min(depth, maxHintDepth); h.shift != 64-depth {
		h.seen, h.shift = make([]hint, 1<<depth), 64-depth
	}
	places, stride := segment.Places(seg)
	h.seen[hash>>(h.shift&63)] = hint{uintptr(unsafe.Pointer(&seg[0])), places, stride, segment.Depth(seg)}
}
