// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of the tails that a host with too many parts merges.

package peer

import (
	"slices"
	"testing"
)

func TestTheMostCrowdedTailsAreChosenUntilThePartsFit(t *testing.T) {
	t.Parallel()
	const threeSegments = 3 << 16
	manyStates := slices.Repeat([]tailSize{{partsPerReplica, threeSegments}}, 1000)
	for name, c := range map[string]struct {
		tails []tailSize
		want  []int
	}{
		"no replica":                    {},
		"at the bound":                  {[]tailSize{{minHostParts, 0}}, nil},
		"one merge is enough":           {[]tailSize{{2000, 0}, {3000, 0}}, []int{1}},
		"two merges are needed":         {[]tailSize{{2000, 0}, {3000, 0}, {2500, 0}}, []int{1, 2}},
		"a small base justifies none":   {[]tailSize{{minHostParts + 1, threeSegments}}, []int{0}},
		"a large base justifies many":   {[]tailSize{{50_000, 100 << 20}}, nil},
		"many states have a high bound": {manyStates, nil},
		"many states beyond the bound":  {append([]tailSize{{partsPerReplica + 1, 0}}, manyStates...), []int{0}},
	} {
		if got := mostCrowded(c.tails); !slices.Equal(got, c.want) {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
