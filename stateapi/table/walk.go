// SPDX-License-Identifier: Apache-2.0

// This file iterates over a table in hash order, verifies it, and clears or frees it.

package table

import (
	"bytes"
	"errors"
	"fmt"
	"iter"
	"runtime/debug"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Segment describes a segment's hash range and the journal position of its last change. Next is the first hash
// after the range, or 0 if the range is the last.
type Segment struct {
	Prefix   uint64
	Depth    uint8
	Position uint64
	Next     uint64
}

// Segment describes the segment for hash. If there is none, it describes the empty range around hash, and ok is
// false.
func (t *Table) Segment(hash uint64) (s Segment, ok bool) {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e, prefix, depth := t.rangeOf(hash)
	s = Segment{Prefix: prefix, Depth: depth, Next: after(prefix, depth)}
	if e != 0 {
		s.Position = segment.Position(t.segment(e))
	}
	return s, e != 0
}

// EachIn yields the entries of the segment for hash until yield returns false. It returns the first hash after
// the segment, or 0 if the segment is the last. The key and the value are valid only during the call of yield,
// which must not change the table.
func (t *Table) EachIn(hash uint64, yield func(key, value []byte) bool) (next uint64, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e, prefix, depth := t.rangeOf(hash)
	next = after(prefix, depth)
	if e == 0 {
		return next, nil
	}
	var scratch []byte
	var inside error
	err = segment.Each(t.wholeSegment(e), func(key []byte, v segment.Value) bool {
		value := v.Bytes
		if v.Flags != 0 {
			if value, inside = t.borrow(&scratch, v); inside != nil {
				return false
			}
		}
		return yield(key, value)
	})
	if err = errors.Join(err, inside); err != nil {
		return next, fmt.Errorf("segment %x/%d: %w", prefix, depth, err)
	}
	return next, nil
}

// All yields every entry, segment by segment. The key and the value are valid for one step, during which the
// table must not change.
func (t *Table) All(err *error) iter.Seq2[[]byte, []byte] {
	return func(yield func(key, value []byte) bool) {
		hash, more := uint64(0), true
		for more {
			next, wrong := t.EachIn(hash, func(key, value []byte) bool {
				more = yield(key, value)
				return more
			})
			if wrong != nil {
				*err = wrong
				return
			}
			hash = next
			more = more && next != 0
		}
	}
}

// ranges yields the directory entry and the hash range of each segment under a prefix. For an empty range, the
// entry is 0.
func (t *Table) ranges(prefix uint64, depth uint8) iter.Seq2[uint64, Segment] {
	return func(yield func(uint64, Segment) bool) {
		for hash := prefix; ; {
			e, own, ownDepth := t.rangeOf(hash)
			next := after(own, ownDepth)
			if !yield(e, Segment{Prefix: own, Depth: ownDepth, Next: next}) || next == 0 || !within(next, prefix, depth) {
				return
			}
			hash = next
		}
	}
}

// Clear removes all keys whose hash begins with the first depth bits of prefix. With depth 0, it removes all
// keys.
func (t *Table) Clear(prefix uint64, depth uint8) (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	prefix = prefixOf(prefix, depth)
	for e, s := range t.ranges(prefix, depth) {
		if e == 0 {
			continue
		}
		seg := t.segment(e)
		if s.Depth < depth {
			return t.clearPart(seg, prefix, depth)
		}
		runs, err := t.runsIn(seg)
		if err != nil {
			return fmt.Errorf("clear %x/%d: %w", prefix, depth, err)
		}
		t.count(wordEntries, -segment.Entries(seg))
		t.drop(e, seg)
		for i := range runs {
			t.giveRun(runs[i][:])
		}
	}
	return t.halve()
}

// clearPart deletes the keys of a segment that are in a subrange of its hashes.
func (t *Table) clearPart(seg []byte, prefix uint64, depth uint8) error {
	var keys [][]byte
	err := segment.Each(seg, func(key []byte, _ segment.Value) bool {
		if within(segment.Hash(key), prefix, depth) {
			keys = append(keys, bytes.Clone(key))
		}
		return true
	})
	if err != nil {
		return fmt.Errorf("clear %x/%d: %w", prefix, depth, err)
	}
	c := change{t: t, position: segment.Position(seg)}
	defer c.close()
	for _, key := range keys {
		if err := c.delete(segment.Hash(key), key); err != nil {
			return fmt.Errorf("clear %x/%d: %w", prefix, depth, err)
		}
	}
	return nil
}

// runsIn returns a segment's references to long values.
func (t *Table) runsIn(seg []byte) (runs []run, err error) {
	if t.long() == 0 || segment.Kind(seg) != segment.Records {
		return nil, nil
	}
	var wrong error
	err = segment.Each(seg, func(_ []byte, v segment.Value) bool {
		if v.Flags&segment.Outside == 0 {
			return true
		}
		if len(v.Bytes) != len(run{}) {
			wrong = fmt.Errorf("reference of %d bytes: %w", len(v.Bytes), stateapi.ErrCorrupt)
			return false
		}
		runs = append(runs, run(v.Bytes))
		return true
	})
	return runs, errors.Join(err, wrong)
}

// Free frees the table and its descriptor. The table must not be used afterwards.
func (t *Table) Free() {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	t.save(wordID, 0) // Readers must give up before the first segment goes, or they would find its keys absent.
	// After damage, the remaining memory stays allocated until the arena is adopted or retired.
	_ = t.Clear(0, 0)
	t.arena.FreeDescriptor(t.offset)
}

// Abandon is like Free for a damaged table, but frees only the segments that pass verification. A damaged
// segment may point into another table's memory, so it stays allocated until the arena is adopted or retired.
func (t *Table) Abandon() {
	t.save(wordID, 0) // makes readers open the state again
	if t.abandonSegments() {
		t.Free()
		return
	}
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	t.arena.FreeDescriptor(t.offset)
}

// abandonSegments frees all intact segments, and reports whether there were no others.
func (t *Table) abandonSegments() (sound bool) {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	depth := t.depth()
	if depth > maxDepth {
		return false
	}
	sound = true
	for i := range uint64(1) << depth {
		hash := i << (64 - depth)
		if !t.abandonSegment(hash) {
			sound = false
		}
	}
	return sound
}

// abandonSegment frees the segment for hash if it is intact.
func (t *Table) abandonSegment(hash uint64) (sound bool) {
	var err error
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e := t.entry(hash)
	if e == 0 {
		return true
	}
	depth := depthOf(e)
	if depth > t.depth() {
		return false
	}
	seg := t.segment(e)
	if _, err := t.verifySegment(seg, e, Segment{Prefix: prefixOf(hash, depth), Depth: depth}); err != nil {
		return false
	}
	runs, err := t.runsIn(seg)
	if err != nil {
		return false
	}
	t.drop(e, seg)
	for i := range runs {
		t.giveRun(runs[i][:])
	}
	return true
}

// Verify checks everything in the table.
func (t *Table) Verify() (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	entries, all := 0, 0
	if depth := t.depth(); depth > 0 {
		all = size(directoryLength(depth))
	}
	for e, s := range t.ranges(0, 0) {
		if e == 0 {
			continue
		}
		seg := t.wholeSegment(e)
		n, err := t.verifySegment(seg, e, s)
		if err != nil {
			return fmt.Errorf("segment %x/%d at %x: %w", s.Prefix, s.Depth, offsetOf(e), err)
		}
		entries += segment.Entries(seg)
		all += n
	}
	if stats := t.Stats(); stats.Entries != uint64(entries) || stats.Bytes != uint64(all) {
		return fmt.Errorf("%d entries in %d bytes, descriptor says %d in %d: %w", entries, all, stats.Entries, stats.Bytes, stateapi.ErrCorrupt)
	}
	return nil
}

// verifySegment checks a segment and its long values, and returns the bytes that they occupy in the arena.
func (t *Table) verifySegment(seg []byte, e uint64, s Segment) (bytes int, err error) {
	if err := t.belongs(seg, s.Prefix, s.Depth); err != nil {
		return 0, err
	}
	if !t.same(s.Prefix, s.Depth, e) {
		return 0, fmt.Errorf("directory leads elsewhere from a part of its range: %w", stateapi.ErrCorrupt)
	}
	if segment.Sequence(seg).Load()%2 != 0 {
		return 0, fmt.Errorf("change was not ended: %w", stateapi.ErrCorrupt)
	}
	if err := segment.Verify(seg); err != nil {
		return 0, err
	}
	runs, err := t.runsIn(seg)
	if err != nil {
		return 0, err
	}
	bytes = size(uint64(len(seg)))
	for _, r := range runs {
		if got := checksum(t.arena.Bytes(r.offset(), r.length())); got != r.checksum() {
			return 0, fmt.Errorf("value of %d bytes has checksum %08x, not %08x: %w", r.length(), got, r.checksum(), stateapi.ErrCorrupt)
		}
		bytes += size(r.length())
	}
	return bytes, nil
}

// belongs returns an error unless a segment belongs to this table and has the given hash range.
func (t *Table) belongs(seg []byte, prefix uint64, depth uint8) error {
	if segment.Namespace(seg) != t.id || segment.Prefix(seg) != prefix || segment.Depth(seg) != depth {
		return fmt.Errorf("segment of namespace %x, %x/%d: %w", segment.Namespace(seg), segment.Prefix(seg), segment.Depth(seg), stateapi.ErrCorrupt)
	}
	return nil
}
