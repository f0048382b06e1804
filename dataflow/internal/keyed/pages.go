// SPDX-License-Identifier: Apache-2.0

package keyed

// This file writes panes into checkpoints, and compacts and splits their pages. panes.go has the invariant.

import (
	"bytes"
	"fmt"
	"math/bits"
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

const (
	// A table is kept after a checkpoint if it is smaller than keepBytes, plus keepBytesPerUpdate for each row that it has received since the
	// one before. The cost of writing it whole again is then proportional to the input.
	keepBytes          = 4 << 10
	keepBytesPerUpdate = 128
	// maxKeptBytes limits the tables that a task keeps, so that its checkpoint stays well below the store's limit for one batch.
	maxKeptBytes = 32 << 20
	// maxSegments is the number of segments at which a page is compacted, even if the newer ones are small.
	maxSegments = 8
)

// snapshot writes the panes that have changed, and drops tables until the rest take at most half of the task's memory.
func (s *panes[K, A]) snapshot(changes *stateapi.Batch) error {
	for i := range s.obsolete {
		changes.Delete(s.obsolete[i][:])
	}
	s.obsolete, s.grown = nil, 0
	budget := min(s.context.Memory()/2, maxKeptBytes)
	for _, p := range s.list {
		if p.updates == 0 && (s.cached > budget || p.open.len == 0) {
			s.drop(p)
		}
	}
	w := paneWriter[K, A]{panes: s, changes: changes, merged: table[K, A]{spread: mergeSpread}}
	for _, p := range s.list {
		if p.updates == 0 {
			continue
		}
		w.p, w.keep = p, s.cached <= budget && p.open.bytes <= keepBytes+keepBytesPerUpdate*p.updates
		if err := w.write(); err != nil {
			return err
		}
		if !w.keep {
			s.drop(p)
		}
		p.updates, p.saved = 0, p.open.bytes
	}
	return nil
}

// drop empties a table whose contents are in segments. Only the pane that is receiving records keeps the memory.
func (s *panes[K, A]) drop(p *pane[K, A]) {
	for i := range p.pages {
		if g := &p.pages[i]; g.mirror.id != 0 {
			g.segments, g.mirror = append(g.segments, g.mirror), segment{}
		}
	}
	s.cached -= p.open.bytes
	if p.saved = 0; p == s.last && p.updates > 0 {
		p.open.reset()
	} else {
		p.open = partials[K, A]{spread: inOrder}
	}
}

// committed releases the bytes of the segments that can now be read from the store.
func (s *panes[K, A]) committed() {
	if s.uncommitted == 0 {
		return
	}
	s.uncommitted = 0
	for _, p := range s.list {
		for _, g := range p.pages {
			for i := range g.segments {
				g.segments[i].data = nil
			}
		}
	}
}

// paneWriter writes panes into one checkpoint.
type paneWriter[K comparable, A any] struct {
	*panes[K, A]
	changes *stateapi.Batch
	// p is the pane that is being written, keep says that its table will be kept, and pages collects its new pages.
	p     *pane[K, A]
	keep  bool
	pages []page
	// merged has the contents of the segments that are being replaced.
	merged table[K, A]
	// older and newer are the encodings of a range of merged and of the pane's table.
	older, newer encoded[K]
}

// encoded is the value of a segment that has not been written yet.
type encoded[K comparable] struct {
	data []byte
	keys int
	// first is one of the keys, for an error message.
	first K
}

func (w *paneWriter[K, A]) encode(into *encoded[K], t *table[K, A], from, to uint64) (err error) {
	w.found = t.between(from, to, w.found)
	if into.keys, into.data = len(w.found), into.data[:0]; into.keys == 0 {
		return nil
	}
	t.copyTo(&w.rows, w.found)
	into.first = w.rows.keys[0]
	if into.data, err = w.lane.appendRows(into.data, &w.rows); err != nil {
		return fmt.Errorf("encode an accumulator: %w", err)
	}
	clear(w.rows.values)
	return nil
}

// write adds the table's entries to each page that has any. Pages fill up at the same rate, so compacting all that are due would rewrite
// the whole pane in one checkpoint. Compaction therefore has a credit in proportion to the table's size, and pages take turns.
func (w *paneWriter[K, A]) write() error {
	p, pageBytes := w.p, w.lane.stage.limits.pageBytes
	if len(p.pages) == 0 {
		p.pages = []page{{}}
	}
	credit, turn := 2*p.open.bytes, p.turn
	p.turn, w.pages = 0, make([]page, 0, len(p.pages))
	for i, g := range p.pages {
		to := p.pageEnd(i)
		if err := w.encode(&w.newer, &p.open.table, g.from, to); err != nil {
			return err
		}
		if w.newer.keys == 0 {
			w.pages = append(w.pages, g)
			continue
		}
		first, split := len(g.segments), false
		if credit > 0 && g.from >= turn || len(w.newer.data) > 2*pageBytes {
			first, split = g.plan(len(w.newer.data), w.newer.keys, pageBytes)
		}
		for _, x := range g.segments[first:] {
			if credit > 0 && credit <= int64(x.bytes) {
				p.turn = to % orderEnd
			}
			credit -= int64(x.bytes)
		}
		if err := w.replace(g, to, first, split); err != nil {
			return err
		}
	}
	p.pages = w.pages
	return nil
}

// plan returns the first of the segments that should be merged before one is added, and whether the page may have to be split.
// A segment is merged only with at least as many newer bytes, so each accumulator is rewritten a logarithmic number of times.
func (g page) plan(addedBytes, addedKeys, pageBytes int) (first int, split bool) {
	first = len(g.segments)
	total, keys := 0, addedKeys
	for i, x := range slices.Backward(g.segments) {
		if x.bytes <= total {
			first = i
		}
		total, keys = total+x.bytes, max(keys, x.keys)
	}
	switch {
	case total+addedBytes > 2*pageBytes && keys > 1:
		return 0, true
	case len(g.segments) >= maxSegments, len(g.segments) > 0 && total >= 3*g.segments[0].bytes:
		return first, false
	}
	return len(g.segments), false
}

// replace merges a page's segments from first on, deletes them and its mirror, and writes the result and w.newer.
func (w *paneWriter[K, A]) replace(g page, to uint64, first int, split bool) error {
	defer w.merged.reset()
	if err := w.read(&w.merged, w.p, g.from, g.segments[first:], g.from, to); err != nil {
		return err
	}
	for _, x := range g.segments[first:] {
		key := w.p.key(g.from, x.id)
		w.changes.Delete(key[:])
	}
	if g.mirror.id != 0 {
		key := w.p.key(g.from, g.mirror.id)
		w.changes.Delete(key[:])
	}
	return w.place(page{from: g.from, segments: g.segments[:first]}, to, split)
}

// place adds the page's range of w.merged, and then w.newer, to a page. With split, the page is empty and is divided if they are too large.
func (w *paneWriter[K, A]) place(g page, to uint64, split bool) error {
	if err := w.encode(&w.older, &w.merged, g.from, to); err != nil {
		return err
	}
	size, pageBytes := len(w.older.data)+len(w.newer.data), w.lane.stage.limits.pageBytes
	if keys := max(w.older.keys, w.newer.keys); split && size > pageBytes && keys > 1 && to-g.from > 1 {
		parts := min(uint64(1)<<bits.Len(uint(min(size*3/2/pageBytes, keys-1))), to-g.from)
		for i := range parts {
			from, end := g.from+(to-g.from)*i/parts, g.from+(to-g.from)*(i+1)/parts
			if err := w.encode(&w.newer, &w.p.open.table, from, end); err != nil {
				return err
			}
			if err := w.place(page{from: from}, end, true); err != nil {
				return err
			}
		}
		return nil
	}
	if err := w.put(&g, &w.older, false); err != nil {
		return err
	}
	err := w.put(&g, &w.newer, w.keep)
	w.pages = append(w.pages, g)
	return err
}

func (w *paneWriter[K, A]) put(g *page, e *encoded[K], mirror bool) error {
	if e.keys == 0 {
		return nil
	}
	w.p.lastID++
	x := segment{id: w.p.lastID, keys: e.keys, bytes: len(e.data)}
	if mirror {
		g.mirror = x
	} else {
		x.data = bytes.Clone(e.data)
		g.segments = append(g.segments, x)
		w.uncommitted += int64(x.bytes)
	}
	key := w.p.key(g.from, x.id)
	return putState(w.changes, key[:], e.data, &e.first)
}
