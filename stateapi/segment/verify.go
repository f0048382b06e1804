// SPDX-License-Identifier: Apache-2.0

// This file verifies segments of unknown origin, and repairs those that a killed writer has left.

package segment

import (
	"bytes"
	"cmp"
	"fmt"
	"hash/crc32"
	"math/bits"
	"slices"
	"sync"
)

// Checksum returns the CRC-32C of a segment, excluding the header field in which images store it.
func Checksum(seg []byte) uint32 {
	table := crc32.MakeTable(crc32.Castagnoli)
	return crc32.Update(crc32.Checksum(seg[:atChecksum], table), table, seg[HeaderSize:Length(seg)])
}

// Seal turns seg into an image by clearing its sequence number and storing its checksum.
func Seal(seg []byte) {
	clear(seg[atSequence:atNamespace])
	set32(seg, atChecksum, Checksum(seg))
}

// CheckSum returns an error if an image has changed since Seal.
func CheckSum(seg []byte) error {
	if err := checkHeader(seg); err != nil {
		return err
	}
	if want, got := get32(seg, atChecksum), Checksum(seg); want != got {
		return fmt.Errorf("checksum %08x, content has %08x: %w", want, got, ErrCorrupt)
	}
	return nil
}

// found is an entry that Verify has seen.
type found struct {
	hash uint64
	key  []byte
}

// verifier is what Verify has seen so far.
type verifier struct {
	seg     []byte
	blocks  uint32 // or index words
	entries []found
	// steps holds, for each block, how many more entries overflowed it than overflowed the previous block.
	// wrapped counts the entries that overflowed the last block.
	steps   []int32
	wrapped int32
	set     []uint16 // see hashesDiffer
	outside bool     // a value is stored outside the segment
}

// Verify checks everything in a segment except the checksum. Each key must belong to the segment, be reachable
// by a search and occur once, and the header's counts must be right, so that Put and Delete can safely use the
// segment. Its running time is bounded by the segment's size, whatever the content.
func Verify(seg []byte) error {
	_, err := VerifyOutside(seg)
	return err
}

// VerifyOutside is Verify, and also reports whether any value is stored outside the segment.
func VerifyOutside(seg []byte) (bool, error) {
	v, ok := verifiers.Get().(*verifier)
	if !ok {
		v = &verifier{}
	}
	*v = verifier{seg: seg, entries: v.entries[:0], steps: v.steps, set: v.set}
	err := v.verify()
	outside := v.outside
	v.seg = nil
	clear(v.entries) // The keys would keep the segment alive.
	verifiers.Put(v)
	return outside, err
}

// verifiers keeps the buffers of verifiers. A recovery verifies tens of thousands of segments.
var verifiers sync.Pool //nolint:gochecknoglobals // a cache of buffers, which holds no state

// zeroed returns n zeros, in the memory of s if that is large enough.
func zeroed[T any](s []T, n int) []T {
	s = slices.Grow(s[:0], n)[:n]
	clear(s)
	return s
}

func (v *verifier) verify() error {
	seg := v.seg
	if err := checkHeader(seg); err != nil {
		return err
	}
	if depth, prefix := Depth(seg), Prefix(seg); prefix<<depth != 0 {
		return fmt.Errorf("prefix %x with more than %d bits: %w", prefix, depth, ErrCorrupt)
	}
	v.blocks = get32(seg, atBlocks)
	v.steps = zeroed(v.steps, int(v.blocks))
	if err := v.kind(); err != nil {
		return err
	}
	if len(v.entries) != Entries(seg) {
		return fmt.Errorf("%d entries, header says %d: %w", len(v.entries), Entries(seg), ErrCorrupt)
	}
	return v.checkUnique()
}

func (v *verifier) kind() error {
	switch Kind(v.seg) {
	case Fixed:
		return v.fixed()
	case Packed:
		return v.packed()
	default:
		return v.records()
	}
}

