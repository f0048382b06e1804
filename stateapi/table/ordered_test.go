// SPDX-License-Identifier: Apache-2.0

package table

import (
	"bytes"
	"fmt"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/stateapi/segment"
)

// valueSizes lead to each kind of segment.
var valueSizes = map[string]func(key []byte) int{
	"Fixed":   func([]byte) int { return 8 },
	"Packed":  func(key []byte) int { return int(key[7] % 8) },
	"Records": func(key []byte) int { return 100 + int(key[7]%8) },
}

func tableOf(tb testing.TB, keys [][]byte, size func([]byte) int) *Table {
	tb.Helper()
	table, err := New(newArena(tb), 1, 1, nil)
	value := make([]byte, 200)
	for i := 0; i < len(keys) && err == nil; i++ {
		err = table.Put(keys[i], value[:size(keys[i])])
	}
	if err != nil {
		tb.Fatal(err)
	}
	return table
}

// twoOrders returns the same keys in the order of their numbers, and in that of an iteration.
func twoOrders(tb testing.TB, n int, size func([]byte) int) (counted, iterated [][]byte) {
	tb.Helper()
	for i := range n {
		counted = append(counted, []byte(strconv.Itoa(10_000_000+i)))
	}
	var err error
	for key := range tableOf(tb, counted, size).All(&err) {
		iterated = append(iterated, bytes.Clone(key))
	}
	if err != nil {
		tb.Fatal(err)
	}
	return counted, iterated
}

func TestKeysInHashOrderAreNotCrowded(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	for kind, size := range valueSizes {
		counted, iterated := twoOrders(t, 100_000, size)
		whole := tableOf(t, counted, size).Stats().Bytes
		// The first keys need as many bytes for each part of the hash range as they will have in the end.
		begun := tableOf(t, iterated[:700], size)
		if seg := begun.segment(begun.entry(segment.Hash(iterated[100]))); uint64(len(seg))<<segment.Depth(seg) < whole*3/4 {
			t.Errorf("%s: the first keys have %d bytes at depth %d, and all have %d", kind, len(seg), segment.Depth(seg), whole)
		}
		copied := tableOf(t, iterated, size)
		if s, err := copied.Stats(), copied.Verify(); err != nil || s.Entries != uint64(len(counted)) || s.Bytes > whole*5/4 {
			t.Errorf("%s: the copy has %+v, and the original %d bytes: %v", kind, s, whole, err)
		}
	}
}

func BenchmarkOrderOfKeys(b *testing.B) {
	for kind, size := range valueSizes {
		counted, iterated := twoOrders(b, 300_000, size)
		for order, keys := range map[string][][]byte{"random": counted, "hash": iterated} {
			b.Run(fmt.Sprint(kind, "/", order), func(b *testing.B) {
				for b.Loop() {
					tableOf(b, keys, size)
				}
			})
		}
	}
}
