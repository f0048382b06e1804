// SPDX-License-Identifier: Apache-2.0

// This file compares names.

package spelling

import (
	"fmt"
	"slices"
)

// Hint returns the end of a message that proposes the nearest of the names, or "" if there are none.
func Hint(wrong string, names []string) string {
	const maxCompared = 256 // The comparison takes quadratic time.
	if len(names) == 0 || len(wrong) > maxCompared {
		return ""
	}
	return fmt.Sprintf("; did you mean %q?", slices.MinFunc(names, func(a, b string) int { return Distance(wrong, a) - Distance(wrong, b) }))
}

// Distance counts the insertions, deletions and changes of a byte that lead from a to b.
func Distance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(row[j+1]+1, row[j]+1, change)
		}
	}
	return row[len(b)]
}
