// SPDX-License-Identifier: Apache-2.0

// This file tests the choice of supervisors for new states.

package relay_test

import (
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/state/relay"
)

func TestStatesArePlacedWhereTheyFit(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		free  relay.Room
		sizes []uint64
		want  string // "" if they do not fit
	}{
		"an older Nimbus":       {nil, []uint64{9, 9, 9}, "a b a"},
		"one is full":           {relay.Room{"a": 8, "b": 30}, []uint64{9, 9, 9}, "b b b"},
		"the largest go first":  {relay.Room{"a": 10, "b": 4}, []uint64{4, 10}, "b a"},
		"the sum does not fit":  {relay.Room{"a": 10, "b": 10}, []uint64{6, 6, 6}, ""},
		"one reports no bounds": {relay.Room{"a": 0}, []uint64{9, 9}, "b b"},
	} {
		nodes, err := relay.NewPlacer([]string{"a", "b"}, c.free).PlaceAll(c.sizes)
		if got := strings.Join(nodes, " "); got != c.want || (err != nil) != (c.want == "") {
			t.Errorf("%s: got %q, %v", name, got, err)
		}
	}
}
