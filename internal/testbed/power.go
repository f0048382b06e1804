// SPDX-License-Identifier: Apache-2.0

// This file has a disk that loses power. Killing a process cannot show a missing fsync, because the kernel still writes what the
// process left in the page cache.

package testbed

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"sync/atomic"
	"testing"

	"golang.org/x/sys/unix"
)

const (
	// ext4Shutdown is the ioctl EXT4_IOC_SHUTDOWN. With noLogFlush it stops the file system without writing data or journal.
	ext4Shutdown = 0x8004587d
	noLogFlush   = 2

	powerDiskBytes = 512 << 20 // the image is sparse
)

// PowerDisk is an ext4 file system on a loop device whose power a test can cut.
type PowerDisk struct {
	// Dir is the directory on which the file system is mounted.
	Dir string

	tb    testing.TB
	image string
	off   atomic.Bool // between Cut and Reboot
}

// NewPowerDisk mounts an empty file system until the test ends. It needs root and mkfs.ext4.
func NewPowerDisk(tb testing.TB) *PowerDisk {
	tb.Helper()
	return NewPowerDiskOf(tb, powerDiskBytes)
}

// NewPowerDiskOf is NewPowerDisk for a file system of a size.
func NewPowerDiskOf(tb testing.TB, bytes int64) *PowerDisk {
	tb.Helper()
	SmallDisk(tb, tb.TempDir(), "4k") // skips the test where nothing can be mounted
	return newPowerDiskIn(tb, tb.TempDir(), bytes)
}

// NewPowerDiskInMemory is NewPowerDisk for a test that depends on the latency of syncs, which the machine's other work then cannot raise.
func NewPowerDiskInMemory(tb testing.TB) *PowerDisk {
	tb.Helper()
	base := tb.TempDir()
	SmallDisk(tb, base, "2g")
	return newPowerDiskIn(tb, base, powerDiskBytes)
}

func newPowerDiskIn(tb testing.TB, base string, bytes int64) *PowerDisk {
	tb.Helper()
	NeedProgram(tb, "mkfs.ext4", "make setup")
	d := &PowerDisk{Dir: filepath.Join(base, "disk"), tb: tb, image: filepath.Join(base, "image")}
	d.must(errors.Join(os.Mkdir(d.Dir, 0o700), os.WriteFile(d.image, nil, 0o600), os.Truncate(d.image, bytes)))
	d.run("mkfs.ext4", "-q", "-F", "-b", "4096", "-J", "size=16", "-E", "lazy_itable_init=1,lazy_journal_init=1", d.image)
	d.mount()
	tb.Cleanup(func() { d.must(unix.Unmount(d.Dir, unix.MNT_DETACH)) })
	return d
}

// mount turns off what hides a missing sync: the periodic commit, and the flush that ext4 adds when a rename replaces a file.
func (d *PowerDisk) mount() {
	d.tb.Helper()
	d.run("mount", "-t", "ext4", "-o", "loop,noauto_da_alloc,noinit_itable,commit=600", d.image, d.Dir)
}

// Cut loses all that has not been synced. From then on every write fails, so the code under test can be stopped in its ordinary
// way without saving anything.
func (d *PowerDisk) Cut() {
	d.tb.Helper()
	d.off.Store(true)
	dir, err := os.Open(d.Dir)
	d.must(err)
	d.must(errors.Join(unix.IoctlSetPointerInt(int(dir.Fd()), ext4Shutdown, noLogFlush), dir.Close()))
}

// Reboot mounts what is left after Cut on Dir again. Files that are still open stay on the dead file system.
func (d *PowerDisk) Reboot() {
	d.tb.Helper()
	d.must(unix.Unmount(d.Dir, unix.MNT_DETACH))
	// An open file keeps the dead file system alive, and mounting the same image would return it, so a copy is mounted.
	old := d.image
	d.image += "+"
	d.run("cp", "--sparse=always", old, d.image)
	d.must(os.Remove(old))
	d.mount()
	d.off.Store(false)
}

// Tolerant returns the test for helpers that report the errors of what they run. Between Cut and Reboot it only logs those.
func (d *PowerDisk) Tolerant() testing.TB { return tolerant{d.tb, d} }

type tolerant struct {
	testing.TB

	disk *PowerDisk
}

func (t tolerant) Errorf(format string, args ...any) {
	t.Helper()
	if t.disk.off.Load() {
		t.Logf("without power: "+format, args...)
	} else {
		t.TB.Errorf(format, args...)
	}
}

func (d *PowerDisk) run(name string, args ...string) {
	d.tb.Helper()
	if out, err := exec.CommandContext(d.tb.Context(), name, args...).CombinedOutput(); err != nil {
		d.tb.Fatalf("%s (a test of power loss needs root, loop devices and e2fsprogs): %v: %s", name, err, out)
	}
}

func (d *PowerDisk) must(err error) {
	d.tb.Helper()
	if err != nil {
		d.tb.Fatalf("disk that loses power: %v", err)
	}
}
