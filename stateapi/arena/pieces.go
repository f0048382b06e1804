// SPDX-License-Identifier: Apache-2.0

// This file allocates and frees pieces that occupy one or more whole slots. Smaller pieces are in cells.go.

package arena

import (
	"errors"
	"fmt"
	"math/bits"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
)

// warmSlots is the number of free slots that keep their pages. It saves system calls when a segment grows,
// which allocates one slot and frees another.
const warmSlots = 2

// populateFrom is the number of pages from which mapping them all at once is cheaper than a fault for each.
const populateFrom = 4

// slot is the writer's bookkeeping for one slot.
type slot struct {
	pages uint64 // one bit for each allocated page
	cells *cells // set if the slot is divided into cells
}

// Alloc allocates a piece of at least length bytes within one region. Its content is undefined.
func (a *Arena) Alloc(length uint64) (uint64, error) { return a.alloc(length, true) }

// AllocUntouched is like Alloc, but does not map the pages in advance. Use it for a piece that Fill will write.
func (a *Arena) AllocUntouched(length uint64) (uint64, error) { return a.alloc(length, false) }

// Fill writes content into a piece. It writes all but the first page through the file, so that the kernel need
// neither clear nor map those pages.
func (a *Arena) Fill(offset uint64, content []byte) error {
	head := min(uint64(len(content)), Page-offset%Page)
	copy(a.Bytes(offset, head), content) // faults if the file was truncated, which WriteAt alone would hide
	_, err := a.memory.file.WriteAt(content[head:], int64(offset+head))
	return err
}

func (a *Arena) alloc(length uint64, populate bool) (uint64, error) {
	if length > Region {
		return 0, fmt.Errorf("piece of %d bytes: %w", length, stateapi.ErrTooLarge)
	}
	length = max(length, 1)
	offset, fresh, err := a.take(length)
	if err != nil {
		return 0, fmt.Errorf("%s: %d bytes: %w", a.path, length, err)
	}
	if populate && fresh >= populateFrom*Page {
		platform.Populate(a.Bytes(offset+length-fresh, fresh))
	}
	return offset, nil
}

// take allocates a piece. For a piece of whole pages, fresh is the number of bytes at its end that were never
// touched.
func (a *Arena) take(length uint64) (offset, fresh uint64, err error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.adopting {
		return 0, 0, errors.New("arena is not swept yet")
	}
	if length <= LargestCell {
		offset, err = a.allocCell(int(length+cellUnit-1) / cellUnit)
		return offset, 0, err
	}
	pages := int((length + Page - 1) / Page)
	first, err := a.allocSlots((pages + slotPages - 1) / slotPages)
	if err != nil {
		return 0, 0, err
	}
	before := bits.OnesCount64(a.slots[first].pages)
	if err := a.commitRun(first, pages); err != nil {
		a.freeSlots(first, pages)
		return 0, 0, err
	}
	if length%Page == 0 && pages > before {
		fresh = uint64(pages-before) * Page
	}
	return uint64(first) * Slot, fresh, nil
}

// Free frees a piece that was allocated or claimed with the same length.
func (a *Arena) Free(offset, length uint64) {
	a.mu.Lock()
	defer a.mu.Unlock()
	length = max(length, 1)
	if length <= LargestCell {
		a.freeCell(offset, int(length+cellUnit-1)/cellUnit)
		return
	}
	first, pages := int(offset/Slot), int((length+Page-1)/Page)
	if pages <= slotPages && len(a.warm) < warmSlots && !a.adopting {
		a.warm = append(a.warm, first)
		return
	}
	a.freeSlots(first, pages)
}

// extend grows used and slots to include the slot at index.
func (a *Arena) extend(index int) {
	for len(a.slots) <= index {
		a.used = append(a.used, 0)
		a.slots = append(a.slots, make([]slot, 64)...)
	}
}

func (a *Arena) isUsed(index int) bool {
	return index < len(a.slots) && a.used[index/64]>>(index%64)&1 != 0
}

