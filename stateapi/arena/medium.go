// SPDX-License-Identifier: Apache-2.0

// This file handles what differs between an arena on a tmpfs and one on a disk.

package arena

import (
	"errors"
	"fmt"
	"os"

	"github.com/cespare/xxhash/v2"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/internal/sys/room"
	"github.com/gust-stream/gust/stateapi"
)

// maxAllowance is how many bytes an arena allocates between two readings of its control group's memory.
const maxAllowance = 8 << 20

// errEarlierMount refuses an arena that has outlived the page cache in which it was written.
var errEarlierMount = errors.New("it is on a disk and was written before the last boot or mount, so some of its pages may be stale")

func isOnDisk(file *os.File) bool {
	var stat unix.Statfs_t
	return unix.Fstatfs(int(file.Fd()), &stat) != nil || !platform.InMemory(&stat)
}

// WillRead announces that all of a piece is about to be read. On a disk, its pages are then fetched together instead of one by one.
func (a *Arena) WillRead(offset, length uint64) { a.memory.willRead(a.Bytes, offset, length) }

// WillRead is like Arena.WillRead.
func (v *View) WillRead(offset, length uint64) { v.memory.willRead(v.Bytes, offset, length) }

func (m *memory) willRead(bytes func(offset, length uint64) []byte, offset, length uint64) {
	if m.onDisk {
		start := offset &^ (Page - 1)
		_ = unix.Madvise(bytes(start, offset-start+length), unix.MADV_WILLNEED) // It is only advice.
	}
}

// cacheID identifies the page cache that holds the file. It is never 0, which is what earlier releases left in the header.
func (m *memory) cacheID() (uint64, error) {
	boot, err := platform.BootID()
	if err != nil {
		return 0, fmt.Errorf("identify the boot: %w", err)
	}
	return xxhash.Sum64(fmt.Append(nil, boot, platform.MountID(m.file))) | 1, nil
}

// noteCache stores the identity of the page cache in the header. If that is unknown, an arena on a disk is never adopted.
func (a *Arena) noteCache() {
	id, _ := a.memory.cacheID()
	word(a.header, atCache).Store(id)
}

// checkCache refuses an arena on a disk unless it is still in the page cache that wrote it. An arena is never synced, so the disk alone
// has an arbitrary mixture of old and new pages, which may well pass all other checks.
func (a *Arena) checkCache() error {
	if !a.memory.onDisk {
		return nil
	}
	id, err := a.memory.cacheID()
	if err == nil && word(a.header, atCache).Load() != id {
		return errEarlierMount
	}
	return err
}

// ObeyCgroup makes allocations on a tmpfs fail before they bring this process's control group to its memory limit.
func (a *Arena) ObeyCgroup() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.obeysCgroup = !a.memory.onDisk
}

// chargeCgroup checks that the control group has room for more bytes. The caller holds mu.
func (a *Arena) chargeCgroup(bytes uint64) error {
	if !a.obeysCgroup {
		return nil
	}
	if bytes > a.allowance {
		space := room.OfCgroup()
		if space.Size > 0 && space.Free < bytes {
			return fmt.Errorf("the control group's memory is nearly at its limit: %w", stateapi.ErrNoRoom)
		}
		a.allowance = maxAllowance
		if space.Size > 0 {
			a.allowance = min(space.Free, maxAllowance)
		}
	}
	a.allowance -= bytes
	return nil
}
