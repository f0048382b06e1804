// SPDX-License-Identifier: Apache-2.0

// This file opens the tables of an adopted arena, and repairs what a killed writer has left unfinished.

package table

import (
	"fmt"
	"runtime/debug"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Open opens the table at a descriptor of an arena that is being adopted, and claims its memory. It must be
// called before the arena's Sweep.
//
// The previous writer may have been killed at any instruction, which can leave three things unfinished:
//
//  1. An update of several directory entries, in a split or a merge. Open completes or undoes it.
//  2. A change within a segment, which shows as an odd sequence number. Open restores the bytes in the undo
//     record, if there is one, and recounts the entries.
//  3. A batch. The table's position advances only after a whole batch, so the store applies it again from the
//     journal.
//
// Open does not validate the content of the other segments; Verify does.
func Open(a *arena.Arena, offset uint64, options *Options) (t *Table, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	t = newTable(a, offset, options)
	if err := t.open(); err != nil {
		return nil, fmt.Errorf("open table at %x: %w", offset, err)
	}
	return t, nil
}

func (t *Table) open() error {
	t.id = t.words[wordID].Load()
	d := t.words[wordDirectory].Load()
	depth := depthOf(d)
	if t.id == 0 || depth > maxDepth {
		return fmt.Errorf("namespace %x, directory of depth %d: %w", t.id, depth, stateapi.ErrCorrupt)
	}
	t.words[wordBytes].Store(0)
	t.words[wordEntries].Store(0)
	if depth > 0 {
		if err := t.claim(offsetOf(d), directoryLength(depth)); err != nil {
			return fmt.Errorf("directory: %w", err)
		}
		if err := t.repairDirectory(); err != nil {
			return fmt.Errorf("directory: %w", err)
		}
	}
	long := 0
	for e, s := range t.ranges(0, 0) {
		if e == 0 {
			continue
		}
		n, err := t.adoptSegment(e, s)
		if err != nil {
			return fmt.Errorf("segment %x/%d at %x: %w", s.Prefix, s.Depth, offsetOf(e), err)
		}
		long += n
	}
	t.words[wordShards].Store(t.words[wordShards].Load()&(1<<32-1) | uint64(long)<<32)
	return nil
}

func (t *Table) claim(offset, length uint64) error {
	if err := t.arena.Claim(offset, length); err != nil {
		return err
	}
	t.count(wordBytes, size(length))
	return nil
}

// repairDirectory completes or undoes an interrupted update of several directory entries. Where the ranges of
// two segments overlap, it keeps the wider one, which has all the entries: that is the new segment of a merge,
// or the old one of a split.
func (t *Table) repairDirectory() error {
	d := t.words[wordDirectory].Load()
	depth, first := depthOf(d), offsetOf(d)
	n, last := uint64(1)<<depth, uint64(0)
	for i := range n {
		e := t.arena.Word(first + 8*i).Load()
		if e == 0 || e == last && i > 0 {
			last = e
			continue
		}
		last = e
		if depthOf(e) > depth || offsetOf(e) == 0 {
			return fmt.Errorf("entry %x in a directory of depth %d: %w", e, depth, stateapi.ErrCorrupt)
		}
		width := uint64(1) << (depth - depthOf(e))
		start := i &^ (width - 1)
		for j := start; j < start+width; j++ {
			word := t.arena.Word(first + 8*j)
			other := word.Load()
			if other != 0 && other != e && depthOf(other) < depthOf(e) {
				break // the wider segment wins, in an earlier or a later iteration
			}
			word.Store(e)
		}
	}
	return nil
}

// adoptSegment claims a segment and its long values, and returns the number of those values.
func (t *Table) adoptSegment(e uint64, s Segment) (long int, err error) {
	offset := offsetOf(e)
	if offset%segment.HeaderSize != 0 {
		return 0, fmt.Errorf("not at a multiple of %d: %w", segment.HeaderSize, stateapi.ErrCorrupt)
	}
	header, err := t.arena.Peek(offset, segment.HeaderSize)
	if err != nil {
		return 0, err
	}
	length := segment.Length(header)
	if length < segment.HeaderSize || uint64(length) > arena.Slot-offset%arena.Slot {
		return 0, fmt.Errorf("length %d: %w", length, stateapi.ErrCorrupt)
	}
	if err := t.claim(offset, uint64(length)); err != nil {
		return 0, err
	}
	t.arena.WillRead(offset, uint64(length))
	seg := t.arena.Bytes(offset, uint64(length))
	if err := t.belongs(seg, s.Prefix, s.Depth); err != nil {
		return 0, err
	}
	t.arena.PastSequence(segment.Sequence(seg).Load())
	if err := t.repairSegment(offset, seg); err != nil {
		return 0, err
	}
	t.count(wordEntries, segment.Entries(seg))
	runs, err := t.runsIn(seg)
	if err != nil {
		return 0, err
	}
	for _, r := range runs {
		if err := t.claim(r.offset(), r.length()); err != nil {
			return 0, fmt.Errorf("value outside: %w", err)
		}
	}
	return len(runs), nil
}

// repairSegment checks a segment's header, and repairs the segment if a writer was killed while changing it.
func (t *Table) repairSegment(offset uint64, seg []byte) error {
	number := segment.Sequence(seg)
	if number.Load()%2 == 0 {
		return segment.Each(seg, func([]byte, segment.Value) bool { return false })
	}
	if start, saved, ok := t.arena.Saved(offset); ok {
		if start < segment.HeaderSize || start > len(seg) || len(saved) > len(seg)-start {
			return fmt.Errorf("%d saved bytes at %d of %d: %w", len(saved), start, len(seg), stateapi.ErrCorrupt)
		}
		copy(seg[start:], saved)
	}
	if err := segment.Repair(seg); err != nil {
		return fmt.Errorf("repair: %w", err)
	}
	number.Add(1)
	return nil
}
