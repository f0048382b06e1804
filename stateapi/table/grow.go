// SPDX-License-Identifier: Apache-2.0

// This file enlarges and splits segments. Each operation builds the new segments beside the old ones and
// then updates the directory, so neither a reader nor a crash can meet a half-built segment.

package table

import (
	"fmt"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/segment"
)

// entrySize describes the entry for which a segment needs additional room.
type entrySize struct {
	key, value int
	flags      byte
}

// fresh allocates an empty segment that is not in the directory yet. Its sequence number is odd.
func (t *Table) fresh(s segment.Shape, prefix uint64, depth uint8) (offset uint64, seg []byte, err error) {
	if offset, err = t.take(uint64(s.Length)); err != nil {
		return 0, nil, fmt.Errorf("segment: %w", err)
	}
	seg = t.unfinished(offset, uint64(s.Length))
	segment.Init(seg, s, t.id, prefix, depth)
	return offset, seg, nil
}

// unfinished gives a newly allocated segment an odd sequence number before anything else is written to it. A
// reader that still has its offset from an earlier use then retries.
func (t *Table) unfinished(offset, length uint64) []byte {
	seg := t.arena.Bytes(offset, length)
	segment.Sequence(seg).Store(t.arena.Sequence() + 1)
	segment.Sequence(seg).Load() // after Store, a full barrier on every processor
	return seg
}

// finish makes a new segment's sequence number even.
func finish(seg []byte) { segment.Sequence(seg).Add(1) }

// retireSequence records the sequence number of a segment that is about to be freed, so that it is never
// reused.
func (t *Table) retireSequence(seg []byte) { t.arena.PastSequence(segment.Sequence(seg).Load()) }

func (t *Table) giveSegment(e uint64, seg []byte) {
	delete(t.stillSparse, e)
	t.give(offsetOf(e), uint64(len(seg)))
}

// firstSegment creates a segment for a hash range that has none.
func (t *Table) firstSegment(hash uint64, key []byte, v segment.Value) error {
	_, prefix, depth := t.rangeOf(hash)
	var s segment.Stats
	s.Add(len(key), len(v.Bytes), v.Flags)
	offset, seg, err := t.fresh(segment.Choose(s), prefix, depth)
	if err != nil {
		return err
	}
	finish(seg)
	t.set(prefix, depth, entryOf(depth, offset))
	return nil
}

// grow makes room for one more entry by rebuilding or splitting a segment. again is set if an earlier attempt
// for the same entry did not help.
func (t *Table) grow(e uint64, seg []byte, more entrySize, again bool) error {
	s, err := segment.MeasureToGrow(seg)
	if err != nil {
		return fmt.Errorf("measure segment: %w", err)
	}
	s.Add(more.key, more.value, more.flags)
	if longer, ok := segment.Extended(seg, s); ok && !again && !t.oneSided(seg) {
		return t.extend(e, seg, longer)
	}
	shape := segment.Choose(s).WithSpareIndex()
	if now := segment.ShapeOf(seg); again && shape.Kind == now.Kind && shape.Length <= now.Length {
		shape = now.Larger()
	}
	if s.Entries <= segment.MaxEntries && !t.oneSided(seg) {
		if done, err := t.rebuild(e, seg, shape); done || err != nil {
			return err
		}
	}
	return t.split(e, seg)
}

// oneSided reports whether a segment that covers several shards has many keys, all in one half of its range.
// That happens when a recovery delivers keys shard by shard. They crowd into a few blocks, so the segment
// should split rather than grow.
func (t *Table) oneSided(seg []byte) bool {
	const many = 256
	if 1<<segment.Depth(seg) >= t.Shards() || segment.Entries(seg) < many {
		return false
	}
	halves, err := segment.MeasureHalves(seg)
	return err == nil && min(halves[0].Entries, halves[1].Entries) == 0
}

// rebuild moves a segment's entries to a new segment of at least the given shape. It returns false if that
// would exceed the maximum length of a segment.
func (t *Table) rebuild(e uint64, seg []byte, shape segment.Shape) (bool, error) {
	prefix, depth := segment.Prefix(seg), segment.Depth(seg)
	for ; shape.Length <= segment.SlotSize; shape = shape.Larger() {
		offset, to, err := t.fresh(shape, prefix, depth)
		if err != nil {
			return false, err
		}
		if ok, err := segment.Rebuild([][]byte{to}, seg); !ok || err != nil {
			t.give(offset, uint64(len(to)))
			if err != nil {
				return false, fmt.Errorf("rebuild segment: %w", err)
			}
			continue
		}
		t.replace(e, seg, offset, to)
		return true, nil
	}
	return false, nil
}

