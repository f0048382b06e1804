// SPDX-License-Identifier: Apache-2.0

package helpers

import (
	"math"
	"strconv"
	"testing"

	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/scaleout"
)

func TestRoutesEvenOutWhatWasMeasured(t *testing.T) {
	const tuples = 100_000
	for _, c := range []struct {
		hot int // of ten tuples; each other one has a key of its own
		by  scaleout.By
	}{{9, scaleout.ByKeys}, {0, scaleout.ByRange}} {
		var r Router
		deal := func(route scaleout.Route) (got [4]float64) {
			for i := range tuples {
				key := strconv.Itoa(i)
				if i%10 < c.hot {
					key = "hot"
				}
				if got[r.Pick(&route, []any{i, key}, []int{1})]++; len(r.counts) > counters {
					t.Fatal("the sketch grows")
				}
			}
			return got
		}
		if got := deal(scaleout.Route{}); got[0] != tuples {
			t.Fatalf("without a route: %v", got)
		}
		n, keys := r.Take()
		changes, err := scaleout.Request{}.Decide([]scaleout.Measure{{Keys: keys}}, 3)
		if err != nil || n != tuples || changes[0].Route.By != c.by {
			t.Fatal(n, changes, err)
		}
		for i, got := range deal(changes[0].Route) {
			if math.Abs(got/tuples-0.25) > 0.02 {
				t.Errorf("by %s, number %d gets %v tuples", c.by, i, got)
			}
		}
	}
}

func TestTotals(t *testing.T) {
	type add struct {
		from             Mark
		key, value, want any
	}
	for merge, adds := range map[topology.Merge][]add{
		topology.Sum: {
			{Mark{0, 1}, 1, int32(5), int32(5)},
			{Mark{7, 2}, int64(1), int64(2), int32(7)},
			{Mark{7, 1}, int32(1), int64(1), int32(7)}, // it comes late
			{Mark{7, 2}, 1, int64(2), int32(7)},        // it comes again
			{Mark{8, 1}, 1, int64(1), int32(8)},        // the copy's successor
			{Mark{8, 2}, "1", 1.5, 1.5},
			{Mark{0, 2}, "1", 2, 3.5},
			{Mark{8, 3}, 1, int64(1 << 60), int64(1<<60 + 7)},
		},
		topology.Min: {{Mark{0, 1}, "", 5, 5}, {Mark{7, 1}, "", 6.5, 5}, {Mark{7, 2}, "", -0.5, -0.5}},
		topology.Max: {{Mark{0, 1}, nil, 1<<60 + 1, 1<<60 + 1}, {Mark{7, 1}, nil, 1 << 60, 1<<60 + 1}, {Mark{7, 2}, nil, 1<<60 + 2, 1<<60 + 2}},
	} {
		totals := NewTotals(topology.Helpers{Merge: merge, Key: []string{"k"}, Value: "v"}, []string{"v", "k"})
		for i, a := range adds {
			values := []any{a.value, a.key}
			if got := totals.Add(a.from, values); got[0] != a.want || got[1] != a.key || values[0] != a.value {
				t.Errorf("%s, tuple %d: %#v, want %#v", merge, i, got, a.want)
			}
		}
		if totals.Check([]any{"5", ""}) == nil {
			t.Error("a text passes for a number")
		}
	}
}

func TestASingleTupleMakesNoHotKey(t *testing.T) {
	t.Parallel()
	var r Router
	r.Pick(&scaleout.Route{}, []any{"cold"}, []int{0})
	if n, keys := r.Take(); n != 1 || len(keys) != 0 {
		t.Errorf("%d tuples, keys %v", n, keys)
	}
}

func TestLostAndLargeTotalsAreReportedOnce(t *testing.T) {
	var w Watch
	for i, step := range []struct {
		err  error
		want bool
	}{
		{w.Hears(Mark{1, 1}), false},
		{w.Hears(Mark{1, 5}), false},
		{w.Hears(Mark{2, 5}), true},
		{w.Hears(Mark{2, 6}), false},
		{w.Holds(manyKeys - 1), false},
		{w.Holds(manyKeys), true},
		{w.Holds(manyKeys + 1), false},
		{w.Holds(2 * manyKeys), true},
	} {
		if (step.err != nil) != step.want {
			t.Errorf("step %d: %v", i, step.err)
		}
	}
}
