// SPDX-License-Identifier: Apache-2.0

// This file has a disk whose syncs the kernel fails for a while.

package testbed

import (
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"golang.org/x/sys/unix"
)

// ThinDisk is an ext4 file system in a sparse image whose own disk can fill up, as a thinly provisioned volume does.
type ThinDisk struct {
	// Dir is the directory on which the file system is mounted.
	Dir string

	tb   testing.TB
	pool string
}

// NewThinDisk mounts an empty file system until the test ends. It needs root and mkfs.ext4.
func NewThinDisk(tb testing.TB) *ThinDisk {
	tb.Helper()
	d := &ThinDisk{Dir: tb.TempDir(), tb: tb, pool: tb.TempDir()}
	SmallDisk(tb, d.pool, "16m")
	NeedProgram(tb, "mkfs.ext4", "make setup")
	d.run("mkfs.ext4", "-q", "-F", "-b", "4096", "-O", "^has_journal", d.image(), "64m")
	d.mount()
	tb.Cleanup(func() { _ = unix.Unmount(d.Dir, unix.MNT_DETACH) }) // Remount may have failed.
	return d
}

// FailSyncs makes the writes of blocks fail that have never been written, until repair is called.
func (d *ThinDisk) FailSyncs() (repair func()) {
	d.tb.Helper()
	d.run("sync", "--file-system", d.Dir)
	restore := d.splitRequests()
	filler := Fill(d.tb, d.pool)
	return func() {
		if err := os.Remove(filler); err != nil {
			d.tb.Fatal(err)
		}
		restore()
	}
}

// splitRequests limits each request to one block, until restore is called or the test ends. A loop device reports a longer write as done
// if only its first block has succeeded, so a sync would confirm data that is not on the disk.
func (d *ThinDisk) splitRequests() (restore func()) {
	d.tb.Helper()
	var stat unix.Stat_t
	if err := unix.Stat(d.Dir, &stat); err != nil {
		d.tb.Fatal(err)
	}
	device := uint64(stat.Dev) //nolint:unconvert // Its type differs between systems.
	limit := fmt.Sprintf("/sys/dev/block/%d:%d/queue/max_sectors_kb", unix.Major(device), unix.Minor(device))
	former, err := os.ReadFile(limit)
	if err != nil {
		d.tb.Fatal(err)
	}
	set := func(kilobytes []byte) {
		if err := os.WriteFile(limit, kilobytes, 0o600); err != nil {
			d.tb.Error(err)
		}
	}
	set([]byte("4"))
	restore = sync.OnceFunc(func() { set(former) })
	d.tb.Cleanup(restore)
	return restore
}

// Remount empties the page cache. All files must be closed.
func (d *ThinDisk) Remount() {
	d.tb.Helper()
	d.run("umount", d.Dir)
	d.mount()
}

func (d *ThinDisk) image() string { return filepath.Join(d.pool, "image") }

func (d *ThinDisk) mount() {
	d.tb.Helper()
	d.run("mount", "-t", "ext4", "-o", "loop,errors=continue,noinit_itable", d.image(), d.Dir)
}

func (d *ThinDisk) run(name string, args ...string) {
	d.tb.Helper()
	if err := runTool(d.tb.Context(), name, args...); err != nil {
		d.tb.Fatal(err)
	}
}
