// SPDX-License-Identifier: Apache-2.0

// This file tests the shortcuts by which a segment of the kind Records grows.

package segment

import (
	"bytes"
	"fmt"
	"testing"
)

func emptySegment(shape Shape) []byte {
	seg := make([]byte, shape.Length)
	Init(seg, shape, 1, 0, 0)
	return seg
}

// recordsOf returns a segment of the kind Records in which every third entry has been replaced, and every seventh deleted.
func recordsOf(t *testing.T, entries int, valueLength func(i int) int) []byte {
	t.Helper()
	seg := emptySegment(Shape{Kind: Records, Blocks: uint32(2 * entries), Length: SlotSize})
	for i := range entries {
		key := fmt.Append(nil, "key", i)
		if i%3 == 0 {
			recordsPut(seg, Hash(key), key, Value{Bytes: make([]byte, valueLength(i)+1)})
		}
		if recordsPut(seg, Hash(key), key, Value{Bytes: bytes.Repeat([]byte{byte(i)}, valueLength(i))}) == Full {
			t.Fatalf("entry %d does not fit", i)
		}
		if i%7 == 0 {
			recordsDelete(seg, Hash(key), key)
		}
	}
	return seg
}

func TestCopiedRecordsEqualInsertedOnes(t *testing.T) {
	from := recordsOf(t, 900, func(i int) int { return i % 200 })
	stats, err := MeasureToGrow(from)
	if err != nil {
		t.Fatal(err)
	}
	got, want := emptySegment(Choose(stats)), emptySegment(Choose(stats))
	if !sameRecords(got, from) {
		t.Fatal("the test does not reach rebuildRecords")
	}
	if ok, err := Rebuild([][]byte{got}, from); !ok || err != nil {
		t.Fatalf("Rebuild returned %v, %v", ok, err)
	}
	if err := Each(from, func(key []byte, v Value) bool { return insert(want, Hash(key), key, v) }); err != nil {
		t.Fatal(err)
	}
	if !bytes.Equal(got, want) {
		t.Error("the segments differ")
	}
	small := emptySegment(Shape{Kind: Records, Blocks: 1024, Length: 16 << 10})
	if ok, err := Rebuild([][]byte{small}, from); ok || err != nil {
		t.Errorf("Rebuild into a small segment returned %v, %v", ok, err)
	}
}

func TestASampleChoosesTheShapeThatAllEntriesNeed(t *testing.T) {
	for name, valueLength := range map[string]func(int) int{"long": func(i int) int { return i % 200 }, "short": func(int) int { return 2 }} {
		seg := recordsOf(t, 900, valueLength)
		all, err := Measure(seg)
		if err != nil {
			t.Fatal(err)
		}
		sampled, err := MeasureToGrow(seg)
		if err != nil {
			t.Fatal(err)
		}
		if got, want := Choose(sampled), Choose(all); got != want || (got.Kind == Records) != (name == "long") {
			t.Errorf("%s values: got %+v, want %+v", name, got, want)
		}
	}
}
