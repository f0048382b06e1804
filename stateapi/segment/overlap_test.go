// SPDX-License-Identifier: Apache-2.0

// This file tests that Verify notices records that overlap.

package segment

import (
	"errors"
	"strings"
	"testing"
)

func TestRangesOfBitsCollideOnlyIfTheyOverlap(t *testing.T) {
	places := []uint32{0, 1, 2, 62, 63, 64, 65, 127, 128, 129, 200}
	for _, a := range places {
		for _, m := range places[1:] {
			for _, b := range places {
				for _, n := range places[1:] {
					set := make([]uint64, 7)
					if apart := a+m <= b || b+n <= a; !takeBits(set, a, m) || takeBits(set, b, n) != apart {
						t.Fatalf("%d bits from %d and %d bits from %d were misjudged", m, a, n, b)
					}
				}
			}
		}
	}
}

func TestARecordInsideAnotherIsRefused(t *testing.T) {
	shape := Shape{Kind: Records, Blocks: 8, Length: 256}
	seg, inner := make([]byte, shape.Length), make([]byte, recordUnit)
	Init(seg, shape, 1, 0, 0)
	writeRecord(inner, []byte("b"), Value{})
	if !insert(seg, Hash([]byte("a")), []byte("a"), Value{Bytes: inner}) || Verify(seg) != nil {
		t.Fatal("the segment is not valid to begin with")
	}
	hash := Hash([]byte("b"))
	setWord(seg, recordsFree(seg, hash), recordTag(hash)|recordStart(shape.Blocks)/recordUnit+1)
	if err := Verify(seg); !errors.Is(err, ErrCorrupt) || !strings.Contains(err.Error(), "overlap") {
		t.Errorf("got %v", err)
	}
}
