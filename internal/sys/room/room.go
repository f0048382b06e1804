// SPDX-License-Identifier: Apache-2.0

// This file measures file systems.

package room

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// WarnPercent is the share in use from which a Space counts as nearly full.
const WarnPercent = 80

// Space is a bounded amount of storage, in bytes. A Size of 0 means that it has no bound.
type Space struct {
	Size, Free uint64
	// Cgroup is set if the bound is the memory limit of this process's control group, and not the size of a file system.
	Cgroup bool
}

// Fits reports whether the space stays below WarnPercent if it takes more bytes.
func (s Space) Fits(bytes uint64) bool {
	return s.Size == 0 || s.Free > bytes+s.Size/100*(100-WarnPercent)
}

// IsFull reports whether a disk has so little space left that its daemon should give its work to another: 64 MiB, or less if it is small.
func (s Space) IsFull() bool { return s.Free < min(64<<20, s.Size/32) }

// Tighter returns whichever of two spaces has fewer free bytes.
func (s Space) Tighter(other Space) Space {
	if other.Size == 0 || s.Size != 0 && s.Free <= other.Free {
		return s
	}
	return other
}

// Of returns the space for the files that this process writes into a directory.
func Of(dir string) (Space, error) {
	space, inMemory, err := measure(dir)
	if inMemory {
		space = space.Tighter(OfCgroup())
	}
	return space, err
}

// OfFileSystem is Of without regard to the control group.
func OfFileSystem(dir string) (Space, error) {
	space, _, err := measure(dir)
	return space, err
}

// measure counts the blocks that only root may use neither as free nor towards the size, as df does.
func measure(dir string) (_ Space, inMemory bool, _ error) {
	var stat unix.Statfs_t
	if err := unix.Statfs(dir, &stat); err != nil {
		return Space{}, false, fmt.Errorf("measure the file system of %s: %w", dir, err)
	}
	block := uint64(stat.Bsize)
	return Space{Size: (stat.Blocks - stat.Bfree + stat.Bavail) * block, Free: stat.Bavail * block}, platform.InMemory(&stat), nil
}
