// SPDX-License-Identifier: Apache-2.0

// This file grows a large segment of the kind Records without moving its entries one by one.
//
// A segment grows by a sixteenth, and so about eleven times between two splits. An index word holds the offset of its record, so a
// longer segment with the same number of words can be a plain copy. The index therefore grows in larger steps than the records.

package segment

// extendEntries is the number of entries from which a segment's index grows ahead of its records.
const extendEntries = 2 * sampleEntries

// WithSpareIndex gives a large shape of the kind Records half as many index words again, as far as a segment can use and hold them. That
// costs about one byte for each entry on average.
func (s Shape) WithSpareIndex() Shape {
	const useful = MaxEntries*8/7 + MaxEntries/8
	if s.Kind != Records || s.Blocks < extendEntries || s.Blocks >= useful {
		return s
	}
	words := min(s.Blocks+s.Blocks/2, useful)
	if length := roundLength(int(s.Length + 4*(words-s.Blocks))); length <= SlotSize {
		s.Blocks, s.Length = words, length
	}
	return s
}

// Extended returns the shape of a longer copy of a segment that has room for the entries in s, which are its own and a new one. It returns
// false if the segment needs a rebuild instead, because its index is full or a copy would keep too much garbage.
func Extended(seg []byte, s Stats) (Shape, bool) {
	if checkHeader(seg) != nil || Kind(seg) != Records || Entries(seg) < extendEntries || Choose(s).Kind != Records {
		return Shape{}, false
	}
	shape, dead := ShapeOf(seg), int(get32(seg, atDead))
	shape.Length = roundLength(int(recordStart(shape.Blocks)) + dead + grown(s.records))
	fits := s.Entries <= MaxEntries && s.Entries <= int(recordsLimit(shape.Blocks)) && shape.Length <= SlotSize
	return shape, fits && get32(seg, atDeleted) == 0 && dead <= s.records/16 && int(shape.Length) > Length(seg)
}

// Extend copies a segment into an empty one with the same range and the shape that Extended returned.
func Extend(to, from []byte) {
	copy(to[HeaderSize:], from[HeaderSize:get32(from, atUsed)])
	for _, field := range [...]int{atEntries, atUsed, atDead} {
		set32(to, field, get32(from, field))
	}
}
