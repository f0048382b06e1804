// SPDX-License-Identifier: Apache-2.0

package keyed

// This file keeps the panes of one task, and reads their accumulators.
//
// A pane has an open table in memory and segments in the store. Records go only into the table, so processing them never reads the store.
// Each checkpoint writes the tables that have changed. It then either keeps a table, so that the segments just written are its mirrors and
// are replaced the next time, or drops it, so that they become older partial results and the pane continues with an empty table.
//
// The invariant is that a key's accumulator is the merge of the segments that are not mirrors, and then of the table. The store has the same
// with the mirrors in place of the table, so a restore needs only the list of segments. A segment cannot be read until its checkpoint is
// committed, and keeps its bytes in memory until then. A crash before that leaves the segments of the checkpoint before, which are deleted
// in the same batch that adds their replacements.
//
// A task keeps about 400 bytes in memory for each open pane. A sliding window merges all its panes when it fires. Identify needs a pane for
// each millisecond that has records and is not complete.

import (
	"cmp"
	"encoding/binary"
	"fmt"
	"math/bits"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// segment is one entry of the store.
type segment struct {
	// id is 0 if there is no segment.
	id          uint64
	keys, bytes int
	// data is nil once the store has it.
	data []byte
}

// page has the segments for the orders from from up to the next page.
type page struct {
	from uint64
	// segments are sorted by id.
	segments []segment
	mirror   segment
}

type pane[K comparable, A any] struct {
	start int64
	open  partials[K, A]
	// pages is empty if the pane has never been stored. Otherwise the first page begins at 0.
	pages  []page
	lastID uint64
	// updates counts the rows since the last checkpoint, and saved is the size of the table after it.
	updates, saved int64
	// turn is the order from which pages may be compacted at the next checkpoint.
	turn uint64
}

// pageAt returns the index of the page that has an order.
func (p *pane[K, A]) pageAt(order uint64) int {
	i, found := slices.BinarySearchFunc(p.pages, order, func(g page, order uint64) int { return cmp.Compare(g.from, order) })
	if !found {
		i--
	}
	return i
}

func (p *pane[K, A]) pageEnd(i int) uint64 {
	if i+1 < len(p.pages) {
		return p.pages[i+1].from
	}
	return orderEnd
}

// segmentKey is the key of a segment in the store.
type segmentKey [21]byte

func (p *pane[K, A]) key(from, id uint64) (key segmentKey) {
	key[0] = segmentPrefix
	binary.BigEndian.PutUint64(key[1:], uint64(p.start))
	binary.BigEndian.PutUint32(key[9:], uint32(from))
	binary.BigEndian.PutUint64(key[13:], id)
	return key
}

// panes is the state of a window operator.
type panes[K comparable, A any] struct {
	context graph.Context
	lane    *lane[K, A]
	merge   step[A, A]
	clone   func(A) A
	// list is sorted by start, and last is the pane that had the last record.
	list []*pane[K, A]
	last *pane[K, A]
	// obsolete has the segments of the panes that were removed since the last checkpoint.
	obsolete []segmentKey
	// cached is the size of all tables, and grown its growth since the last checkpoint. uncommitted is the size of all segments' data.
	cached, grown, uncommitted int64

	rows   columns[K, A]
	found  []slot
	buffer []byte
	at     slots
}

// search returns the index of the first pane that starts at t or later.
func (s *panes[K, A]) search(t int64) (int, bool) {
	return slices.BinarySearchFunc(s.list, t, func(p *pane[K, A], t int64) int { return cmp.Compare(p.start, t) })
}

func newPane[K comparable, A any](start int64) *pane[K, A] {
	p := &pane[K, A]{start: start}
	p.open.spread = inOrder
	return p
}

// pane returns the pane with the given start, which it creates if necessary.
func (s *panes[K, A]) pane(start int64) *pane[K, A] {
	if s.last == nil || s.last.start != start {
		i, found := s.search(start)
		if !found {
			s.list = slices.Insert(s.list, i, newPane[K, A](start))
		}
		s.last = s.list[i]
	}
	return s.last
}

// updated accounts for rows that were added to a pane's table.
func (s *panes[K, A]) updated(p *pane[K, A], rows int) {
	growth := p.open.measure(s.lane, rows)
	p.updates += int64(rows)
	s.cached += growth
	s.grown += growth
}

// remove removes those of the panes list[from:to] that are done.
func (s *panes[K, A]) remove(from, to int, done func(start int64) bool) {
	kept := to
	for i := to - 1; i >= from; i-- {
		p := s.list[i]
		if !done(p.start) {
			kept--
			s.list[kept] = p
			continue
		}
		s.cached -= p.open.bytes
		s.grown -= p.open.bytes - p.saved
		for _, g := range p.pages {
			for _, x := range g.segments {
				s.obsolete = append(s.obsolete, p.key(g.from, x.id))
			}
			if g.mirror.id != 0 {
				s.obsolete = append(s.obsolete, p.key(g.from, g.mirror.id))
			}
		}
		if p == s.last {
			s.last = nil
		}
	}
	// Moving the panes before the gap is cheap, because windows mostly fire oldest first.
	gap := kept - from
	copy(s.list[gap:], s.list[:from])
	clear(s.list[:gap])
	s.list = s.list[gap:]
}

// rangeEnd returns the end of a range of orders that begins at from, and is small enough to be merged in one step.
func (s *panes[K, A]) rangeEnd(list []*pane[K, A], from uint64) uint64 {
	step := uint64(s.lane.stage.limits.step)
	to := uint64(orderEnd)
	var largest, total uint64
	for _, p := range list {
		largest = max(largest, uint64(p.open.len))
		total += uint64(p.open.len)
		if len(p.pages) == 0 {
			continue
		}
		// A page is always read whole, so a range should not include parts of two. A mirror is not read at all.
		i := p.pageAt(from)
		end := p.pageEnd(i)
		to = min(to, end)
		for _, x := range p.pages[i].segments {
			total += min(uint64(x.keys)*orderEnd/(end-p.pages[i].from), orderEnd)
		}
	}
	// The panes of a sliding window mostly have the same keys, so their total is allowed to be larger.
	width := max(uint64(orderEnd)>>bits.Len64(max(largest, total/16)/step), 1)
	return min(to, (from/width+1)*width)
}

// gather merges the accumulators that a pane has in a range of orders into a table. It leaves the pane unchanged.
func (s *panes[K, A]) gather(into *table[K, A], p *pane[K, A], from, to uint64) error {
	for i := max(p.pageAt(from), 0); i < len(p.pages) && p.pages[i].from < to; i++ {
		if err := s.read(into, p, p.pages[i].from, p.pages[i].segments, from, to); err != nil {
			return err
		}
	}
	s.found = p.open.between(from, to, s.found)
	p.open.copyTo(&s.rows, s.found)
	if err := s.cloneRows(); err != nil {
		return err
	}
	absorb(into, &s.rows, 0, len(s.found), s.merge, &s.at)
	clear(s.rows.values)
	return nil
}

func (s *panes[K, A]) cloneRows() (err error) {
	switch values := s.rows.values; {
	case s.lane.values.Flat:
	case s.clone != nil:
		for i := range values {
			values[i] = s.clone(values[i])
		}
	default:
		if s.buffer, err = s.lane.values.AppendAll(s.buffer[:0], values); err == nil {
			err = atEnd(s.lane.values.DecodeAll(s.buffer, values))
		}
	}
	if err != nil {
		return fmt.Errorf("copy an accumulator: %w", err)
	}
	return nil
}

// read merges the accumulators that segments of one page have in a range of orders into a table.
func (s *panes[K, A]) read(into *table[K, A], p *pane[K, A], pageFrom uint64, segments []segment, from, to uint64) (err error) {
	rows := &s.rows
	for _, x := range segments {
		key, data := p.key(pageFrom, x.id), x.data
		if data == nil {
			if s.buffer, err = mustGet(s.context, s.buffer, key[:]); err != nil {
				return err
			}
			data = s.buffer
		}
		if err := atEnd(s.lane.decodeRows(data, rows, x.keys)); err != nil {
			return fmt.Errorf("decode the state entry %x: %w", key, err)
		}
		n := 0
		for i, order := range rows.orders {
			if uint64(order) >= from && uint64(order) < to {
				rows.keys[n], rows.orders[n], rows.values[n] = rows.keys[i], order, rows.values[i]
				n++
			}
		}
		absorb(into, rows, 0, n, s.merge, &s.at)
		clear(rows.values)
	}
	return nil
}

// restoreSegment notes a segment of the store in byStart, with a page of its own.
func restoreSegment[K comparable, A any](byStart map[int64]*pane[K, A], e storedEntry) error {
	key := e.key
	keys, _, err := e.count()
	if err != nil || len(key) != len(segmentKey{}) {
		return errMalformed
	}
	start, from, id := int64(binary.BigEndian.Uint64(key[1:])), binary.BigEndian.Uint32(key[9:]), binary.BigEndian.Uint64(key[13:])
	if start < -rangeLimit || start > rangeLimit || id == 0 {
		return errMalformed
	}
	p := byStart[start]
	if p == nil {
		p = newPane[K, A](start)
		byStart[start] = p
	}
	p.pages = append(p.pages, page{from: uint64(from), segments: []segment{{id: id, keys: keys, bytes: e.size}}})
	p.lastID = max(p.lastID, id)
	return nil
}

// adopt takes the panes that restoreSegment has collected, and joins the pages that begin at the same order.
func (s *panes[K, A]) adopt(byStart map[int64]*pane[K, A]) {
	for _, p := range byStart {
		slices.SortFunc(p.pages, func(a, b page) int {
			return cmp.Or(cmp.Compare(a.from, b.from), cmp.Compare(a.segments[0].id, b.segments[0].id))
		})
		pages := []page{{}}
		for _, g := range p.pages {
			if last := &pages[len(pages)-1]; last.from == g.from {
				last.segments = append(last.segments, g.segments[0])
			} else {
				pages = append(pages, g)
			}
		}
		p.pages = pages
		s.list = append(s.list, p)
	}
	slices.SortFunc(s.list, func(a, b *pane[K, A]) int { return cmp.Compare(a.start, b.start) })
}
