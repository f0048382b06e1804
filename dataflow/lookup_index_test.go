// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file compares the index of a look-up table with a map.

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
)

// compareIndex puts every second key into the table.
func compareIndex[K comparable](t *testing.T, keys ...K) {
	t.Helper()
	entries := map[K]int{}
	for i := 0; i < len(keys); i += 2 {
		entries[keys[i]] = i + 1
	}
	values, found := make([]int, len(keys)), make([]bool, len(keys))
	newTableIndex(entries).find(keys, make([]uint64, len(keys)), values, found, new(int))
	for i, key := range keys {
		if want, ok := entries[key]; values[i] != want || found[i] != ok {
			t.Fatalf("of %d keys, %v has %d and %t, want %d and %t", len(keys), key, values[i], found[i], want, ok)
		}
	}
}

func TestIndexFindsWhatAMapFinds(t *testing.T) {
	for range 3 { // each index has another seed
		for _, size := range []int{0, 1, 2, 1000, maxIndexed, maxIndexed + 1} {
			keys := make([]string, 2*size)
			for i := range keys {
				keys[i] = strconv.Itoa(i)
			}
			compareIndex(t, keys...)
		}
	}
	compareIndex(t, 1, 0)
	compareIndex(t, 0, math.Copysign(0, -1), math.NaN(), 1)
	compareIndex[any](t, 1, int64(1), nil, "1")
}

func TestIndexOfStringsWithTheSameEnds(t *testing.T) {
	type name string
	for _, format := range []string{"%d", "%04d", "%09d", "id-%d-in-the-beginning", "in-the-middle-%04d-of-the-key"} {
		keys, entries := make([]name, 2000), map[name]int{}
		for i := range keys {
			keys[i] = name(fmt.Sprintf(format, i))
			entries[keys[i]] = i
		}
		compareIndex(t, keys...)
		rigEqual(t, endsHashFor(entries) == nil, strings.Contains(format, "middle"))
	}
	compareIndex(t, "the table has this key", "the table has that key", "", "\x00", "the table has this key too", "the table has THIS key too")
}

func TestIndexTellsKeysWithTheSameSlotApart(t *testing.T) {
	x := newTableIndex(map[string]int{"a": 1})
	x.entries[1].key = "b" // as if it had the hash of "a"
	values, found := []int{7}, []bool{true}
	x.find([]string{"a"}, []uint64{0}, values, found, new(int))
	rigEqual(t, values[0] == 0 && !found[0], true)
}
