// SPDX-License-Identifier: Apache-2.0

// This file tests keys whose tasks do not show the order of their values.

package rescale

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/worker/grouping"
)

func TestAnOrderThatTheTasksDoNotShowIsNotTakenSilently(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		from, to int32
		next     string
		trusted  bool
		want     string
	}{
		{from: 2, to: 2, next: "shop", want: "refused"},
		{from: 3, to: 3, next: "shop", want: "refused"},
		{from: 2, to: 2, next: "shop", trusted: true},
		{from: 2, to: 2, next: "item shop"},
		{from: 4, to: 4, next: "shop"},
		{from: 2, to: 4, want: "refused"},
		{from: 2, to: 4, trusted: true},
		{from: 2, to: 1},
		{from: 4, to: 8},
	} {
		keys := make(sample, c.from)
		for n := range 100 {
			shop := fmt.Sprint("s", n%7)
			item := fmt.Sprint("i", n)
			keys.add(int(grouping.Index([]any{shop, item}, c.from)), fmt.Appendf(nil, "[%q,%q]", shop, item))
		}
		formats := formatsFor("json", "json-fields")
		if c.next != "" {
			regroup := &routing.Change{Old: routing.Input{Fields: []string{"shop", "item"}}, Next: routing.Input{Fields: strings.Fields(c.next)}}
			formats = withLayouts(formats, regroup, c.from)
		}
		r := &run{TrustKeys: c.trusted}
		planned := &change{From: c.from, To: c.to}
		got := ""
		if err := r.checkOrder(planned, keys, newPlacer(formats[0], "json", c.from, c.to)); err != nil {
			got = "refused"
		}
		if got != c.want {
			t.Errorf("%+v: the change is %q", c, got)
		}
	}
}