// visit records an entry that is stored in the block or index word at.
func (v *verifier) visit(at uint32, hash uint64, key []byte) error {
	if prefix, depth := Prefix(v.seg), Depth(v.seg); !belongs(hash, prefix, depth) {
		return fmt.Errorf("key with hash %016x in segment %x/%d: %w", hash, prefix, depth, ErrCorrupt)
	}
	if len(v.entries) == MaxEntries {
		return fmt.Errorf("more than %d entries: %w", MaxEntries, ErrCorrupt)
	}
	v.entries = append(v.entries, found{hash, key})
	home := Place(hash, Depth(v.seg), v.blocks)
	v.steps[home]++
	v.steps[at]--
	if at < home {
		v.wrapped++
	}
	return nil
}

// passed checks that searches can reach all entries. For each block that entries have overflowed, it calls lets
// with their number, and lets reports whether a search continues past that block.
func (v *verifier) passed(lets func(i uint32, passed int32) bool) error {
	passed := v.wrapped
	for i := range v.blocks {
		if passed += v.steps[i]; passed > 0 && !lets(i, passed) {
			return fmt.Errorf("%d entries passed block or word %d, which stops searches or will: %w", passed, i, ErrCorrupt)
		}
	}
	return nil
}

// spills runs passed for blocks whose spill counter is at the given offset.
func (v *verifier) spills(at int) error {
	return v.passed(func(i uint32, passed int32) bool { return int32(blockAt(v.seg, i)[at]) >= min(passed, 255) })
}

// checkUnique returns an error if a key occurs twice.
func (v *verifier) checkUnique() error {
	if v.hashesDiffer() {
		return nil
	}
	slices.SortFunc(v.entries, func(a, b found) int {
		return cmp.Or(cmp.Compare(a.hash, b.hash), bytes.Compare(a.key, b.key))
	})
	for i := 1; i < len(v.entries); i++ {
		if a, b := v.entries[i-1], v.entries[i]; a.hash == b.hash && bytes.Equal(a.key, b.key) {
			return fmt.Errorf("key with hash %016x is there twice: %w", a.hash, ErrCorrupt)
		}
	}
	return nil
}

// hashesDiffer shows, much faster than sorting, that no hash occurs twice. It may return false although they all differ, if the keys were
// chosen to collide.
func (v *verifier) hashesDiffer() bool {
	const maxProbes = 32
	v.set = zeroed(v.set, 4<<bits.Len(uint(len(v.entries))))
	set := v.set // 1 + an index into entries, or 0
	mask := uint64(len(set) - 1)
	for i, e := range v.entries {
		at := e.hash & mask
		for probes := 0; set[at] != 0; probes++ {
			if v.entries[set[at]-1].hash == e.hash || probes == maxProbes {
				return false
			}
			at = (at + 1) & mask
		}
		set[at] = uint16(i + 1)
	}
	return true
}

func (v *verifier) fixed() error {
	f := formOf(v.seg, 0)
	for i := range v.blocks {
		b := blockAt(v.seg, i)
		for slot, tag := range b[:f.slots] {
			if tag == 0 {
				continue
			}
			start := f.entries + slot*(f.key+f.value)
			key := b[start : start+f.key]
			hash := Hash(key)
			if tag != fixedTag(hash) {
				return fmt.Errorf("block %d slot %d: tag %d is not the key's: %w", i, slot, tag, ErrCorrupt)
			}
			if err := v.visit(i, hash, key); err != nil {
				return err
			}
		}
	}
	return v.spills(f.slots)
}

