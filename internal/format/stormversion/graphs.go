// SPDX-License-Identifier: Apache-2.0

// This file knows the one break in serialized bolts within a release line.

package stormversion

import (
	"bytes"
	"fmt"
	"slices"
)

// GraphRelease is the first release with JGraphT 1.5. It and its successors cannot read the graphs of earlier ones, and the reverse.
const GraphRelease = "2.8.7"

// HasGraph reports whether a serialized bolt contains a graph of JGraphT, as those of Trident and of the Streams API do.
func HasGraph(serialized []byte) bool {
	return bytes.Contains(serialized, []byte("org.apache.storm.shade.org.jgrapht."))
}

// GraphsDiffer reports whether one of two releases is before GraphRelease and the other is not. It is false if either is unknown.
func GraphsDiffer(a, b string) bool {
	isOld := func(version string) bool {
		numbers := make([]int, 3)
		_, _ = fmt.Sscanf(version, "%d.%d.%d", &numbers[0], &numbers[1], &numbers[2]) // A missing number counts as 0.
		return slices.Compare(numbers, []int{2, 8, 7}) < 0
	}
	return Parse(a).Known() && Parse(b).Known() && isOld(a) != isOld(b)
}
