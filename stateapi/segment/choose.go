// SPDX-License-Identifier: Apache-2.0

// This file chooses the kind and the size of a segment for its entries.

package segment

// Stats summarizes a set of entries. The zero value is the empty set.
type Stats struct {
	Entries int

	packed, records    int // bytes that the entries would occupy in those kinds
	largest            int // size of the largest entry in kind Packed
	keySize, valueSize int // sizes common to all entries, unless mixed is set
	mixed              bool
	recordsOnly        bool // an entry has flags, or the sizes of the entries are unknown
}

// Add counts an entry.
func (s *Stats) Add(keyLength, valueLength int, flags byte) {
	if s.Entries == 0 {
		*s = statsOf(1, keyLength, valueLength, flags)
		return
	}
	size := packedSize(keyLength, valueLength)
	s.Entries++
	s.packed += size
	s.records += recordSize(keyLength, valueLength)
	s.largest = max(s.largest, size)
	s.mixed = s.mixed || s.keySize != keyLength || s.valueSize != valueLength
	s.recordsOnly = s.recordsOnly || flags != 0
}

// statsOf returns the Stats of a number of entries that all have the same sizes.
func statsOf(entries, keyLength, valueLength int, flags byte) Stats {
	size := packedSize(keyLength, valueLength)
	return Stats{
		Entries: entries,
		packed:  entries * size, records: entries * recordSize(keyLength, valueLength), largest: size,
		keySize: keyLength, valueSize: valueLength, recordsOnly: flags != 0,
	}
}

// AddAll counts the entries of another segment.
func (s *Stats) AddAll(o Stats) {
	if o.Entries == 0 {
		return
	}
	if s.Entries == 0 {
		*s = o
		return
	}
	s.mixed = s.mixed || o.mixed || s.keySize != o.keySize || s.valueSize != o.valueSize
	s.Entries += o.Entries
	s.packed += o.packed
	s.records += o.records
	s.largest = max(s.largest, o.largest)
	s.recordsOnly = s.recordsOnly || o.recordsOnly
}

// Scaled returns the Stats of a given number of entries that are like these.
func (s *Stats) Scaled(entries int) Stats {
	scaled, n := *s, max(s.Entries, 1)
	scaled.Entries, scaled.packed, scaled.records = entries, s.packed*entries/n, s.records*entries/n
	return scaled
}

// Measure returns the Stats of a segment's entries.
func Measure(seg []byte) (Stats, error) {
	if err := checkHeader(seg); err != nil {
		return Stats{}, err
	}
	if Kind(seg) == Fixed {
		return statsOf(Entries(seg), int(seg[atKeySize]), int(seg[atValueSize]), 0), nil
	}
	var s Stats
	err := Each(seg, func(key []byte, v Value) bool {
		s.Add(len(key), len(v.Bytes), v.Flags)
		return true
	})
	return s, err
}

// sampleEntries is the number of entries that show whether the kind Records still suits a segment.
const sampleEntries = 256

// MeasureToGrow is Measure for a segment that is full. If the segment has the kind Records, and a sample of its entries needs that kind
// too, it does not read the other entries.
func MeasureToGrow(seg []byte) (Stats, error) {
	if checkHeader(seg) != nil || Kind(seg) != Records || Entries(seg) < 2*sampleEntries {
		return Measure(seg)
	}
	touch(seg[:get32(seg, atUsed)])
	var sample Stats
	err := recordsEach(seg, func(key []byte, v Value) bool {
		sample.Add(len(key), len(v.Bytes), v.Flags)
		return sample.Entries < sampleEntries
	})
	if err != nil || liveRecordBytes(seg) <= 0 || Choose(sample).Kind != Records {
		return Measure(seg)
	}
	return Stats{Entries: Entries(seg), records: liveRecordBytes(seg), recordsOnly: true}, nil
}

// MeasureHalves returns the Stats of the two segments into which the next hash bit would split this one.
func MeasureHalves(seg []byte) (halves [2]Stats, err error) {
	if err := checkHeader(seg); err != nil {
		return halves, err
	}
	depth := Depth(seg)
	if depth >= 64 {
		return halves, nil
	}
	if Kind(seg) == Fixed {
		var entries [2]int
		err := fixedEach(seg, func(key []byte, _ Value) bool {
			entries[Hash(key)<<depth>>63]++
			return true
		})
		for i := range halves {
			halves[i] = statsOf(entries[i], int(seg[atKeySize]), int(seg[atValueSize]), 0)
		}
		return halves, err
	}
	err = Each(seg, func(key []byte, v Value) bool {
		halves[Hash(key)<<depth>>63].Add(len(key), len(v.Bytes), v.Flags)
		return true
	})
	return halves, err
}

// A segment's length is a multiple of grain, or of page once it reaches wholePages.
const (
	grain      = 64
	page       = 4096
	wholePages = 32 << 10
)

func roundLength(n int) uint32 {
	if n >= wholePages {
		return uint32((n + page - 1) / page * page)
	}
	return uint32((n + grain - 1) / grain * grain)
}