func (v *verifier) packed() error {
	used := 0
	for i := range v.blocks {
		b := blockAt(v.seg, i)
		used += int(b[0])
		if b[0] > packedRoom {
			return fmt.Errorf("block %d holds %d bytes: %w", i, b[0], ErrCorrupt)
		}
		end := packedEnd(b)
		for at := packedStart; at < end; {
			e, ok := parseEntry(b, at, end)
			if !ok || e.end-e.start != packedSize(e.value-e.key, e.end-e.value) {
				return fmt.Errorf("block %d: entry at %d passes the end at %d or is longer than it need be: %w", i, at, end, ErrCorrupt)
			}
			key := b[e.key:e.value]
			if err := v.visit(i, Hash(key), key); err != nil {
				return err
			}
			at = e.end
		}
	}
	if used != int(get32(v.seg, atUsed)) {
		return fmt.Errorf("%d bytes in blocks, header says %d: %w", used, get32(v.seg, atUsed), ErrCorrupt)
	}
	return v.spills(packedSpill)
}

func (v *verifier) records() error {
	live, deleted, end := 0, uint32(0), get32(v.seg, atUsed)
	taken := make([]uint64, end/recordUnit/64+1) // a bit for each unit of the records
	for i := range v.blocks {
		w := word(v.seg, i)
		if w <= wordDeleted {
			deleted += w
			continue
		}
		start := wordOffset(w)
		key, size := shortRecord(v.seg[:end], start)
		if size == 0 || start < recordStart(v.blocks) {
			r, err := recordAt(v.seg, w, end)
			if err != nil {
				return fmt.Errorf("index word %d: %w", i, err)
			}
			if r.size != recordSize(len(r.key), len(r.value)) {
				return fmt.Errorf("index word %d: the record is longer than it need be: %w", i, ErrCorrupt)
			}
			key = r.key
			size = uint32(r.size)
		}
		hash := Hash(key)
		if w&^0xffff != recordTag(hash) {
			return fmt.Errorf("index word %d: tag is not the key's: %w", i, ErrCorrupt)
		}
		live += int(size)
		if err := v.visit(i, hash, key); err != nil {
			return err
		}
		if !takeBits(taken, start/recordUnit, size/recordUnit) {
			return fmt.Errorf("the record at %d and another overlap: %w", start, ErrCorrupt)
		}
		v.outside = v.outside || v.seg[start]&Outside != 0
	}
	dead := int(get32(v.seg, atDead))
	if live+dead != int(end-recordStart(v.blocks)) || deleted != get32(v.seg, atDeleted) {
		return fmt.Errorf("records of %d bytes, %d dead, %d deleted words: header says otherwise: %w", live, dead, deleted, ErrCorrupt)
	}
	return v.passed(func(i uint32, _ int32) bool { return word(v.seg, i) != wordFree })
}

// takeBits sets a range of bits, and reports whether they were all clear.
func takeBits(set []uint64, from, count uint32) bool {
	for count > 0 {
		n := min(count, 64-from%64)
		mask := ^uint64(0) >> (64 - n) << (from % 64)
		if set[from/64]&mask != 0 {
			return false
		}
		set[from/64] |= mask
		from, count = from+n, count-n
	}
	return true
}

// Repair recomputes the header's counts after a writer was killed in a segment and any saved bytes have been
// restored.
func Repair(seg []byte) error {
	if err := checkHeader(seg); err != nil {
		return err
	}
	entries, packed, records := 0, 0, 0
	err := Each(seg, func(key []byte, v Value) bool {
		entries++
		packed += packedSize(len(key), len(v.Bytes))
		records += recordSize(len(key), len(v.Bytes))
		return true
	})
	if err != nil {
		return err
	}
	set32(seg, atEntries, uint32(entries))
	switch Kind(seg) {
	case Packed:
		set32(seg, atUsed, uint32(packed))
	case Records:
		n, deleted := get32(seg, atBlocks), uint32(0)
		for i := range n {
			if word(seg, i) == wordDeleted {
				deleted++
			}
		}
		set32(seg, atDeleted, deleted)
		set32(seg, atDead, get32(seg, atUsed)-recordStart(n)-uint32(records))
	}
	return nil
}
