// SPDX-License-Identifier: Apache-2.0

// Tests of where the keys go when a bolt's grouping changes.

package rescale

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/worker/grouping"
)

func TestKeysFollowAChangedGrouping(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		key, old, next string
		refused        bool
	}{
		{key: "shop item", old: "shop item", next: "shop"},
		{key: "shop item", old: "shop", next: "shop item"},
		{key: "shop item", old: "shop item", next: "item shop"},
		{key: "shop item", old: "item shop", next: "shop item"},
		{key: "shop", old: "shop", next: "shop item", refused: true},
		{key: "shop day", old: "shop item", next: "item", refused: true},
	} {
		const from = 7
		const to = 5
		values := func(fields string, n int) (list []any) {
			for field := range strings.FieldsSeq(fields) {
				list = append(list, fmt.Sprint(field, n*n*len(field)+int(field[0])*n))
			}
			return list
		}
		keys := make(sample, from)
		want := map[string]int32{}
		for n := range 100 {
			key := strings.ReplaceAll(fmt.Sprintf("%q", values(c.key, n)), " ", ",")
			keys.add(int(grouping.Index(values(c.old, n), from)), []byte(key))
			want[key] = grouping.Index(values(c.next, n), to)
		}
		change := &routing.Change{Old: routing.Input{Fields: strings.Fields(c.old)}, Next: routing.Input{Fields: strings.Fields(c.next)}}
		var candidates []*placer
		for _, f := range withLayouts(formatsFor("json", ""), change) {
			candidates = append(candidates, newPlacer(f, "json", from, to))
		}
		format, err := keys.choose(candidates)
		if (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
		if err != nil {
			continue
		}
		for task := range keys {
			for _, key := range keys[task] {
				if got, err := newPlacer(format, "json", from, to).place(task, key); err != nil || got != int(want[string(key)]) {
					t.Fatalf("%+v: %s goes to %d, want %d (%v)", c, key, got, want[string(key)], err)
				}
			}
		}
	}
}
