// SPDX-License-Identifier: Apache-2.0

// This file specializes the kind Fixed for keys and values of 8 bytes. It does the same as fixed.go, with
// constant sizes.

package segment

import (
	"encoding/binary"
	"math/bits"
	"unsafe"
)

// The number of slots, and the offset of the first entry, in a block of 8-byte keys and values.
const (
	slots8   = (BlockSize - 1) / 17
	entries8 = slots8 + 1
)

func isFixed8(seg []byte) bool {
	const want = Fixed | 8<<8 | 8<<16
	return binary.LittleEndian.Uint32(seg[atDepth:])>>8 == want
}

// find8 returns the offset of a key's value in seg, or a negative number. It is kept short so that several
// searches fit into the processor's out-of-order window. Its accesses stay in bounds even if seg changes, so
// concurrent readers use it too.
func find8(seg []byte, blocks uint32, depth uint8, hash, key uint64) int {
	i, tag := Place(hash, depth, blocks), fixedTag(hash)
	all := uint64(tag) * lowBits
	for range blocks {
		start := HeaderSize + int(i)*BlockSize
		if start+BlockSize > len(seg) {
			break
		}
		b := (*block)(unsafe.Pointer(&seg[start])) // the bounds were checked just above
		low := binary.LittleEndian.Uint64(b[0:8]) ^ all
		high := binary.LittleEndian.Uint64(b[8:16]) ^ all
		// Slot s has bit 8*s if s < 8, and bit 8*(s-8)+7 otherwise. The spill byte has no bit.
		for m := zeroBytes(low)>>7 | zeroBytes(high)&(highBits>>8); m != 0; m &= m - 1 {
			bit := bits.TrailingZeros64(m)
			slot := bit>>3 + bit&1<<3
			entry := (entries8 + 16*slot) & (BlockSize - 16)
			// The match may be a false positive, and a free slot may still hold the key.
			if binary.LittleEndian.Uint64(b[entry:]) == key && b[slot&15] == tag {
				return start + entry + 8
			}
		}
		if b[slots8] == 0 {
			break
		}
		if i++; i == blocks {
			i = 0
		}
	}
	return -1
}

// put8 is Put for keys and values of 8 bytes.
func put8(seg []byte, hash, key, value uint64) Result {
	blocks, depth := get32(seg, atBlocks), seg[atDepth]
	if at := find8(seg, blocks, depth, hash, key); at >= 0 {
		binary.LittleEndian.PutUint64(seg[at:], value)
		return Replaced
	}
	entries := get32(seg, atEntries)
	if entries >= MaxEntries || entries >= limit8(blocks) {
		return Full
	}
	if !insertFixed8(seg, blocks, Place(hash, depth, blocks), hash, key, value) {
		return Full
	}
	set32(seg, atEntries, entries+1)
	return Added
}

// exactZeroBytes has the high bit of each byte of w that is 0.
func exactZeroBytes(w uint64) uint64 {
	return ^((w&^highBits + ^uint64(highBits)) | w | ^uint64(highBits))
}

// free8 has a bit for each free slot of a block.
func free8(b *block) uint64 {
	low := exactZeroBytes(binary.LittleEndian.Uint64(b[0:8]))
	high := exactZeroBytes(binary.LittleEndian.Uint64(b[8:16]))
	return (gather(low) | gather(high)<<8) & (1<<slots8 - 1)
}

// insertFixed8 adds a new entry in the first block with room, starting at block at. The caller updates the
// entry count.
func insertFixed8(seg []byte, blocks, at uint32, hash, key, value uint64) bool {
	for range blocks {
		b := blockAt(seg, at)
		if b == nil {
			return false
		}
		if free := free8(b); free != 0 {
			slot := bits.TrailingZeros64(free)
			entry := (entries8 + 16*slot) & (BlockSize - 16)
			binary.LittleEndian.PutUint64(b[entry:], key)
			binary.LittleEndian.PutUint64(b[entry+8:], value)
			b[slot&15] = fixedTag(hash)
			return true
		}
		spill(b, slots8)
		if at++; at == blocks {
			at = 0
		}
	}
	return false
}
