// SPDX-License-Identifier: Apache-2.0

// This file shrinks and merges segments after deletes, in the way that grow.go replaces them.

package table

import (
	"errors"
	"fmt"
	"math/bits"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Two segments are merged only if the result stays within these limits, so that it does not soon split again.
const (
	mergedEntries = segment.MaxEntries / 2
	mergedLength  = segment.SlotSize / 2
)

// shrink merges or shrinks the segments around hash after a delete. If there is no memory for the smaller
// segments, or if they would be crowded, it keeps the current ones.
//
// An attempt reads the whole segment. After one that has left it sparse, the next comes only when about a
// sixteenth of its entries have been deleted, so that a delete takes constant time on average.
func (t *Table) shrink(hash uint64) error {
	if e := t.entry(hash); t.stillSparse[e] {
		entries := uint(segment.Entries(t.segment(e)))
		if step := uint(1) << bits.Len(entries/32); entries%step != 0 {
			return nil
		}
	}
	if err := t.shrinkNow(hash); err != nil && !errors.Is(err, stateapi.ErrNoRoom) {
		return err
	}
	if e := t.entry(hash); e != 0 && segment.Sparse(t.segment(e)) {
		if t.stillSparse == nil {
			t.stillSparse = map[uint64]bool{}
		}
		t.stillSparse[e] = true
	}
	return nil
}

func (t *Table) shrinkNow(hash uint64) error {
	merged := false
	for {
		ok, err := t.merge(hash)
		if err != nil && !errors.Is(err, stateapi.ErrNoRoom) {
			return err
		}
		if !ok {
			break
		}
		merged = true
	}
	e := t.entry(hash)
	if e != 0 {
		seg := t.segment(e)
		switch {
		case segment.Entries(seg) == 0:
			t.drop(e, seg)
			merged = true
		case !merged && segment.Sparse(seg):
			return t.compact(e, seg)
		}
	}
	if merged {
		return t.halve()
	}
	return nil
}

// compact moves the entries of a sparse segment to a smaller one.
func (t *Table) compact(e uint64, seg []byte) error {
	if uneven, err := crowded(segment.Depth(seg), seg); uneven || err != nil {
		return err
	}
	s, err := segment.Measure(seg)
	if err != nil {
		return fmt.Errorf("measure segment: %w", err)
	}
	if shape := segment.Choose(s); int(shape.Length) < len(seg) {
		_, err = t.rebuild(e, seg, shape)
	}
	return err
}

// drop removes a segment from the directory and frees it.
func (t *Table) drop(e uint64, seg []byte) {
	t.retireSequence(seg)
	t.set(segment.Prefix(seg), segment.Depth(seg), 0)
	t.giveSegment(e, seg)
}

// merge combines the segment for hash with its sibling if both are small.
func (t *Table) merge(hash uint64) (bool, error) {
	e, prefix, depth := t.rangeOf(hash)
	if e == 0 || depth == 0 {
		return false, nil
	}
	seg := t.segment(e)
	other := t.entry(prefix ^ 1<<(64-depth))
	if other != 0 && depthOf(other) != depth || other == 0 && !t.same(prefix^1<<(64-depth), depth, 0) {
		return false, nil
	}
	from, entries := [][]byte{seg}, segment.Entries(seg)
	if other != 0 {
		from = append(from, t.segment(other))
		entries += segment.Entries(from[1])
	}
	if entries > mergedEntries || entries == 0 && other == 0 {
		return false, nil
	}
	var s segment.Stats
	for _, one := range from {
		part, err := segment.Measure(one)
		if err != nil {
			return false, fmt.Errorf("measure segment: %w", err)
		}
		s.AddAll(part)
	}
	shape := segment.Choose(s)
	if shape.Length > mergedLength {
		return false, nil
	}
	if uneven, err := crowded(depth-1, from...); uneven || err != nil {
		return false, err
	}
	return t.mergeInto(shape, prefixOf(prefix, depth-1), depth-1, []uint64{e, other}, from)
}

// mergeInto moves the entries of segments into a new one.
func (t *Table) mergeInto(shape segment.Shape, prefix uint64, depth uint8, entries []uint64, from [][]byte) (bool, error) {
	for ; shape.Length <= mergedLength; shape = shape.Larger() {
		offset, to, err := t.fresh(shape, prefix, depth)
		if err != nil {
			return false, err
		}
		ok, position := true, uint64(0)
		for _, seg := range from {
			if ok && err == nil {
				ok, err = segment.Rebuild([][]byte{to}, seg)
			}
			position = max(position, segment.Position(seg))
		}
		if !ok || err != nil {
			t.give(offset, uint64(len(to)))
			if err != nil {
				return false, fmt.Errorf("merge segments: %w", err)
			}
			continue
		}
		segment.SetPosition(to, position)
		finish(to)
		for _, seg := range from {
			t.retireSequence(seg)
		}
		t.set(prefix, depth, entryOf(depth, offset))
		for i, seg := range from {
			t.giveSegment(entries[i], seg)
		}
		return true, nil
	}
	return false, nil
}

// crowded reports whether the keys of some segments are spread too unevenly over a hash range to be moved into a segment for that range.
//
// A key's place in a segment follows from its hash. Deletes in hash order leave keys at only one end of the range, and in a smaller
// segment those would overflow their places, so that every search became long.
func crowded(depth uint8, segments ...[]byte) (bool, error) {
	const (
		partBits = 5
		few      = 64 // an overflow of this many entries is harmless
	)
	var parts [1 << partBits]int
	entries := 0
	for _, seg := range segments {
		err := segment.Each(seg, func(key []byte, _ segment.Value) bool {
			parts[segment.Hash(key)<<depth>>(64-partBits)]++
			entries++
			return true
		})
		if err != nil {
			return false, fmt.Errorf("measure segment: %w", err)
		}
	}
	overflow := 0
	for _, n := range parts {
		if overflow = max(overflow+n-entries/len(parts), 0); overflow > entries/8+few {
			return true, nil
		}
	}
	return false, nil
}
