// SPDX-License-Identifier: Apache-2.0

// This file tests deletes in hash order.

package table

import (
	"bytes"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/stateapi/segment"
)

// keyForms has a key for each number, such that the segments get the kind that is named.
var keyForms = map[string]func(uint64) []byte{
	"fixed":   number,
	"packed":  func(n uint64) []byte { return strconv.AppendUint(bytes.Repeat([]byte("k"), int(n%5)), n, 10) },
	"records": func(n uint64) []byte { return strconv.AppendUint(bytes.Repeat([]byte("k"), int(n%100)), n, 10) },
}

// inHashOrder fills a table, and returns its keys in the order of an iteration.
func inHashOrder(tb testing.TB, count uint64, key func(uint64) []byte) (table *Table, keys [][]byte) {
	tb.Helper()
	table = newTable1(tb)
	for n := range count {
		if err := table.Put(key(n), number(n)); err != nil {
			tb.Fatal(err)
		}
	}
	var err error
	for key := range table.All(&err) {
		keys = append(keys, bytes.Clone(key))
	}
	if err != nil {
		tb.Fatal(err)
	}
	return table, keys
}

// TestDeletesInHashOrder counts the entries that are moved to new segments, which is where the time would go.
func TestDeletesInHashOrder(t *testing.T) {
	t.Parallel()
	for kind, form := range keyForms {
		table, keys := inHashOrder(t, 12_000, form)
		full, moved := table.Stats().Bytes, 0
		remove := func(key []byte) {
			hash := segment.Hash(key)
			before := table.entry(hash)
			if err := table.Delete(key); err != nil {
				t.Fatal(err)
			}
			if e := table.entry(hash); e != before && e != 0 {
				moved += segment.Entries(table.segment(e))
			}
		}
		for i, key := range keys {
			if i%10 != 0 {
				remove(key)
			}
		}
		if err, left := table.Verify(), table.Stats(); err != nil || left.Entries != 1200 || left.Bytes > full/5 {
			t.Errorf("%s: a tenth of %d bytes leaves %+v, %v", kind, full, left, err)
		}
		for i := 0; i < len(keys); i += 10 {
			remove(keys[i])
		}
		if table.Stats() != (Stats{}) || len(table.stillSparse) != 0 || moved > len(keys) {
			t.Errorf("%s: %d entries were moved, and %+v and %v are left", kind, moved, table.Stats(), table.stillSparse)
		}
	}
}

func BenchmarkDeleteInHashOrder(b *testing.B) {
	for kind, form := range keyForms {
		b.Run(kind, func(b *testing.B) {
			table, keys := inHashOrder(b, uint64(b.N), form)
			b.ResetTimer()
			for _, key := range keys {
				if err := table.Delete(key); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}
