// SPDX-License-Identifier: Apache-2.0

package codec

// This file hashes keys. The hash decides which key group stores a key, so it is the same in every build and on every machine.

import (
	"fmt"
	"reflect"
	"time"
	"unsafe"

	"github.com/cespare/xxhash/v2"
)

// leaf is an integer, a boolean, a string or an array of bytes within a key.
type leaf struct {
	offset, size uintptr
	kind         reflect.Kind
}

// Hasher returns the hash function for keys of a type. Keys may consist of integers, booleans and strings, and of arrays and structs of
// those. Other comparable types are refused, because values that users consider equal can differ in them.
func Hasher[K comparable]() (func(K) uint64, error) {
	t := reflect.TypeFor[K]()
	leaves, err := leavesOf(nil, t, 0)
	if err != nil {
		return nil, fmt.Errorf("type %v cannot be a key: %w", t, err)
	}
	switch {
	case t.Kind() == reflect.String:
		return func(key K) uint64 { return mix(xxhash.Sum64String(*(*string)(unsafe.Pointer(&key)))) }, nil
	case isWord(t):
		return func(key K) uint64 { return mix(*(*uint64)(unsafe.Pointer(&key))) }, nil
	}
	return func(key K) uint64 { return hashLeaves(leaves, unsafe.Pointer(&key)) }, nil
}

// HashAll sets each hash to that of the key with the same index. hash is the result of Hasher, which it avoids calling for 64-bit integers.
func HashAll[K comparable](hash func(K) uint64, keys []K, hashes []uint64) {
	hashes = hashes[:len(keys)]
	if isWord(reflect.TypeFor[K]()) {
		mixAll(unsafe.Slice((*uint64)(unsafe.Pointer(unsafe.SliceData(keys))), len(keys)), hashes)
		return
	}
	for i := range keys {
		hashes[i] = hash(keys[i])
	}
}

// mixAll is not generic, because the compiler does not inline this package's functions into an instantiation in a user's package.
func mixAll(words, hashes []uint64) {
	for i, word := range words {
		hashes[i] = mix(word)
	}
}

func isWord(t reflect.Type) bool { return t.Kind() <= reflect.Uintptr && t.Size() == 8 }

// Group returns the key group of a hash. It depends on the upper half of the hash, so hash tables within a group should use the lower half.
func Group(hash uint64, groups int) int { return int(hash >> 32 * uint64(groups) >> 32) }

func leavesOf(leaves []leaf, t reflect.Type, offset uintptr) (_ []leaf, err error) {
	switch kind := t.Kind(); {
	case t == reflect.TypeFor[time.Time]():
		return nil, fmt.Errorf("equal times can differ as a %v; use UnixMilli", t)
	case kind <= reflect.Uintptr, kind == reflect.String, kind == reflect.Array && t.Elem().Kind() == reflect.Uint8:
		return append(leaves, leaf{offset, t.Size(), kind}), nil
	case kind == reflect.Array:
		for i := 0; i < t.Len() && err == nil; i++ {
			leaves, err = leavesOf(leaves, t.Elem(), offset+uintptr(i)*t.Elem().Size())
		}
		return leaves, err
	case kind == reflect.Struct:
		for field := range t.Fields() {
			if field.Name == "_" {
				continue
			}
			if leaves, err = leavesOf(leaves, field.Type, offset+field.Offset); err != nil {
				return nil, fmt.Errorf("field %s: %w", field.Name, err)
			}
		}
		return leaves, nil
	}
	return nil, fmt.Errorf("it contains a %v, but only integers, booleans, strings, arrays and structs are allowed", t)
}

func hashLeaves(leaves []leaf, key unsafe.Pointer) (hash uint64) {
	for _, l := range leaves {
		var word uint64
		switch p := unsafe.Add(key, l.offset); {
		case l.kind == reflect.String:
			word = xxhash.Sum64String(*(*string)(p))
		case l.kind == reflect.Array:
			word = xxhash.Sum64(unsafe.Slice((*byte)(p), l.size))
		case l.size == 8:
			word = *(*uint64)(p)
		case l.size == 4:
			word = uint64(*(*uint32)(p))
		case l.size == 2:
			word = uint64(*(*uint16)(p))
		default:
			word = uint64(*(*uint8)(p))
		}
		hash = mix(hash ^ word)
	}
	return hash
}

// mix is one step of the SplitMix64 generator.
func mix(x uint64) uint64 {
	x += 0x9e3779b97f4a7c15
	x = (x ^ x>>30) * 0xbf58476d1ce4e5b9
	x = (x ^ x>>27) * 0x94d049bb133111eb
	return x ^ x>>31
}
