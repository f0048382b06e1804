// SPDX-License-Identifier: Apache-2.0

// This file asks memory for a key's place before the search has come there.

package table

import (
	"unsafe"

	"github.com/gust-stream/gust/stateapi/segment"
)

// Tables with a directory of less than leastHinted bits fit into the processor's cache; mostHinted bounds the hints at 4 MiB.
const (
	leastHinted = 3
	mostHinted  = 18
)

// hints remember, by the top bits of a hash, where its segment was last seen.
//
// A search reads a segment's header to learn which block has the key, so in a large table it waits for memory twice. With a hint both are asked
// for at once. Hints are only ever prefetched, which neither faults nor fills a hole: one that is out of date costs time and nothing else.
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

// fetch has the header and the block of a hash brought into the cache.
func (h *hints) fetch(hash uint64) {
	if i := hash >> (h.shift & 63); i < uint64(len(h.seen)) {
		s := &h.seen[i]
		prefetch(s.header, s.header+segment.HeaderSize+uintptr(segment.Place(hash, s.depth&63, s.places))*uintptr(s.stride))
	}
}

// learn notes the segment to which a directory of this depth led a hash.
func (h *hints) learn(depth uint8, hash uint64, seg []byte) {
	if depth < leastHinted {
		return
	}
	if depth = min(depth, mostHinted); h.shift != 64-depth {
		h.seen, h.shift = make([]hint, 1<<depth), 64-depth
	}
	places, stride := segment.Places(seg)
	h.seen[hash>>(h.shift&63)] = hint{uintptr(unsafe.Pointer(&seg[0])), places, stride, segment.Depth(seg)}
}
