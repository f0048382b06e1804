// SPDX-License-Identifier: Apache-2.0

// This file reads one key from an image in a file, without a table.

package table

import (
	"errors"
	"fmt"
	"io"
	"runtime/debug"
	"sync"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/arena"
	"github.com/gust-stream/gust/stateapi/segment"
)

// Finder reads single keys from images. It is safe for concurrent use, and its zero value is ready.
type Finder struct {
	buffers sync.Pool // of *[segment.SlotSize]byte
}

// Find returns the value of a key in an image that passed CheckImage before it was written. It reads the segment and at most one long
// value, and verifies their checksums, so damage yields neither a wrong value nor a wrong absence.
func (f *Finder) Find(image *io.SectionReader, key []byte) (value []byte, found bool, err error) {
	defer arena.Catch(debug.SetPanicOnFault(true), &err)
	buffer, ok := f.buffers.Get().(*[segment.SlotSize]byte)
	if !ok {
		buffer = new([segment.SlotSize]byte)
	}
	defer f.buffers.Put(buffer)
	seg := buffer[:min(image.Size(), segment.SlotSize)]
	if err := readWhole(image, seg, 0); err != nil {
		return nil, false, err
	}
	if err := segment.CheckSum(seg); err != nil {
		return nil, false, fmt.Errorf("image: %w", err)
	}
	hash := segment.Hash(key)
	if !within(hash, segment.Prefix(seg), segment.Depth(seg)) {
		return nil, false, nil
	}
	v, found := segment.Find(seg[:segment.Length(seg)], hash, key)
	if !found {
		return nil, false, nil
	}
	value, err = valueIn(image, v)
	return value, err == nil, err
}

// valueIn returns a copy of a value of an image, in its plain form.
func valueIn(image *io.SectionReader, v segment.Value) ([]byte, error) {
	stored := append([]byte{}, v.Bytes...)
	if v.Flags&segment.Outside != 0 {
		r := run(v.Bytes)
		if r.length() > MaxValue {
			return nil, fmt.Errorf("image: a value of %d bytes: %w", r.length(), stateapi.ErrCorrupt)
		}
		stored = make([]byte, r.length())
		if err := readWhole(image, stored, int64(r.offset())); err != nil {
			return nil, err
		}
		if checksum(stored) != r.checksum() {
			return nil, fmt.Errorf("image: the checksum of a long value is wrong: %w", stateapi.ErrCorrupt)
		}
	}
	if v.Flags&segment.Deflated == 0 {
		return stored, nil
	}
	return newInflater().append(nil, stored)
}

func readWhole(image *io.SectionReader, into []byte, offset int64) error {
	n, err := image.ReadAt(into, offset)
	switch {
	case n == len(into):
		return nil
	case errors.Is(err, io.EOF):
		return fmt.Errorf("the image is truncated: %w", stateapi.ErrCorrupt)
	}
	return fmt.Errorf("read an image: %w", err)
}
