// SPDX-License-Identifier: Apache-2.0

// This file hashes keys, and maps a hash to its place in a segment.

package segment

import (
	"encoding/binary"
	"math/bits"

	"github.com/cespare/xxhash/v2"
)

// Hash is a key's hash: XXH64 with seed 0.
func Hash(key []byte) uint64 {
	switch len(key) {
	case 8:
		return hash8(binary.LittleEndian.Uint64(key))
	case 16:
		return avalanche(absorb(absorb(prime5+16, binary.LittleEndian.Uint64(key)), binary.LittleEndian.Uint64(key[8:])))
	}
	return xxhash.Sum64(key)
}

// The constants of XXH64.
const (
	prime1 = 0x9E3779B185EBCA87
	prime2 = 0xC2B2AE3D27D4EB4F
	prime3 = 0x165667B19E3779F9
	prime4 = 0x85EBCA77C2B2AE63
	prime5 = 0x27D4EB2F165667C5
)

// hash8 is XXH64 of the 8 bytes of a little-endian number. It is small enough to be inlined into loops, where
// the processor overlaps several hashes.
func hash8(key uint64) uint64 {
	return avalanche(absorb(prime5+8, key))
}

// absorb mixes in 8 bytes of a key that is shorter than 32 bytes.
func absorb(h, word uint64) uint64 {
	return bits.RotateLeft64(h^bits.RotateLeft64(word*prime2, 31)*prime1, 27)*prime1 + prime4
}

// avalanche is XXH64's last step.
func avalanche(h uint64) uint64 {
	h = (h ^ h>>33) * prime2
	h = (h ^ h>>29) * prime3
	return h ^ h>>32
}

// Place returns the index, among n blocks or index words, at which the search for a key begins.
func Place(hash uint64, depth uint8, n uint32) uint32 {
	return uint32((hash << depth >> 32) * uint64(n) >> 32)
}
