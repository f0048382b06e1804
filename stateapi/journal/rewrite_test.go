// SPDX-License-Identifier: Apache-2.0

// This file lets the kernel fail an fsync.

package journal

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/testbed"
)

// TestWhatOpenKeepsAfterAFailedSyncIsOnTheDisk uses a sparse image whose own disk fills up, as a thinly provisioned volume does.
func TestWhatOpenKeepsAfterAFailedSyncIsOnTheDisk(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	testbed.NeedProgram(t, "mkfs.ext4", "make setup")
	pool := t.TempDir()
	testbed.SmallDisk(t, pool, "8m")
	image := filepath.Join(pool, "image")
	disk := t.TempDir()
	run := func(name string, args ...string) {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), name, args...).CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", name, err, out)
		}
	}
	mount := func() { run("mount", "-t", "ext4", "-o", "loop,errors=continue,noinit_itable", image, disk) }
	run("mkfs.ext4", "-q", "-F", "-b", "4096", "-O", "^has_journal", image, "64m")
	mount()
	t.Cleanup(func() { _ = unix.Unmount(disk, unix.MNT_DETACH) })

	dir := filepath.Join(disk, "journal")
	j := open(t, dir, Options{})
	add(t, j, 1, "synced")
	flush(t, j)
	run("sync", "--file-system", disk)
	testbed.Fill(t, pool)
	add(t, j, 1, strings.Repeat("unsynced", 32<<10))
	if err := j.Sync(t.Context(), j.End()); err == nil || j.Err() == nil {
		t.Fatal("the sync has not failed")
	}
	if err := j.Close(t.Context()); err == nil {
		t.Fatal("Close hides the failed sync")
	}
	if err := os.Remove(filepath.Join(pool, "filler")); err != nil {
		t.Fatal(err)
	}

	j = open(t, dir, Options{})
	add(t, j, 1, "later")
	flush(t, j)
	kept, _ := read(t, j, 0)
	closed(t, j)
	run("umount", disk) // This empties the page cache.
	mount()
	j = open(t, dir, Options{})
	defer closed(t, j)
	if found, damage := read(t, j, 0); len(damage) > 0 || !slices.Equal(found, kept) {
		t.Errorf("%d of %d synced records are on the disk; damage: %v", len(found), len(kept), damage)
	}
}
