// SPDX-License-Identifier: Apache-2.0

package table

import (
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
