// SPDX-License-Identifier: Apache-2.0

// This file reads keys and the beginnings of values, at a cost that does not depend on the values' lengths.

package table

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"io"
	"runtime/debug"

	"github.com/klauspost/compress/flate"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// KeysIn is like EachIn, but reads no values.
func (t *Table) KeysIn(hash uint64, yield func(key []byte)) (next uint64, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e, prefix, depth := t.rangeOf(hash)
	if e != 0 {
		err = segment.Each(t.wholeSegment(e), func(key []byte, _ segment.Value) bool {
			yield(key)
			return true
		})
	}
	return after(prefix, depth), err
}

// Peek returns a copy of at most limit bytes from the beginning of a key's value, and the length of the whole value.
func (t *Table) Peek(key []byte, limit int) (head []byte, length int, found bool, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	hash := segment.Hash(key)
	e := t.entry(hash)
	if e == 0 {
		return nil, 0, false, nil
	}
	v, found := segment.Find(t.segment(e), hash, key)
	if !found {
		return nil, 0, false, nil
	}
	b := v.Bytes
	if v.Flags&segment.Outside != 0 {
		if len(b) != len(run{}) {
			return nil, 0, false, fmt.Errorf("reference of %d bytes: %w", len(b), stateapi.ErrCorrupt)
		}
		r := run(b)
		b = t.arena.Bytes(r.offset(), r.length())
	}
	if v.Flags&segment.Deflated == 0 {
		return bytes.Clone(b[:min(len(b), limit)]), len(b), true, nil
	}
	head, length, err = t.inflateHead(b, limit)
	return head, length, err == nil, err
}

func (t *Table) inflateHead(deflated []byte, limit int) (head []byte, length int, err error) {
	whole, n := binary.Uvarint(deflated)
	if n <= 0 || whole > MaxValue {
		return nil, 0, fmt.Errorf("deflated value has length %d: %w", whole, stateapi.ErrCorrupt)
	}
	length = int(whole)
	if length <= limit {
		head, err = t.plain(nil, segment.Value{Bytes: deflated, Flags: segment.Deflated})
		return head, length, err
	}
	head = make([]byte, limit)
	if _, err := io.ReadFull(flate.NewReader(bytes.NewReader(deflated[n:])), head); err != nil {
		return nil, 0, fmt.Errorf("inflate value: %w: %w", err, stateapi.ErrCorrupt)
	}
	return head, length, nil
}
