// SPDX-License-Identifier: Apache-2.0

// This file is the reader's end of an arena.

package arena

import (
	"errors"
	"fmt"
	"os"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/stateapi"
)

// View is a read-only mapping of an arena that another process writes. Its methods are safe for concurrent use,
// except for Close.
//
// Reading a hole allocates memory, so a reader should access only offsets that it has found in the arena. An
// access faults if memory is full or the file was truncated; protect it with Catch.
type View struct {
	memory  *memory
	retired *atomic.Uint64
}

// Map opens the arena at path, and checks that it has the expected id.
func Map(path string, id uint64) (*View, error) {
	m, found, err := open(path, os.O_RDONLY, unix.PROT_READ)
	if err != nil {
		return nil, err
	}
	if found != id {
		return nil, errors.Join(fmt.Errorf("%s is arena %016x, not %016x: %w", path, found, id, stateapi.ErrCorrupt), m.close())
	}
	first, err := m.need(0)
	if err != nil {
		return nil, errors.Join(err, m.close())
	}
	return &View{memory: m, retired: word(first, atRetired)}, nil
}

// Retired reports whether the writer has abandoned the arena. Data read from a retired arena is meaningless.
func (v *View) Retired() bool { return v.retired.Load() != 0 }

// Bytes returns a range of the arena, or nil if the range is not within one region or cannot be mapped.
func (v *View) Bytes(offset, length uint64) []byte {
	if offset >= v.memory.capacity || length > Region-offset%Region {
		return nil
	}
	r := v.memory.regions[offset/Region].Load()
	if r == nil {
		var err error
		if r, err = v.memory.need(offset); err != nil {
			return nil
		}
	}
	return r[offset%Region : offset%Region+length]
}

// Word returns the 64-bit word at offset, or nil if offset is out of range, cannot be mapped or is not a
// multiple of 8.
func (v *View) Word(offset uint64) *atomic.Uint64 {
	if offset >= v.memory.capacity || offset%8 != 0 {
		return nil
	}
	r := v.memory.regions[offset/Region].Load()
	if r == nil {
		var err error
		if r, err = v.memory.need(offset); err != nil {
			return nil
		}
	}
	return word(r, offset)
}

// Close unmaps the arena.
func (v *View) Close() error { return v.memory.close() }
