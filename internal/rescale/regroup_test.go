// SPDX-License-Identifier: Apache-2.0

// Tests of where the keys go when a bolt's grouping changes.

package rescale

import (
	"cmp"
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
		for _, f := range withLayouts(formatsFor("json", ""), change, from) {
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

func groupedBy(fields ...string) routing.Inputs {
	if fields == nil {
		return routing.Inputs{{From: "in", Kind: routing.Shuffle}}
	}
	return routing.Inputs{{From: "in", Kind: routing.ByFields, Fields: fields}}
}

func TestTheKeysOfASingleTaskFollowAChangedGrouping(t *testing.T) {
	t.Parallel()
	const tasks = 7
	for next, values := range map[string][]any{"shop": {"north"}, "item shop": {"tea", "north"}} {
		target := &Target{Tasks: map[string]int32{"count": tasks}, Routings: map[string]routing.Inputs{"count": groupedBy(strings.Fields(next)...)}}
		if _, regroup := target.routingOf("count", "", groupedBy().Text(), 1); regroup != nil {
			t.Errorf("a former shuffle gives %v", regroup)
		}
		_, regroup := target.routingOf("count", "", groupedBy("shop", "item").Text(), 1)
		if regroup == nil {
			t.Fatalf("the grouping by %s is not noticed", next)
		}
		var candidates []*placer
		for _, f := range withLayouts(formatsFor("json", ""), regroup, 1) {
			candidates = append(candidates, newPlacer(f, "json", 1, tasks))
		}
		key := []byte(`["north","tea"]`)
		format, err := sample{{key}}.choose(candidates)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := newPlacer(format, "json", 1, tasks).place(0, key); err != nil || got != int(grouping.Index(values, tasks)) {
			t.Errorf("with the grouping by %s, the key goes to %d (%v)", next, got, err)
		}
	}
}

func TestARescaleRecordsTheGroupingThatItDividesFor(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		from         int32
		stored, want routing.Inputs
		fields       []string
		outcome      string
	}{
		{from: 1, stored: groupedBy()},
		{from: 2, stored: groupedBy("shop"), want: groupedBy("shop")},
		{from: 2, stored: groupedBy("shop"), fields: []string{"shop"}, want: groupedBy("shop")},
		{from: 2, stored: groupedBy("shop", "item"), fields: []string{"shop"}, want: groupedBy("shop"), outcome: "to fields (shop)"},
		{from: 2, stored: groupedBy(), fields: []string{"shop"}, want: groupedBy(), outcome: "not grouped by fields"},
		{from: 2, fields: []string{"shop"}, outcome: "not recorded"},
	} {
		planned := &change{From: c.from, To: 4, routing: c.stored.Text()}
		regroup, err := (&run{Fields: c.fields}).applyFields(planned)
		if got := fmt.Sprint(regroup, err); !strings.Contains(got, cmp.Or(c.outcome, "<nil> <nil>")) || planned.routing != c.want.Text() {
			t.Errorf("%+v: %s, and the routing is %s", c, got, planned.routing)
		}
	}
}
