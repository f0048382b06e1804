// SPDX-License-Identifier: Apache-2.0

// This file tests the return of tasks that have failed over.

package multisite

import (
	"testing"

	"github.com/google/go-cmp/cmp"
)

func TestASplitBringsBackExactlyTheTasksThatHaveFailedOver(t *testing.T) {
	s := words()
	s.Plan.Placement.Sites["count"] = []string{"asia", "us"}
	slide := func(r Slide, want ...Absence) {
		t.Helper()
		var err error
		if s.Plan.Placement, err = s.Slide("eu", r); err != nil {
			t.Fatal(err)
		}
		if err := s.Plan.Check(func(string) error { return nil }); err != nil {
			t.Fatal(err)
		}
		if diff := cmp.Diff(want, s.Plan.Absences()); diff != "" {
			t.Errorf("the absences after %+v: %s", r, diff)
		}
	}
	slide(Slide{From: "asia", To: "us", Failover: true}, Absence{"count", "asia", "us", 2})
	slide(Slide{From: "us", To: "eu", Away: []string{"us"}}, Absence{"count", "asia", "eu", 2}, Absence{"count", "us", "eu", 2}, Absence{"spout", "us", "eu", 1})
	slide(Slide{Component: "count", From: "eu", To: "asia", Tasks: 2}, Absence{"count", "us", "eu", 2}, Absence{"spout", "us", "eu", 1})
	if diff := cmp.Diff([]string{"asia", "asia", "eu", "eu"}, s.Plan.Placement.Sites["count"]); diff != "" {
		t.Errorf("the sites of count: %s", diff)
	}
	slide(Slide{From: "eu", To: "us"})
	slide(Slide{From: "us", To: "eu"})
}
