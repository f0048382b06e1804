// SPDX-License-Identifier: Apache-2.0

// This file moves entries from segments to others.

package segment

import (
	"encoding/binary"
	"unsafe"
)

// Rebuild adds the entries of from to the segments in to, which must not contain them yet. Each entry goes to
// the first segment whose prefix matches its hash. Rebuild returns false, and to must then be discarded, if a
// segment is full, has an unsuitable kind, or none matches an entry. Entries are copied in the order of their
// places, so memory is read and written sequentially.
func Rebuild(to [][]byte, from []byte) (bool, error) {
	if err := checkHeader(from); err != nil {
		return false, err
	}
	if sameFixed(to, from) {
		return rebuildFixed(to, from), nil
	}
	if len(to) == 1 && sameRecords(to[0], from) {
		return rebuildRecords(to[0], from)
	}
	ok := true
	err := Each(from, func(key []byte, v Value) bool {
		hash := Hash(key)
		seg := taker(to, hash)
		ok = seg != nil && insert(seg, hash, key, v)
		return ok
	})
	return ok && err == nil, err
}

// taker returns the first segment whose prefix matches hash, or nil.
func taker(to [][]byte, hash uint64) []byte {
	for _, seg := range to {
		if belongs(hash, Prefix(seg), Depth(seg)) {
			return seg
		}
	}
	return nil
}

// insert adds a key that is not there.
func insert(seg []byte, hash uint64, key []byte, v Value) bool {
	switch seg[atKind] {
	case Fixed:
		f := formOf(seg, hash)
		return len(key) == f.key && len(v.Bytes) == f.value && v.Flags == 0 && fixedInsert(seg, &f, hash, key, v.Bytes)
	case Packed:
		size := packedSize(len(key), len(v.Bytes))
		return size <= packedLargest && v.Flags == 0 && packedAppend(seg, hash, key, v.Bytes, size)
	default:
		at := recordsFree(seg, hash)
		return at < get32(seg, atBlocks) && recordsAppend(seg, at, hash, key, v)
	}
}

// recordsFree returns the first free or deleted index word from the key's place on.
func recordsFree(seg []byte, hash uint64) uint32 {
	words := get32(seg, atBlocks)
	i := Place(hash, seg[atDepth], words)
	for range words {
		if word(seg, i) <= wordDeleted {
			return i
		}
		if i++; i == words {
			i = 0
		}
	}
	return words
}

// sameRecords reports whether both segments have the kind Records and the same range, and to is empty, as when a segment grows.
func sameRecords(to, from []byte) bool {
	return Kind(from) == Records && checkHeader(to) == nil && Kind(to) == Records && Entries(to) == 0 &&
		Prefix(to) == Prefix(from) && Depth(to) == Depth(from)
}

// rebuildRecords is Rebuild for segments that satisfy sameRecords. It copies each record as it is, and so writes the same bytes as insert.
func rebuildRecords(to, from []byte) (bool, error) {
	words, used, room := get32(to, atBlocks), get32(to, atUsed), uint32(Length(to))
	first, end := recordStart(get32(from, atBlocks)), get32(from, atUsed)
	touch(from[first:end])
	entries := 0
	for index := from[HeaderSize:first]; len(index) > 0; index = index[4:] {
		w := binary.LittleEndian.Uint32(index)
		if w <= wordDeleted {
			continue
		}
		start := wordOffset(w)
		key, size := shortRecord(from[:end], start)
		if size == 0 || start < first {
			r, err := recordAt(from, w, end)
			if err != nil {
				return false, err
			}
			key, size = r.key, uint32(r.size)
		}
		hash := Hash(key)
		at := recordsFree(to, hash)
		if at == words || used+size > room {
			return false, nil
		}
		copy(to[used:], from[start:start+size])
		setWord(to, at, recordTag(hash)|used/recordUnit)
		used, entries = used+size, entries+1
	}
	set32(to, atUsed, used)
	add32(to, atEntries, entries)
	return true, nil
}

