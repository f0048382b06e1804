// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file hashes the strings of a look-up table by their lengths and their first and last eight bytes. That tells most IDs and names
// apart, and takes a fraction of the time of a general hash. A table never changes, so it can check that for all its keys.

import (
	"encoding/binary"
	"math/bits"
	"math/rand/v2"
	"reflect"
	"unsafe"
)

// endsHash has the random seeds of the hash.
type endsHash [2]uint64

// endsHashFor returns nil unless the keys are strings with distinct hashes.
func endsHashFor[K comparable, V any](entries map[K]V) *endsHash {
	if reflect.TypeFor[K]().Kind() != reflect.String {
		return nil
	}
	h, seen := &endsHash{rand.Uint64(), rand.Uint64()}, make(map[uint64]bool, len(entries))
	for key := range entries {
		seen[h.of(asStrings([]K{key})[0])] = true
	}
	if len(seen) < len(entries) {
		return nil
	}
	return h
}

// asStrings converts keys whose underlying type is string.
func asStrings[K comparable](keys []K) []string { return *(*[]string)(unsafe.Pointer(&keys)) }

func (h *endsHash) of(key string) uint64 {
	var hash [1]uint64
	h.all([]string{key}, hash[:])
	return hash[0]
}

func (h *endsHash) all(keys []string, hashes []uint64) {
	const odd = 0x9e3779b97f4a7c15
	hashes = hashes[:len(keys)]
	for i, key := range keys {
		var first, last uint64
		switch data := unsafe.Slice(unsafe.StringData(key), len(key)); {
		case len(data) >= 8:
			first, last = binary.LittleEndian.Uint64(data), binary.LittleEndian.Uint64(data[len(data)-8:])
		case len(data) >= 4:
			first, last = uint64(binary.LittleEndian.Uint32(data)), uint64(binary.LittleEndian.Uint32(data[len(data)-4:]))
		case len(data) > 0:
			first, last = uint64(data[0]), uint64(data[len(data)/2])<<8|uint64(data[len(data)-1])
		}
		high, low := bits.Mul64(first^h[0], last^h[1])
		high, low = bits.Mul64(high^low^uint64(len(key)), odd)
		hashes[i] = high ^ low
	}
}
