// SPDX-License-Identifier: Apache-2.0

// This file is the writer's end of an arena.

package arena

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"runtime/debug"
	"sync"
	"sync/atomic"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/stateapi"
)

// Arena is the writer's handle on an arena. Its methods are safe for concurrent use, except for Retire and
// Close.
type Arena struct {
	memory *memory
	path   string
	id     uint64
	header *region

	mu       sync.Mutex // guards the fields below, except undo
	adopting bool       // set until Sweep and after Retire; allocation is refused meanwhile
	used     []uint64   // one bit for each slot, up to the highest that was ever allocated
	slots    []slot     // one element for each bit of used
	lowest   int        // no slot below this index is free
	shared   []int      // slots that are divided into cells
	warm     []int      // free slots that keep their pages
	idle     []uint64   // offsets of free descriptors
	chain    []int      // descriptor slots
	inUse    uint64     // total bytes of allocated pages
	limit    uint64

	obeysCgroup bool
	allowance   uint64 // bytes that may be allocated before the control group is read again

	undo chan *Undo
}

// Create makes a new arena in dir, usually on a tmpfs, with address space for capacity bytes, a multiple of Region.
func Create(dir string, capacity uint64) (*Arena, error) {
	if err := checkCapacity(capacity); err != nil {
		return nil, err
	}
	var random [8]byte
	if _, err := rand.Read(random[:]); err != nil {
		return nil, fmt.Errorf("id of arena: %w", err)
	}
	id := binary.LittleEndian.Uint64(random[:]) | 1
	path := filepath.Join(dir, fmt.Sprintf("arena-%016x", id))
	file, err := os.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return nil, fmt.Errorf("create arena: %w", err)
	}
	a := newArena(newMemory(file, unix.PROT_READ|unix.PROT_WRITE, capacity), path, id)
	if err := a.initialize(capacity); err != nil {
		return nil, errors.Join(fmt.Errorf("create arena: %w", err), a.memory.close(), os.Remove(path))
	}
	a.noteCache()
	return a, nil
}

func newArena(m *memory, path string, id uint64) *Arena {
	return &Arena{memory: m, path: path, id: id, undo: make(chan *Undo, undoCount)}
}

func (a *Arena) initialize(capacity uint64) error {
	if err := lock(a.memory.file); err != nil {
		return err
	}
	if err := a.memory.file.Truncate(int64(capacity)); err != nil {
		return err
	}
	if err := a.mapHeader(); err != nil {
		return err
	}
	a.Sequence() // skip 0, which is what a hole reads as
	writeHeader(a.header[:headerSize], a.id, capacity)
	return nil
}

// mapHeader reserves the first slot, and makes the header and the undo records usable.
func (a *Arena) mapHeader() (err error) {
	a.extend(0)
	a.used[0] = 1
	if err := a.commit(0, 0, headerUsed/Page); err != nil {
		return err
	}
	if a.header, err = a.memory.need(0); err != nil {
		return err
	}
	for i := range undoCount {
		start := undoStart + i*undoSize
		a.undo <- newUndo(a.header[start : start+undoSize])
	}
	return nil
}

func lock(file *os.File) error {
	err := unix.Flock(int(file.Fd()), unix.LOCK_EX|unix.LOCK_NB)
	if errors.Is(err, unix.EWOULDBLOCK) {
		return fmt.Errorf("%s: %w", file.Name(), ErrInUse)
	}
	if err != nil {
		return fmt.Errorf("lock %s: %w", file.Name(), err)
	}
	return nil
}

// ID returns the arena's id, which is random and never 0.
func (a *Arena) ID() uint64 { return a.id }

// Path returns the path of the arena's file.
func (a *Arena) Path() string { return a.path }

// Capacity is the size of the address space.
func (a *Arena) Capacity() uint64 { return a.memory.capacity }

// InUse returns the number of bytes of memory that the file occupies.
func (a *Arena) InUse() uint64 {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.inUse
}

// Allocated is InUse without the header, so it is 0 for a new arena.
func (a *Arena) Allocated() uint64 { return a.InUse() - headerUsed }

// SetLimit makes allocations fail if they would raise InUse above limit. 0 means no limit.
func (a *Arena) SetLimit(limit uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.limit = limit
}

// Bytes returns a range within a piece that was allocated or claimed.
func (a *Arena) Bytes(offset, length uint64) []byte {
	at := offset % Region
	return a.memory.regions[offset/Region].Load()[at : at+length : at+length]
}

// Word returns the 64-bit word at offset, which must be a multiple of 8 within a piece that was allocated or
// claimed.
func (a *Arena) Word(offset uint64) *atomic.Uint64 {
	return word(a.memory.regions[offset/Region].Load(), offset)
}

// Sequence returns an even starting value for a new segment's sequence number. It is higher than every number
// that was reported to PastSequence, so a reader cannot mistake a new segment for an old one at the same
// offset.
func (a *Arena) Sequence() uint64 { return word(a.header, atSequence).Add(2) }

// PastSequence records that a segment has had the sequence number n. It must be called before the segment is
// freed.
func (a *Arena) PastSequence(n uint64) {
	counter := word(a.header, atSequence)
	n = (n + 3) &^ 1
	for {
		old := counter.Load()
		if old >= n || counter.CompareAndSwap(old, n) {
			return
		}
	}
}

// Retire abandons the arena. It tells readers to open their states again, frees the memory and removes the
// file. Only Close may be called afterwards.
func (a *Arena) Retire() (err error) {
	defer Catch(debug.SetPanicOnFault(true), &err)
	word(a.header, atRetired).Store(1)
	a.mu.Lock()
	defer a.mu.Unlock()
	a.adopting = true
	err = a.punch(headerSize, a.memory.capacity-headerSize)
	if removed := os.Remove(a.path); removed != nil && !errors.Is(removed, os.ErrNotExist) {
		err = errors.Join(err, fmt.Errorf("retire arena: %w", removed))
	}
	return err
}

// Discard removes an arena that cannot be adopted, and tells its readers to open their states again.
func Discard(path string) error {
	file, err := os.OpenFile(path, os.O_WRONLY|unix.O_NONBLOCK|unix.O_NOFOLLOW, 0)
	if err == nil {
		_, err = file.WriteAt([]byte{1}, atRetired) // this also restores the header's page if the file was truncated
		err = errors.Join(err, file.Close())
	}
	if err = errors.Join(err, os.Remove(path)); err != nil {
		return fmt.Errorf("discard arena: %w", err)
	}
	return nil
}

// Intact returns an error if the file has been truncated, which destroys the data beyond its new end.
func (a *Arena) Intact() error {
	info, err := a.memory.file.Stat()
	if err != nil {
		return fmt.Errorf("stat arena: %w", err)
	}
	if uint64(info.Size()) < a.memory.capacity {
		return fmt.Errorf("%s was shortened to %d of %d bytes: %w", a.path, info.Size(), a.memory.capacity, stateapi.ErrCorrupt)
	}
	return nil
}

// Close unmaps the arena and leaves the file for a later Adopt. The Arena must not be used afterwards.
func (a *Arena) Close() error { return a.memory.close() }