// extend replaces a segment by a longer copy.
func (t *Table) extend(e uint64, seg []byte, shape segment.Shape) error {
	offset, to, err := t.fresh(shape, segment.Prefix(seg), segment.Depth(seg))
	if err != nil {
		return err
	}
	segment.Extend(to, seg)
	t.replace(e, seg, offset, to)
	return nil
}

// replace puts the complete segment to, which is at offset, in the place of seg, and frees that.
func (t *Table) replace(e uint64, seg []byte, offset uint64, to []byte) {
	prefix, depth := segment.Prefix(seg), segment.Depth(seg)
	segment.SetPosition(to, segment.Position(seg))
	finish(to)
	t.retireSequence(seg)
	t.set(prefix, depth, entryOf(depth, offset))
	t.giveSegment(e, seg)
}

// half is one of the two segments that result from a split.
type half struct {
	prefix uint64
	shape  segment.Shape
	offset uint64
	seg    []byte
}

// split divides a segment in two.
func (t *Table) split(e uint64, seg []byte) error {
	prefix, depth := segment.Prefix(seg), segment.Depth(seg)+1
	if depth > t.depth() {
		if err := t.double(); err != nil {
			return err
		}
	}
	stats, err := segment.MeasureHalves(seg)
	if err != nil {
		return fmt.Errorf("measure segment: %w", err)
	}
	halves := [2]half{{prefix: prefix}, {prefix: prefix | 1<<(64-depth)}}
	for i := range halves {
		// The old shape is always large enough, even if all entries go to one half.
		if halves[i].shape = segment.Choose(stats[i]).WithSpareIndex(); halves[i].shape.Length > segment.SlotSize {
			halves[i].shape = segment.ShapeOf(seg)
		}
	}
	built, err := t.fitHalves(&halves, depth, seg)
	if !built && err == nil { // crowded keys may fit no Packed segment of any size, but they fit their current shape
		halves[0].shape, halves[1].shape = segment.ShapeOf(seg), segment.ShapeOf(seg)
		built, err = t.fitHalves(&halves, depth, seg)
	}
	if err != nil {
		return err
	}
	if !built {
		return fmt.Errorf("a half of segment %x/%d does not fit into one: %w", prefix, depth-1, stateapi.ErrCorrupt)
	}
	t.retireSequence(seg)
	for i, h := range halves {
		segment.SetPosition(h.seg, segment.Position(seg))
		finish(h.seg)
		if stats[i].Entries == 0 {
			t.retireSequence(h.seg)
			t.set(h.prefix, depth, 0)
			t.give(h.offset, uint64(len(h.seg)))
			continue
		}
		t.set(h.prefix, depth, entryOf(depth, h.offset))
	}
	t.giveSegment(e, seg)
	return nil
}

// fitHalves builds both halves, and enlarges their shapes as needed. It returns false if even the largest are
// too small.
func (t *Table) fitHalves(halves *[2]half, depth uint8, from []byte) (bool, error) {
	for grown := true; grown; {
		if built, err := t.buildHalves(halves, depth, from); built || err != nil {
			return built, err
		}
		// It is unknown which half was too small, so enlarge each one that can still grow.
		grown = false
		for i := range halves {
			if larger := halves[i].shape.Larger(); larger.Length <= segment.SlotSize {
				halves[i].shape, grown = larger, true
			}
		}
	}
	return false, nil
}

// buildHalves allocates and fills both halves. It returns false if one is too small.
func (t *Table) buildHalves(halves *[2]half, depth uint8, from []byte) (ok bool, err error) {
	defer func() {
		for i := range halves {
			if h := &halves[i]; !ok && h.seg != nil {
				t.give(h.offset, uint64(len(h.seg)))
				h.seg = nil
			}
		}
	}()
	for i := range halves {
		h := &halves[i]
		if h.offset, h.seg, err = t.fresh(h.shape, h.prefix, depth); err != nil {
			return false, err
		}
	}
	if ok, err = segment.Rebuild([][]byte{halves[0].seg, halves[1].seg}, from); err != nil {
		return false, fmt.Errorf("split segment: %w", err)
	}
	return ok, nil
}
