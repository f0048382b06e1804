// SPDX-License-Identifier: Apache-2.0

// This file has the operations on a segment, which dispatch on its kind.

package segment

import (
	"encoding/binary"
	"fmt"

	"github.com/gust-stream/gust/stateapi"
)

// ErrCorrupt reports that a segment's bytes are invalid.
var ErrCorrupt = fmt.Errorf("damaged segment: %w", stateapi.ErrCorrupt)

// Flags of a value. They need kind Records.
const (
	Deflated = 1 // the bytes are the full length (LEB128) and a deflate stream
	Outside  = 2 // the bytes are a reference: u64 offset, u32 length, u32 CRC-32C
)

// Value is a value in its stored form.
type Value struct {
	Bytes []byte
	Flags byte
}

// Result says what Put did.
type Result uint8

// The results of Put.
const (
	Added    Result = iota
	Replaced        // the key was there
	Full            // nothing changed; the segment must grow
	Unfit           // nothing changed; the entry needs another kind of segment
)

// Undo is called with a range of the segment before Put or Delete shifts the bytes in it. Restoring those bytes
// undoes an interrupted shift. A call with length 0 means that the saved bytes must no longer be restored. The
// caller also discards them when Put or Delete returns.
type Undo func(start, length int)

// Find looks up a key. The value points into seg. If the segment is damaged, the result may be any bytes of
// seg.
func Find(seg []byte, hash uint64, key []byte) (Value, bool) {
	if isFixed8(seg) && len(key) == 8 {
		if at := find8(seg, get32(seg, atBlocks), seg[atDepth], hash, binary.LittleEndian.Uint64(key)); at >= 0 {
			return Value{Bytes: seg[at : at+8 : at+8]}, true
		}
		return Value{}, false
	}
	switch seg[atKind] {
	case Fixed:
		return fixedFind(seg, hash, key)
	case Packed:
		return packedFind(seg, hash, key)
	case Records:
		return recordsFind(seg, hash, key)
	}
	return Value{}, false
}

// Put sets a key's value. Neither the key nor the value may point into seg.
func Put(seg []byte, hash uint64, key []byte, v Value, undo Undo) Result {
	if isFixed8(seg) && len(key) == 8 && len(v.Bytes) == 8 && v.Flags == 0 {
		return put8(seg, hash, binary.LittleEndian.Uint64(key), binary.LittleEndian.Uint64(v.Bytes))
	}
	switch seg[atKind] {
	case Fixed:
		return fixedPut(seg, hash, key, v)
	case Packed:
		return packedPut(seg, hash, key, v, undo)
	case Records:
		return recordsPut(seg, hash, key, v)
	}
	return Unfit
}

// Delete removes a key and reports whether it existed.
func Delete(seg []byte, hash uint64, key []byte, undo Undo) bool {
	switch seg[atKind] {
	case Fixed:
		return fixedDelete(seg, hash, key)
	case Packed:
		return packedDelete(seg, hash, key, undo)
	case Records:
		return recordsDelete(seg, hash, key)
	}
	return false
}

// Each yields every entry, in the order of their places, until yield returns false. Keys and values point into
// seg. If the segment is damaged, Each may return an error, and the entries that it has yielded are only known
// to be within bounds.
func Each(seg []byte, yield func(key []byte, v Value) bool) error {
	if err := checkHeader(seg); err != nil {
		return err
	}
	switch seg[atKind] {
	case Fixed:
		return fixedEach(seg, yield)
	case Packed:
		return packedEach(seg, yield)
	default:
		return recordsEach(seg, yield)
	}
}

// checkHeader returns an error unless the header is valid and everything that it describes is within seg.
func checkHeader(seg []byte) error {
	if len(seg) < HeaderSize {
		return fmt.Errorf("%d bytes: %w", len(seg), ErrCorrupt)
	}
	s := ShapeOf(seg)
	need := uint64(HeaderSize)
	switch s.Kind {
	case Fixed:
		if fixedSlots(s.KeySize, s.ValueSize) == 0 {
			return fmt.Errorf("fixed entries of %d and %d bytes: %w", s.KeySize, s.ValueSize, ErrCorrupt)
		}
		need += uint64(s.Blocks) * BlockSize
	case Packed:
		need += uint64(s.Blocks) * BlockSize
	case Records:
		need += uint64(s.Blocks) * 4
		if used := uint64(get32(seg, atUsed)); used < need || used > uint64(s.Length) {
			return fmt.Errorf("records in use up to %d of %d bytes: %w", used, s.Length, ErrCorrupt)
		}
	default:
		return fmt.Errorf("kind %d: %w", s.Kind, ErrCorrupt)
	}
	if s.Blocks == 0 || need > uint64(s.Length) || int64(s.Length) > int64(len(seg)) || s.Length > SlotSize || Depth(seg) > 64 {
		return fmt.Errorf("kind %d, %d blocks, length %d of %d bytes: %w", s.Kind, s.Blocks, s.Length, len(seg), ErrCorrupt)
	}
	return nil
}
