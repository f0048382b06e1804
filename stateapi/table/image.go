// SPDX-License-Identifier: Apache-2.0

// This file exports and installs images of segments. An image consists of the segment's bytes with a checksum,
// followed by its long values in the order of their entries. In an image, a reference to a long value holds its
// offset in the image instead of that in the arena.

package table

import (
	"encoding/binary"
	"errors"
	"fmt"
	"runtime/debug"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Image is a segment in the form in which it is stored in snapshots and sent to other machines.
type Image struct {
	Segment
	Bytes []byte
}

// Image appends the image of the segment for hash to dst. If the range around hash has no segment, ok is false
// and the result only describes that range.
func (t *Table) Image(dst []byte, hash uint64) (image Image, ok bool, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	e, prefix, depth := t.rangeOf(hash)
	image = Image{Prefix: prefix, Depth: depth, Next: after(prefix, depth), Bytes: dst}
	if e == 0 {
		return image, false, nil
	}
	seg := t.wholeSegment(e)
	image.Position = segment.Position(seg)
	start := len(dst)
	dst = append(dst, seg...)
	runs, err := t.runsIn(seg)
	if err != nil {
		return image, false, fmt.Errorf("image of %x/%d: %w", prefix, depth, err)
	}
	places := make([]uint64, len(runs))
	for i := range runs {
		places[i] = uint64(len(dst) - start)
		t.arena.WillRead(runs[i].offset(), runs[i].length())
		dst = append(dst, t.arena.Bytes(runs[i].offset(), runs[i].length())...)
	}
	if err := replace(dst[start:start+len(seg)], places); err != nil {
		return image, false, fmt.Errorf("image of %x/%d: %w", prefix, depth, err)
	}
	segment.Seal(dst[start : start+len(seg)])
	image.Bytes = dst
	return image, true, nil
}

// replace sets the offsets in a segment's references to long values, in the order of the entries.
func replace(seg []byte, places []uint64) error {
	if len(places) == 0 {
		return nil
	}
	return segment.Each(seg, func(_ []byte, v segment.Value) bool {
		if v.Flags&segment.Outside != 0 && len(places) > 0 {
			binary.LittleEndian.PutUint64(v.Bytes, places[0])
			places = places[1:]
		}
		return true
	})
}

// CheckImage fully validates an image from any source, and describes its segment.
func CheckImage(image []byte) (Segment, error) {
	s, _, err := checkImage(image, false)
	return s, err
}

// checkImage is like CheckImage, and also returns the image's references to long values. If before is set, the
// image was fully validated before it was written, and only its checksums are verified.
func checkImage(image []byte, before bool) (s Segment, runs []run, err error) {
	if err := segment.CheckSum(image); err != nil {
		return s, nil, fmt.Errorf("image: %w: %w", err, stateapi.ErrCorrupt)
	}
	seg := image[:segment.Length(image)]
	outside := false
	if !before {
		if outside, err = segment.VerifyOutside(seg); err != nil {
			return s, nil, fmt.Errorf("image: %w: %w", err, stateapi.ErrCorrupt)
		}
	}
	s = Segment{Prefix: segment.Prefix(seg), Depth: segment.Depth(seg), Position: segment.Position(seg)}
	s.Next = after(s.Prefix, s.Depth)
	if !outside && len(image) == len(seg) {
		return s, nil, nil
	}
	at := uint64(len(seg))
	err = segment.Each(seg, func(_ []byte, v segment.Value) bool {
		if v.Flags&segment.Outside == 0 {
			return true
		}
		if len(v.Bytes) != len(run{}) {
			return false
		}
		r := run(v.Bytes)
		if r.offset() != at || r.length() > uint64(len(image))-at || r.length() > MaxValue || checksum(image[at:at+r.length()]) != r.checksum() {
			return false
		}
		runs = append(runs, r)
		at += r.length()
		return true
	})
	if err == nil && at != uint64(len(image)) {
		err = fmt.Errorf("values behind the segment end at %d of %d bytes: %w", at, len(image), stateapi.ErrCorrupt)
	}
	if err != nil {
		return s, nil, fmt.Errorf("image: %w", err)
	}
	return s, runs, nil
}

// Install adds the entries of an image to the table. It copies the segment as a whole if the table has nothing
// in its range, and otherwise inserts the entries one by one.
func (t *Table) Install(image []byte) error { return t.install(image, 0, 0, false) }

// InstallOwn is a much faster Install for an image that passed CheckImage before it was written to the local
// disk.
func (t *Table) InstallOwn(image []byte) error { return t.install(image, 0, 0, true) }

// InstallIn is like Install, but adds only the entries whose hash begins with the first depth bits of prefix.
func (t *Table) InstallIn(image []byte, prefix uint64, depth uint8) error {
	return t.install(image, prefix, depth, false)
}

func (t *Table) install(image []byte, prefix uint64, depth uint8, before bool) error {
	v, err := validate(image, before)
	if err != nil {
		return err
	}
	return t.InstallValid(v, prefix, depth)
}

// ValidImage is an image that has passed Validate.
type ValidImage struct {
	image   []byte
	segment Segment
	runs    []run
}

// Validate is the part of InstallIn that needs no table, so that many images can be validated in parallel. The
// image must not change until it is installed.
func Validate(image []byte) (ValidImage, error) { return validate(image, false) }

// ValidateOwn is a much faster Validate for an image that passed CheckImage before it was written, on this machine or on another one of
// its cluster. It verifies only the checksums.
func ValidateOwn(image []byte) (ValidImage, error) {
	v, err := validate(image, true)
	if err == nil && segment.Kind(image) == segment.Records {
		err = checkLongValues(image[:segment.Length(image)], len(v.runs))
	}
	return v, err
}

// checkLongValues refuses a segment that refers to more long values than its image has. No checksum covers the length of an image in a
// replica's file, so a flipped bit can cut them off.
func checkLongValues(seg []byte, have int) error {
	references, err := segment.CountOutside(seg)
	if err == nil && references != have {
		return fmt.Errorf("image: it has %d of its %d long values: %w", have, references, stateapi.ErrCorrupt)
	}
	return err
}

func validate(image []byte, before bool) (v ValidImage, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	v.image = image
	v.segment, v.runs, err = checkImage(image, before)
	return v, err
}

// InstallValid is InstallIn for an image that has been validated.
func (t *Table) InstallValid(v ValidImage, prefix uint64, depth uint8) (err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	image, s, runs := v.image, v.segment, v.runs
	if s.Depth >= depth && !within(s.Prefix, prefix, depth) {
		return nil
	}
	if s.Depth >= depth && s.Depth <= maxDepth && segment.Entries(image) > 0 && t.hasNone(s.Prefix, s.Depth) {
		return t.installWhole(image, s, runs)
	}
	return t.installEntries(image, prefix, depth)
}

// hasNone reports whether a hash range has no segments.
func (t *Table) hasNone(prefix uint64, depth uint8) bool {
	for e := range t.ranges(prefix, depth) {
		if e != 0 {
			return false
		}
	}
	return true
}

// installWhole copies an image into the table as one segment.
func (t *Table) installWhole(image []byte, s Segment, runs []run) error {
	for t.depth() < s.Depth {
		if err := t.double(); err != nil {
			return err
		}
	}
	from := image[:segment.Length(image)]
	offset, err := t.arena.AllocUntouched(uint64(len(from)))
	if err != nil {
		return fmt.Errorf("segment: %w", err)
	}
	t.count(wordBytes, size(uint64(len(from))))
	seg := t.unfinished(offset, uint64(len(from)))
	places := make([]uint64, 0, len(runs))
	for _, r := range runs {
		var taken run
		if err = t.takeRun(&taken, image[r.offset():r.offset()+r.length()]); err != nil {
			break
		}
		places = append(places, taken.offset())
	}
	if err == nil {
		err = t.arena.Fill(offset+8, from[8:])
	}
	if err == nil {
		segment.SetNamespace(seg, t.id)
		err = replace(seg, places)
	}
	if err != nil {
		for i, place := range places {
			t.give(place, runs[i].length())
			t.countLong(-1)
		}
		t.give(offset, uint64(len(seg)))
		return err
	}
	clear(seg[60:64])
	finish(seg)
	t.set(s.Prefix, s.Depth, entryOf(s.Depth, offset))
	t.count(wordEntries, segment.Entries(seg))
	return nil
}

// installEntries inserts, one by one, the entries of an image that are in the given hash range.
func (t *Table) installEntries(image []byte, prefix uint64, depth uint8) error {
	// The segments may already have later changes of other hash ranges. With the image's position, a snapshot would take them for unchanged.
	c := change{t: t, position: max(segment.Position(image), t.Position())}
	defer c.close()
	var wrong error
	err := segment.Each(image[:segment.Length(image)], func(key []byte, v segment.Value) bool {
		hash := segment.Hash(key)
		if !within(hash, prefix, depth) {
			return true
		}
		if v.Flags&segment.Outside != 0 {
			r, taken := run(v.Bytes), run{}
			if wrong = t.takeRun(&taken, image[r.offset():r.offset()+r.length()]); wrong != nil {
				return false
			}
			v.Bytes = taken[:]
		}
		if wrong = c.insert(hash, key, v); wrong != nil && v.Flags&segment.Outside != 0 {
			t.giveRun(v.Bytes)
		}
		return wrong == nil
	})
	if err = errors.Join(err, wrong); err != nil {
		return fmt.Errorf("install image: %w", err)
	}
	return nil
}
