// SPDX-License-Identifier: Apache-2.0

package each

// This file finds the records that have passed a test.

// Select returns the indexes of the verdicts that equal want, in the memory of indexes, which must be as long as verdicts.
//
// It has no branch, because the processor cannot predict most tests. Inlined into a larger function, it would keep its count in memory.
//
//go:noinline
func Select(verdicts []bool, want bool, indexes []int32) []int32 {
	count := 0
	for i, v := range verdicts {
		indexes[count] = int32(i)
		if v == want {
			count++
		}
	}
	return indexes[:count]
}