// allocSlots allocates n adjacent slots within one region. A single slot may still have pages from an earlier
// use.
func (a *Arena) allocSlots(n int) (int, error) {
	if n == 1 && len(a.warm) > 0 {
		last := len(a.warm) - 1
		index := a.warm[last]
		a.warm = a.warm[:last]
		return index, nil
	}
	const perRegion = Region / Slot
	all := int(a.memory.capacity / Slot)
	for index := a.lowest; index+n <= all; {
		if end := (index/perRegion + 1) * perRegion; index+n > end {
			index = end
			continue
		}
		taken := -1
		for i := index + n - 1; i >= index && taken < 0; i-- {
			if a.isUsed(i) {
				taken = i
			}
		}
		if taken >= 0 {
			index = a.firstFree(taken + 1)
			continue
		}
		if _, err := a.memory.need(uint64(index) * Slot); err != nil {
			return 0, err
		}
		a.extend(index + n - 1)
		for i := index; i < index+n; i++ {
			a.used[i/64] |= 1 << (i % 64)
		}
		if index == a.lowest {
			a.lowest = index + n
		}
		return index, nil
	}
	return 0, fmt.Errorf("address space is used up: %w", stateapi.ErrNoRoom)
}

// firstFree is the first free slot from index on.
func (a *Arena) firstFree(index int) int {
	for index < len(a.slots) {
		if free := ^a.used[index/64] >> (index % 64); free != 0 {
			return index + bits.TrailingZeros64(free)
		}
		index = (index/64 + 1) * 64
	}
	return index
}

// freeSlots frees the slots of a piece of the given number of pages, and releases their memory.
func (a *Arena) freeSlots(first, pages int) {
	n := (pages + slotPages - 1) / slotPages
	for i := first; i < first+n; i++ {
		a.inUse -= uint64(bits.OnesCount64(a.slots[i].pages)) * Page
		a.slots[i] = slot{}
		a.used[i/64] &^= 1 << (i % 64)
	}
	a.lowest = min(a.lowest, first)
	// If this fails, the memory stays allocated until the slot is reused.
	_ = a.punch(uint64(first)*Slot, uint64(n)*Slot)
}

// commitRun allocates the given number of pages, starting at the slot first, and releases any other pages of
// the last slot.
func (a *Arena) commitRun(first, pages int) error {
	for i := first; pages > 0; i++ {
		n := min(pages, slotPages)
		pages -= n
		if had := bits.Len64(a.slots[i].pages); had > n {
			if err := a.punch(uint64(i)*Slot+uint64(n)*Page, uint64(had-n)*Page); err != nil {
				return err
			}
			a.inUse -= uint64(bits.OnesCount64(a.slots[i].pages>>n)) * Page
			a.slots[i].pages &= mask(0, n)
		}
		if err := a.commit(i, 0, n); err != nil {
			return err
		}
	}
	return nil
}

// mask returns a word with the bits in the range [first, last) set.
func mask(first, last int) uint64 { return ^uint64(0) << first & (^uint64(0) >> (64 - last)) }

// commit allocates memory for the pages [first, last) of a slot.
func (a *Arena) commit(index, first, last int) error {
	s := &a.slots[index]
	missing := mask(first, last) &^ s.pages
	if missing == 0 {
		return nil
	}
	bytes := uint64(bits.OnesCount64(missing)) * Page
	if a.limit > 0 && a.inUse+bytes > a.limit {
		// The warm slots are the only memory that can be reclaimed.
		a.releaseWarm()
		if a.inUse+bytes > a.limit {
			return fmt.Errorf("%d bytes in use, limit %d: %w", a.inUse, a.limit, stateapi.ErrNoRoom)
		}
	}
	if err := a.chargeCgroup(bytes); err != nil {
		return err
	}
	from, to := bits.TrailingZeros64(missing), bits.Len64(missing)
	for {
		err := platform.FillHole(a.memory.file, int64(index)*Slot+int64(from)*Page, int64(to-from)*Page)
		switch {
		case err == nil:
			a.inUse += bytes
			s.pages |= missing
			return nil
		case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.ENOMEM), errors.Is(err, unix.EDQUOT):
			if len(a.warm) == 0 {
				return fmt.Errorf("%w: %w", stateapi.ErrNoRoom, err)
			}
			a.releaseWarm()
		default:
			return fmt.Errorf("allocate shared memory: %w", err)
		}
	}
}

// releaseWarm releases the memory of the warm slots.
func (a *Arena) releaseWarm() {
	for _, index := range a.warm {
		a.freeSlots(index, slotPages)
	}
	a.warm = a.warm[:0]
}

// punch releases memory by punching a hole into the file.
func (a *Arena) punch(offset, length uint64) error {
	if err := platform.PunchHole(a.memory.file, int64(offset), int64(length)); err != nil {
		return fmt.Errorf("release shared memory: %w", err)
	}
	return nil
}
