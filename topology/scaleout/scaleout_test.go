// SPDX-License-Identifier: Apache-2.0

package scaleout

import (
	"fmt"
	"strings"
	"testing"
)

func TestCopyDecides(t *testing.T) {
	skewed := Measure{Task: 4, Time: 1, Keys: []Key{{1, "the", 0.9}, {2, "a", 0.03}}}
	flat := Measure{Task: 4, Time: 1, Keys: []Key{{1, "the", 0.06}}}
	for _, c := range []struct {
		ask  Request
		m    Measure
		want string
	}{
		{Request{}, skewed, `keep 0.17 task 4 shares the hot keys "the" (90 %) with 3`},
		{Request{Copies: 1, By: ByRange}, skewed, "hash ranges with 1"},
		{Request{}, flat, "hash ranges with 3"},
		{Request{By: ByKeys}, flat, `keep 0.00 task 4 shares the hot keys "the"`},
		{Request{}, Measure{Task: 4}, "hash ranges with 3"},
		{Request{Off: true}, skewed, "uses no helper instances"},
		{Request{By: ByKeys}, Measure{Task: 4}, "no key had 5 %"},
		{Request{Copies: 4}, skewed, "room for 1 to 3"},
		{Request{By: "luck"}, skewed, "by range or by keys"},
		{Request{Off: true, Copies: 1}, skewed, "off takes neither"},
	} {
		changes, err := c.ask.Decide([]Measure{c.m}, 3)
		got := fmt.Sprint(err)
		if err == nil {
			got = fmt.Sprintf("keep %.2f %s", changes[0].Route.Keep, changes[0].Why)
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s; want %s", c.ask, got, c.want)
		}
	}
}

func TestPolicyOfCopies(t *testing.T) {
	var trend Trend
	var route Route
	var now int64
	hot := func(hash uint32) []Key { return []Key{{hash, "hot", 0.9}} }
	for i, step := range []struct {
		times           int
		m               Measure
		changes, copies int
	}{
		{2, Measure{Rate: 100, Busy: 1, Keys: hot(1)}, 0, 0},
		{1, Measure{Rate: 100, Busy: 0.5, Keys: hot(1)}, 0, 0},
		{2, Measure{Rate: 100, Busy: 1, Keys: hot(1)}, 0, 0},
		{1, Measure{Rate: 100, Busy: 1, Keys: hot(1)}, 1, 1},
		{30, Measure{Rate: 200, Busy: 1, Keys: hot(1)}, 1, 2},
		{30, Measure{Rate: 200, Busy: 1, Keys: hot(2)}, 1, 2},
		{30, Measure{Rate: 200, Busy: 1}, 1, 2},
		{30, Measure{Rate: 60, Busy: 0.1}, 0, 2},
		{14, Measure{Rate: 40, Busy: 0.1}, 0, 2},
		{30, Measure{Rate: 40, Busy: 0.1}, 1, 0},
	} {
		changes := 0
		for range step.times {
			now++
			step.m.Time = now
			for range 2 { // a measure that is read twice counts once
				if change, ok := trend.Observe(step.m, route, 2); ok {
					route, changes = change.Route, changes+1
				}
			}
		}
		if changes != step.changes || route.Copies != step.copies {
			t.Fatalf("step %d: %d changes to %+v", i, changes, route)
		}
	}
	for range 10 {
		now++
		if change, ok := trend.Observe(Measure{Time: now, Rate: 9, Busy: 1}, Route{Copies: 1, By: ByRange}, 2); ok {
			t.Fatalf("an operator's route is changed: %s", change.Why)
		}
	}
}

func TestAChangeForReadersHasNoKey(t *testing.T) {
	t.Parallel()
	changes, err := Request{By: ByKeys}.Decide([]Measure{{Task: 4, Time: 1, Keys: []Key{{1, "ann@example.org", 0.6}, {2, "bob", 0.3}}}}, 3)
	if err != nil {
		t.Fatal(err)
	}
	if got := changes[0].WithoutValues(); !strings.HasPrefix(got, "task 4 shares its hot keys (2, with 90 % of its tuples) with 3 of") {
		t.Errorf("readers get %s", got)
	}
}
