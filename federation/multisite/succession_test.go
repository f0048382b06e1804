// SPDX-License-Identifier: Apache-2.0

// This file tests how the versions of a topology are matched.

package multisite

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func oneEdge(change func(*Edge)) Wiring {
	e := Edge{From: TaskRange{"a", 1, 1}, To: TaskRange{"b", 2, 3}, Stream: "default", StreamID: 1, Grouping: "fields", Keys: []int{0}}
	change(&e)
	return Wiring{ID: "t-eu-1-1", Edges: []Edge{e}}
}

func TestWhichEdgesContinue(t *testing.T) {
	old := oneEdge(func(*Edge) {})
	apart := Placement{Sites: map[string][]string{"a": {"eu"}, "b": {"us"}}}
	together := Placement{Sites: map[string][]string{"a": {"eu"}, "b": {"eu"}}}
	for name, c := range map[string]struct {
		change  func(*Edge)
		regroup bool
		misfit  string
	}{
		"other ids":    {func(e *Edge) { e.To = TaskRange{"b", 5, 6} }, false, ""},
		"more tasks":   {func(e *Edge) { e.To.Last++ }, true, ""},
		"other keys":   {func(e *Edge) { e.Keys = []int{1} }, true, ""},
		"shuffled":     {func(e *Edge) { e.Grouping = "shuffle" }, false, ""},
		"to all":       {func(e *Edge) { e.Grouping = "all" }, false, "cannot apply the grouping all"},
		"other fields": {func(e *Edge) { e.Fields = "x" }, false, "has other fields"},
		"other bolt":   {func(e *Edge) { e.To.ID = "c" }, false, "b no longer reads"},
	} {
		next := oneEdge(c.change)
		_, regroup, _ := next.Continuation(old.Edges[0])
		err := next.Misfit(old, apart, nil)
		if regroup != c.regroup {
			t.Errorf("%s: regroup is %t, want %t", name, regroup, c.regroup)
		}
		if c.misfit == "" && err != nil {
			t.Errorf("%s: Misfit returns %v, want no error", name, err)
		}
		if c.misfit != "" && !strings.Contains(fmt.Sprint(err), c.misfit) {
			t.Errorf("%s: Misfit returns %v, want an error with %q", name, err, c.misfit)
		}
		if err := next.Misfit(old, together, nil); err != nil {
			t.Errorf("%s, within one site: %v", name, err)
		}
	}
	if err := oneEdge(func(e *Edge) { e.To.ID = "c" }).Misfit(old, apart, map[string]string{"b": "c"}); err != nil {
		t.Errorf("a renamed bolt: %v", err)
	}
}

func TestMalformedSuccessionsAreRefused(t *testing.T) {
	good := oneEdge(func(*Edge) {})
	isVersion := func(id string) bool { return id == good.ID }
	if err := (&Succession{Current: good, Earlier: []Wiring{good}}).Check(isVersion); err != nil {
		t.Error(err)
	}
	for name, s := range map[string]Succession{
		"another topology": {Earlier: []Wiring{{ID: "../other"}}},
		"too many":         {Earlier: slices.Repeat([]Wiring{good}, MaxEarlier+1)},
		"no tasks":         {Current: oneEdge(func(e *Edge) { e.To.Last = 1 })},
		"negative key":     {Earlier: []Wiring{oneEdge(func(e *Edge) { e.Keys[0] = -1 })}},
	} {
		if s.Check(isVersion) == nil {
			t.Errorf("%s is accepted", name)
		}
	}
}

func TestAMemberLearnsThatItsPartIsReplaced(t *testing.T) {
	plan := Plan{Placement: Placement{Members: []string{"eu", "us"}}}
	part := Record{ID: "first", Home: "eu", Plan: plan}
	successor := Record{ID: "third", Home: "eu", Plan: plan, Succession: &Succession{Earlier: []Wiring{{ID: "first"}, {ID: "second"}}}}
	for want, home := range map[bool][]Record{true: {successor}, false: {{ID: "resubmitted", Home: "eu", Plan: plan}}} {
		steps := Reconcile("us", "eu", []Record{part}, ViewFor("eu", "us", home), false)
		if steps[0].Order.Kill == nil || steps[0].Order.Replaced != want {
			t.Errorf("the steps for %s are %+v", home[0].ID, steps)
		}
	}
}

func TestReplicasFromBeforeARescaleRefuseNoSubmit(t *testing.T) {
	old := Holding{Site: "asia", For: "us", Home: "eu", Topology: "t", Component: "b", Tasks: 1, Histories: map[int32]uint64{0: 1}}
	rescaled := Holding{Site: "us", Home: "eu", Topology: "t", Component: "b", Tasks: 2, Histories: map[int32]uint64{0: 2, 1: 3}}
	s := Submission{Home: "eu", Topology: "t", Spans: true, Sites: func(string) []string { return []string{"us", "us"} }}
	with := s.Check([]Holding{old, rescaled})
	alone := s.Check([]Holding{old})
	if with != nil || alone == nil {
		t.Errorf("with the rescaled states: %v; without them: %v", with, alone)
	}
}
