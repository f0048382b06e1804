// SPDX-License-Identifier: Apache-2.0

// This file tests how often segments grow.

package segment

import "testing"

func TestNumbersGrowThriceBetweenSplits(t *testing.T) {
	for half := MaxEntries/2 - 200; half <= MaxEntries/2+200; half++ {
		var lengths []uint32
		for entries := half; entries <= MaxEntries && len(lengths) < 10; {
			shape := Choose(statsOf(entries, 8, 8, 0))
			if shape.Kind != Fixed {
				t.Fatalf("%d numbers get kind %d", entries, shape.Kind)
			}
			lengths = append(lengths, shape.Length)
			entries = int(limit8(shape.Blocks)) + 1
		}
		if len(lengths) != 4 {
			t.Fatalf("a half of %d entries has the lengths %d, want four", half, lengths)
		}
	}
}
