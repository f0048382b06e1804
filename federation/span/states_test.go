// SPDX-License-Identifier: Apache-2.0

// This file tests when tasks with keyed state may change sites.

package span

import (
	"fmt"
	"strings"
	"testing"
	"time"
)

func keyedWords() Span {
	s := words()
	s.Keyed = map[string][]string{"asia": {"count"}}
	return s
}

func TestAnAnnouncedSlide(t *testing.T) {
	const id = "words"
	for name, c := range map[string]struct {
		spoil func(views map[string]View)
		want  string
	}{
		"Ready":        {func(map[string]View) {}, "true [asia asia asia eu] map[5:{0.2  [count count/w]}]"},
		"NotListed":    {func(v map[string]View) { delete(v["asia"].Keeping, id) }, "false"},
		"StateMissing": {func(v map[string]View) { v["asia"].Keeping[id].Leaving[5] = []string{"count/x"} }, "false"},
		"OldPromise": {func(v map[string]View) {
			v["eu"].Keeping[id].Copies[5] = Copy{States: []string{"count"}, Promised: "0.0"}
		}, "false"},
		"DeputyLate":       {func(v map[string]View) { v["us"].Placements[id] = Placement{} }, "false"},
		"DeputyAway":       {func(v map[string]View) { delete(v, "us") }, "true [asia] map[] all stays where it is, since site us"},
		"SourceAway":       {func(v map[string]View) { delete(v, "asia") }, "true [asia] map[] all stays where it is, since site asia is away"},
		"TargetCannotKeep": {func(v map[string]View) { v["eu"].Keeping[id].Copies[5] = Copy{Why: "full"} }, "true [asia] map[] all stays"},
	} {
		s := keyedWords()
		announced, err := s.Slide("eu", Slide{Component: "count", To: "eu", Tasks: 1})
		if s.Plan.Placement = announced; err != nil || announced.Sites["count"][0] != "asia" || s.Plan.Check(func(string) error { return nil }) != nil {
			t.Fatalf("%+v: %v", announced, err)
		}
		if announced.Routes() != "0.0" {
			t.Fatal("an announcement starts the borders anew")
		}
		if _, err := s.Slide("us", Slide{From: "eu", To: "us"}); err == nil {
			t.Fatal("the deputy takes over during an announcement")
		}
		views := map[string]View{}
		for site, k := range map[string]Keeping{
			"asia": {Listed: "0.1", Leaving: map[int32][]string{5: {"count"}}}, "us": {},
			"eu": {Copies: map[int32]Copy{5: {States: []string{"count", "count/w"}, Promised: "0.1"}}},
		} {
			views[site] = View{Placements: map[string]Placement{id: announced}, Keeping: map[string]Keeping{id: k}}
		}
		c.spoil(views)
		next, due := s.Next(views, time.Second)
		if got := fmt.Sprintf("%t %v %v %s", due, next.Sites["count"], next.Came, next.Why); !strings.HasPrefix(got, c.want) || due && (next.Routes() == "0.2") != (len(next.Came) > 0) {
			t.Errorf("%s: %s", name, got)
		}
		if late, due := s.Next(views, time.Hour); !due || late.Bringing != nil || len(late.Came) > 0 {
			t.Errorf("%s, after an hour: %+v", name, late)
		}
	}
}

func TestATakeoverNeedsAWholeCopyOfEachTask(t *testing.T) {
	whole := Copy{States: []string{"count"}, Whole: true}
	for _, c := range []struct {
		last Copy
		want string
	}{
		{whole, "[us] 4 <nil>"},
		{Copy{}, "no whole copy of task 5"},
		{Copy{States: whole.States}, "no whole copy of task 5"},
		{Copy{States: whole.States, Whole: true, Tenure: "0.7"}, "no whole copy of task 5"},
	} {
		next, err := keyedWords().Slide("eu", Slide{From: "asia", To: "us", Away: []string{"asia"}, Copies: map[int32]Copy{2: whole, 3: whole, 4: whole, 5: c.last}})
		if got := fmt.Sprint(next.Sites["count"], len(next.Came), err); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c.last, got)
		}
	}
}

func TestAStandbyIsNamedAndWithdrawn(t *testing.T) {
	s := keyedWords()
	for _, c := range [][2]string{{"us", "true map[asia:us] 0.0"}, {"us", "false"}, {"venus", "false"}, {"mars", "true map[asia:mars] 0.2"}, {"", "true map[] 0.2"}} {
		runs := View{Terms: Terms{Run: true}}
		next, due := s.Next(map[string]View{"asia": {Terms: Terms{Standby: c[0]}, Keeping: map[string]Keeping{s.ID: {Wish: true}}}, "us": runs, "mars": runs}, 0)
		if got := fmt.Sprint(due, next.Standbys, " ", next.Routes()); !strings.HasPrefix(got, c[1]) {
			t.Errorf("%q: %s", c[0], got)
		}
		s.Plan.Placement = next
	}
	s.Plan.Placement.Quiet[1] = "0.1/../.."
	if s.Plan.Check(func(string) error { return nil }) == nil {
		t.Error("a path is taken for a version")
	}
}
