// SPDX-License-Identifier: Apache-2.0

package table

import (
	"bytes"
	"testing"
)

// Segments of long entries grow both by copies and by rebuilds. Neither may lose an entry, and garbage must not pile up in the copies.
func TestGrowingRecordsStayCompleteAndCompact(t *testing.T) {
	const count, length = 40_000, 100
	table, want := newTable1(t), map[string]string{}
	put := func(key uint64, length int) {
		value := bytes.Repeat([]byte{byte(key)}, length)
		if err := table.Put(number(key), value); err != nil {
			t.Fatal(err)
		}
		want[string(number(key))] = string(value)
	}
	for i := range uint64(count) {
		put(i, length-4)
		switch {
		case i > count/2 && i%50 == 0:
			if err := table.Delete(number(i - 7)); err != nil {
				t.Fatal(err)
			}
			delete(want, string(number(i-7)))
		case i%3 == 0:
			put(i/2, length) // The old record becomes garbage.
		}
	}
	if err := table.Verify(); err != nil {
		t.Fatal(err)
	}
	got, err := content(table)
	if err != nil || len(got) != len(want) {
		t.Fatalf("the table has %d entries, want %d (%v)", len(got), len(want), err)
	}
	r := reader(t, table)
	for key, value := range want {
		if read, _, err := r.Get(nil, []byte(key)); err != nil || string(read) != value {
			t.Fatalf("key %x has the value %x (%v)", key, read, err)
		}
	}
	if each := table.Stats().Bytes / uint64(len(want)); each > (8+length)*5/4 {
		t.Errorf("an entry takes %d bytes", each)
	}
}
