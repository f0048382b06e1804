// SPDX-License-Identifier: Apache-2.0

// This file copies whole segments out of a table that another process writes.

package table

import (
	"bytes"
	"runtime/debug"

	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Page is a copy of a segment.
type Page struct {
	segment []byte // empty if the range has no segment
	from    uint64
}

// CopyPage copies the entries from the hash cursor to the end of its segment. It returns the first hash after them, or 0 at the end of the
// table. After any error, the caller should ask the state server.
func (r *Reader) CopyPage(cursor uint64) (p Page, next uint64, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	p.from = cursor
	directory := r.words[wordDirectory].Load()
	depth := depthOf(directory)
	at := &r.words[wordDirectory]
	if depth > 0 {
		at = r.view.Word(offsetOf(directory) + 8*(cursor>>(64-depth)))
	}
	if at == nil || r.gone() {
		return Page{}, 0, ErrBusy
	}
	e := at.Load()
	if offsetOf(e) != 0 {
		depth = depthOf(e)
		if !r.copySegment(&p, e, cursor) {
			return Page{}, 0, ErrBusy
		}
	}
	fence()
	if at.Load() != e || r.words[wordDirectory].Load() != directory || r.gone() {
		return Page{}, 0, ErrBusy
	}
	return p, after(prefixOf(cursor, depth), depth), nil
}

// copySegment reports whether it has copied the segment of the directory entry e while that did not change.
func (r *Reader) copySegment(p *Page, e, hash uint64) bool {
	offset := offsetOf(e)
	seg := r.view.Bytes(offset, arena.Slot-offset%arena.Slot)
	if len(seg) < segment.HeaderSize || offset%segment.HeaderSize != 0 {
		return false
	}
	number := segment.Sequence(seg)
	before := number.Load()
	length := segment.Length(seg)
	if before%2 != 0 || length < segment.HeaderSize || length > len(seg) {
		return false
	}
	r.view.WillRead(offset, uint64(length))
	p.segment = bytes.Clone(seg[:length])
	fence()
	return number.Load() == before && r.belongs(p.segment, hash, depthOf(e))
}

// Each yields the page's entries until yield returns false. A long or compressed value is not in the page: plain is then false, and the
// caller must get the value by its key.
func (p *Page) Each(yield func(key, value []byte, plain bool) bool) error {
	if len(p.segment) == 0 {
		return nil
	}
	whole := p.from <= segment.Prefix(p.segment)
	return segment.Each(p.segment, func(key []byte, v segment.Value) bool {
		if !whole && segment.Hash(key) < p.from {
			return true
		}
		return yield(key, v.Bytes, v.Flags == 0)
	})
}
