// SPDX-License-Identifier: Apache-2.0

package segment

import (
	"fmt"
	"testing"
)

// A segment with a spare index is filled until it is full, and extended for as long as Extended agrees.
func TestExtensionsEndAtTheLimitsOfASegment(t *testing.T) {
	for name, c := range map[string]struct {
		words  uint32
		length int
	}{"the index fills": {900, 50}, "the slot fills": {2000, 80}} {
		t.Run(name, func(t *testing.T) {
			seg, replicas := emptySegment(Shape{Kind: Records, Blocks: c.words, Length: roundLength(int(4*c.words) + 540*(c.length+10))}), 0
			key := func(i int) []byte { return fmt.Append(nil, "key", i) }
			count := 0
			for ; ; count++ {
				value := Value{Bytes: make([]byte, c.length+count%2)}
				if recordsPut(seg, Hash(key(count)), key(count), value) != Full {
					continue
				}
				stats, err := MeasureToGrow(seg)
				if err != nil {
					t.Fatal(err)
				}
				stats.Add(len(key(count)), len(value.Bytes), 0)
				shape, ok := Extended(seg, stats)
				if !ok {
					break
				}
				longer := emptySegment(shape)
				Extend(longer, seg)
				if seg, replicas = longer, replicas+1; recordsPut(seg, Hash(key(count)), key(count), value) == Full {
					t.Fatalf("extension %d has no room for the entry that caused it", replicas)
				}
			}
			if err := Verify(seg); err != nil || replicas == 0 || len(seg) > SlotSize || Entries(seg) != count {
				t.Fatalf("after %d extensions, %d bytes hold %d of %d entries: %v", replicas, len(seg), Entries(seg), count, err)
			}
			for i := range count {
				if value, ok := Find(seg, Hash(key(i)), key(i)); !ok || len(value.Bytes) != c.length+i%2 {
					t.Fatalf("entry %d is lost", i)
				}
			}
		})
	}
}
