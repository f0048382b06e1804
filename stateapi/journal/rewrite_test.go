// SPDX-License-Identifier: Apache-2.0

// This file lets the kernel fail an fsync.

package journal

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
)

func TestWhatOpenKeepsAfterAFailedSyncIsOnTheDisk(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	disk := testbed.NewThinDisk(t)
	dir := filepath.Join(disk.Dir, "journal")
	j := open(t, dir, Options{})
	// The record fills the first block, because a loop device may report a write as done of which only that block has succeeded.
	add(t, j, 1, strings.Repeat("s", 4096-headerSize-frameSize))
	flush(t, j)
	repair := disk.FailSyncs()
	add(t, j, 1, strings.Repeat("unsynced", 32<<10))
	if err := j.Sync(t.Context(), j.End()); err == nil || j.Err() == nil {
		t.Fatal("the sync has not failed")
	}
	if err := j.Close(t.Context()); err == nil {
		t.Fatal("Close hides the failed sync")
	}
	repair()

	j = open(t, dir, Options{})
	add(t, j, 1, "later")
	flush(t, j)
	kept, _ := read(t, j, 0)
	closed(t, j)
	disk.Remount()
	j = open(t, dir, Options{})
	defer closed(t, j)
	if found, damage := read(t, j, 0); len(damage) > 0 || !slices.Equal(found, kept) {
		t.Errorf("%d of %d synced records are on the disk; damage: %v", len(found), len(kept), damage)
	}
}