// touch reads a byte of each cache line in order, which the processor does much faster than the reads at random that follow.
//
//go:noinline
func touch(b []byte) (sum byte) { //nolint:unparam // the result keeps the compiler from removing the reads
	for i := 0; i < len(b); i += 64 {
		sum += b[i]
	}
	return sum
}

// sameFixed reports whether all segments are Fixed with the same entry sizes, and to consists of one or two
// empty ones, as when a segment grows or splits.
func sameFixed(to [][]byte, from []byte) bool {
	form := [3]byte(from[atKind:])
	for _, seg := range to {
		if [3]byte(seg[atKind:]) != form || Entries(seg) != 0 || checkHeader(seg) != nil {
			return false
		}
	}
	return form[0] == Fixed && (len(to) == 1 || len(to) == 2)
}

// filling is an initially empty Fixed segment that is being filled, so a counter gives each block's next free
// slot.
type filling struct {
	blocks       []block
	prefix, mask uint64
	depth        uint8
	taken        [SlotSize / BlockSize]uint8
}

// rebuildFixed is Rebuild for segments that satisfy sameFixed. An entry is moved about nine times in its life,
// so this accounts for most of the cost of inserts.
func rebuildFixed(to [][]byte, from []byte) bool {
	var fillings [2]filling
	for i, seg := range to {
		blocks := unsafe.Slice(blockAt(seg, 0), get32(seg, atBlocks)) // sameFixed has checked the header
		fillings[i] = filling{blocks: blocks, prefix: Prefix(seg), mask: ^(^uint64(0) >> Depth(seg)), depth: Depth(seg)}
	}
	f := formOf(from, 0)
	var hashes [BlockSize]uint64
	for i := range f.blocks {
		b := blockAt(from, i)
		hashBlock(hashes[:f.slots], b, f.key, f.key+f.value)
		for half := range to {
			fillings[half].take(b, hashes[:f.slots], f.key+f.value)
		}
	}
	moved := 0
	for i, seg := range to {
		for _, n := range fillings[i].taken[:len(fillings[i].blocks)] {
			add32(seg, atEntries, int(n))
			moved += int(n)
		}
	}
	return moved == Entries(from)
}

// hashBlock hashes the key in every slot, including free ones. Without a branch between them, the processor
// overlaps several hashes.
func hashBlock(hashes []uint64, b *block, keySize, size int) {
	entries := b[len(hashes)+1:]
	if keySize == 8 {
		for slot := range hashes {
			hashes[slot] = hash8(binary.LittleEndian.Uint64(entries[slot*size:]))
		}
		return
	}
	for slot := range hashes {
		hashes[slot] = Hash(entries[slot*size:][:keySize])
	}
}

// take adds those entries of a block, each of size bytes, that have the segment's prefix, as long as there is room.
func (t *filling) take(from *block, hashes []uint64, size int) {
	slots, blocks := len(hashes), t.blocks
	for slot, hash := range hashes {
		tag := from[uint8(slot)]
		if tag == 0 || (hash^t.prefix)&t.mask != 0 {
			continue
		}
		at := Place(hash, t.depth, uint32(len(blocks)))
		for home := at; int(t.taken[at]) == slots; {
			spill(&blocks[at], slots)
			if at++; int(at) == len(blocks) {
				at = 0
			}
			if at == home {
				return
			}
		}
		b, free := &blocks[at], t.taken[at]
		t.taken[at] = free + 1
		b[free] = tag
		if size == 16 {
			sixteenths(b)[(free+1)&15] = sixteenths(from)[(slot+1)&15]
			continue
		}
		copy(b[slots+1+int(free)*size:], from[slots+1+slot*size:][:size])
	}
}

// sixteenths views a block of 16-byte entries as 16 units, of which the first holds the tags.
func sixteenths(b *block) *[16][2]uint64 { return (*[16][2]uint64)(unsafe.Pointer(b)) }
