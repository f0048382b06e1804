// SPDX-License-Identifier: Apache-2.0

package table

import (
	"errors"
	"sync"
	"syscall"
	"testing"
)

// TestReadersTouchNoHoles reads a table that has grown, and so left holes: on a tmpfs, reading one allocates it.
func TestReadersTouchNoHoles(t *testing.T) {
	t.Parallel()
	const entries = 30_000
	table := newTable1(t)
	fill(t, table, 0, entries)
	blocks := func() int64 {
		var stat syscall.Stat_t
		if err := syscall.Stat(table.arena.Path(), &stat); err != nil {
			t.Fatal(err)
		}
		return stat.Blocks
	}
	before, r := blocks(), reader(t, table)
	for n := range uint64(2 * entries) {
		if _, found, err := r.Get(nil, number(n)); err != nil || found != (n < entries) {
			t.Fatalf("key %d: found %t, %v", n, found, err)
		}
	}
	if after := blocks(); after > before {
		t.Errorf("the arena had %d blocks, and has %d after it was read", before, after)
	}
}

// The worker of a task that has migrated still reads while its supervisor frees the table.
func TestAReaderNeverMissesAKeyOfATableThatIsBeingFreed(t *testing.T) {
	t.Parallel()
	const entries = 200_000
	table := newTable1(t)
	fill(t, table, 0, entries)
	r := reader(t, table)
	var freeing sync.WaitGroup
	defer freeing.Wait()
	freeing.Go(table.Free)
	for n := uint64(0); ; n = (n + 1) % entries {
		_, found, err := r.Get(nil, number(n))
		if errors.Is(err, ErrRetired) {
			return
		}
		if err == nil && !found {
			t.Fatalf("key %d is reported to be absent", n)
		}
	}
}