// grown returns n plus a sixteenth as room to grow, before any rounding.
func grown(n int) int { return n + n/16 + 1 }

const (
	fixedMinSlots = 3  // with fewer slots in a block, searches get long
	fixedGrowth   = 10 // Fixed grows by a tenth, which keeps an entry of 24 bytes below 32
	fixedWorth    = 20 // Fixed is faster, so it may be a twentieth larger than the best other kind
)

// Choose returns the kind and the size for the given entries, with room to grow. If there are more than
// MaxEntries, or the length exceeds SlotSize, the caller must split the segment.
func Choose(s Stats) Shape {
	best := chooseRecords(s)
	if s.recordsOnly {
		return best
	}
	if s.largest <= packedLargest {
		if p := choosePacked(s); p.Length <= best.Length {
			best = p
		}
	}
	if s.Entries > 0 && !s.mixed && s.largest <= BlockSize/fixedMinSlots && fixedSlots(uint8(s.keySize), uint8(s.valueSize)) >= fixedMinSlots {
		if f := chooseFixed(s); f.Length <= best.Length+best.Length/fixedWorth {
			best = onLadder(f, s.Entries)
		}
	}
	return best
}

// onLadder gives a large segment of 8-byte keys and values one of four sizes, evenly spaced between half of
// MaxEntries and all of it. Growing by tenths would take seven rebuilds between two splits, and the room from
// the last would never be used. With four sizes, fewer than one insert in a thousand causes a rebuild.
func onLadder(shape Shape, entries int) Shape {
	if shape.KeySize != 8 || shape.ValueSize != 8 || grown(entries) < MaxEntries/2 || entries > MaxEntries {
		return shape
	}
	for _, pages := range [...]uint32{lowestRung, 25, 30, 36} {
		shape.Length, shape.Blocks = pages*page, (pages*page-HeaderSize)/BlockSize
		if int(limit8(shape.Blocks)) >= grown(entries) {
			break
		}
	}
	return shape
}

const (
	lowestRung  = 21 // pages
	ladderSlack = 12 // replaces fixedSlack, so that an entry still takes under 22 bytes after a large step
)

// limit8 is fixedLimit for keys and values of 8 bytes.
func limit8(blocks uint32) uint32 {
	if blocks < (lowestRung*page-HeaderSize)/BlockSize {
		return fixedLimit(blocks, slots8)
	}
	return blocks * slots8 * (256 - ladderSlack) / 256
}

func blocksShape(kind uint8, blocks int) Shape {
	length := roundLength(HeaderSize + blocks*BlockSize)
	return Shape{Kind: kind, Blocks: (length - HeaderSize) / BlockSize, Length: length}
}

func chooseFixed(s Stats) Shape {
	slots := fixedSlots(uint8(s.keySize), uint8(s.valueSize))
	shape := blocksShape(Fixed, divideUp((s.Entries+s.Entries/fixedGrowth+1)*256, slots*(256-fixedSlack)))
	shape.KeySize, shape.ValueSize = uint8(s.keySize), uint8(s.valueSize)
	return shape
}

func choosePacked(s Stats) Shape {
	if s.packed <= packedRoom {
		return blocksShape(Packed, 1)
	}
	return blocksShape(Packed, divideUp(grown(s.packed)*256, (packedRoom-s.packed/s.Entries/2)*(256-packedSlack)))
}

func chooseRecords(s Stats) Shape {
	words := divideUp(grown(s.Entries)*8, 7) + 1
	length := roundLength(HeaderSize + 4*words + grown(s.records))
	return Shape{Kind: Records, Blocks: uint32(words), Length: length}
}

func divideUp(a, b int) int { return (a + b - 1) / b }

// Larger returns a shape with a sixteenth more room, for when a rebuild finds the current shape too small.
func (s Shape) Larger() Shape {
	if s.Kind == Records {
		words := grown(int(s.Blocks)) + 1
		s.Length = roundLength(grown(int(s.Length)) + 4*(words-int(s.Blocks)))
		s.Blocks = uint32(words)
		return s
	}
	larger := blocksShape(s.Kind, grown(int(s.Blocks)))
	larger.KeySize, larger.ValueSize = s.KeySize, s.ValueSize
	return larger
}

// Sparse reports whether a rebuild would free at least a quarter of the segment.
func Sparse(seg []byte) bool {
	var want Shape
	s := Stats{Entries: Entries(seg), keySize: int(seg[atKeySize]), valueSize: int(seg[atValueSize])}
	switch Kind(seg) {
	case Fixed:
		want = chooseFixed(s)
	case Packed:
		if s.packed = int(get32(seg, atUsed)); s.Entries == 0 {
			s.Entries, s.packed = 1, 0
		}
		want = choosePacked(s)
	default:
		s.records = liveRecordBytes(seg)
		want = chooseRecords(s)
	}
	return uint64(want.Length)*4 <= uint64(Length(seg))*3
}
