// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the hash table of a look-up table. It never changes and is searched for many keys at once, which makes it faster
// than a map: one loop hashes the keys, the next reads their slots and the last compares them, so the processor overlaps the keys' steps.

import (
	"hash/maphash"
	"math/bits"
)

// maxIndexed is the size of the largest table that is copied to an index. A larger one stays a map, so that it is not in memory twice.
const maxIndexed = 1<<16 - 1

type indexEntry[K comparable, V any] struct {
	key   K
	value V
}

type tableIndex[K comparable, V any] struct {
	// large is nil unless it takes the place of the other fields.
	large map[K]V
	seed  maphash.Seed
	// ends is not nil if the keys are strings that it can tell apart.
	ends *endsHash
	// A slot is 0 if it is free. Otherwise it has the top 16 bits of a hash, and below them an index into entries, whose first is unused.
	// Probing is linear, and at most a quarter of the slots are taken.
	slots   []uint32
	entries []indexEntry[K, V]
}

func newTableIndex[K comparable, V any](entries map[K]V) *tableIndex[K, V] {
	if len(entries) > maxIndexed {
		return &tableIndex[K, V]{large: entries}
	}
	x := &tableIndex[K, V]{
		seed: maphash.MakeSeed(), slots: make([]uint32, 4<<bits.Len(uint(len(entries)))), entries: make([]indexEntry[K, V], 1, len(entries)+1),
	}
	x.ends = endsHashFor(entries)
	mask := uint64(len(x.slots) - 1)
	for key, value := range entries {
		hash := x.hash(key)
		at := hash & mask
		for x.slots[at] != 0 {
			at = (at + 1) & mask
		}
		x.slots[at] = uint32(hash>>48)<<16 | uint32(len(x.entries))
		x.entries = append(x.entries, indexEntry[K, V]{key, value})
	}
	return x
}

// find sets the value of each key, and whether it has one. hashes is working memory. If a key cannot be hashed, *at is its index.
func (x *tableIndex[K, V]) find(keys []K, hashes []uint64, values []V, found []bool, at *int) {
	hashes, values, found = hashes[:len(keys)], values[:len(keys)], found[:len(keys)]
	if x.large != nil {
		for i := range keys {
			*at = i
			values[i], found[i] = x.large[keys[i]]
		}
		return
	}
	x.hashAll(keys, hashes, at)
	probe(x.slots, hashes)
	for i, candidate := range hashes {
		e := &x.entries[uint16(candidate)]
		if candidate != 0 && e.key != keys[i] {
			e, candidate = x.search(keys[i])
		}
		values[i], found[i] = e.value, candidate != 0
	}
}

func (x *tableIndex[K, V]) hashAll(keys []K, hashes []uint64, at *int) {
	if x.ends != nil {
		x.ends.all(asStrings(keys), hashes)
		return
	}
	for i := range keys {
		*at = i
		hashes[i] = maphash.Comparable(x.seed, keys[i])
	}
}

func (x *tableIndex[K, V]) hash(key K) uint64 {
	if x.ends != nil {
		return x.ends.of(asStrings([]K{key})[0])
	}
	return maphash.Comparable(x.seed, key)
}

// probe replaces each hash by the first slot that is free or has its top bits.
//
//go:noinline
func probe(slots []uint32, hashes []uint64) {
	mask := uint64(len(slots) - 1)
	for i, hash := range hashes {
		at := hash
		for slots[at&mask]>>16 != uint32(hash>>48) && slots[at&mask] != 0 {
			at++
		}
		hashes[i] = uint64(slots[at&mask])
	}
}

// search returns a key's entry and its slot, or the unused entry and 0.
func (x *tableIndex[K, V]) search(key K) (e *indexEntry[K, V], slot uint64) {
	for at := x.hash(key); ; at++ {
		slot = uint64(x.slots[at&uint64(len(x.slots)-1)])
		if e = &x.entries[uint16(slot)]; slot == 0 || e.key == key {
			return e, slot
		}
	}
}
