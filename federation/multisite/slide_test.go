// SPDX-License-Identifier: Apache-2.0

// This file tests placements: single changes, and sites that tell each other of them over links that come and go.

package multisite

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

// words returns the record of a topology whose home is eu, whose standby is us.
func words() Record {
	return Record{ID: "words", Home: "eu", Plan: Plan{
		Components: []Component{{ID: "__acker", First: 1, Last: 1}, {ID: "count", First: 2, Last: 5}, {ID: "spout", First: 6, Last: 7}},
		Placement:  Placement{Deputy: "us", Members: []string{"asia", "eu", "us"}, Sites: map[string][]string{"count": {"asia"}, "spout": {"eu", "us"}}},
	}}
}

func TestSlide(t *testing.T) {
	for _, c := range []struct {
		by   string
		r    Slide
		want string
	}{
		{"eu", Slide{Component: "count", To: "us"}, "0.1 map[count:[us] spout:[eu us]] <nil>"},
		{"eu", Slide{Component: "count", To: "mars", Tasks: 1}, "count:[asia asia asia mars]"},
		{"us", Slide{From: "eu", To: "us"}, "1.0 map[count:[asia] spout:[us]] <nil>"},
		{"us", Slide{From: "asia", To: "us"}, "its home, decides"},
		{"asia", Slide{From: "eu", To: "asia"}, "its home, decides"},
		{"eu", Slide{Component: "count", To: "us", Tasks: 5}, "only 4 tasks"},
		{"eu", Slide{Component: "count", To: "asia"}, "no such task"},
		{"eu", Slide{Component: "__acker", To: "us"}, "the components are count, spout"},
		{"eu", Slide{To: "us"}, "name a component"},
	} {
		s := words()
		next, err := s.Slide(c.by, c.r)
		if got := fmt.Sprint(next.Version(), " ", next.Sites, err); !strings.Contains(got, c.want) || !reflect.DeepEqual(s, words()) {
			t.Errorf("%+v: %s", c, got)
		}
	}
	s := words()
	s.Plan.Components[1].Stateful = true
	if _, err := s.Slide("eu", Slide{From: "asia", To: "us"}); err == nil {
		t.Error("a bolt would begin with an empty state")
	}
	forged := words().Plan.Placement
	forged.Term++
	if _, follows := s.Follow("eu", "asia", forged); follows {
		t.Error("a mere member has placed tasks")
	}
	forged.Sites["count"] = []string{"us"}
	if next, _ := s.Follow("eu", "us", forged); next.Sites["count"][0] != "asia" {
		t.Error("the deputy has moved a stateful bolt")
	}
}

func TestALeaseOutlastsATakeover(t *testing.T) {
	s, peers := words(), map[string]Seen{"eu": {Away: time.Hour}}
	s.Plan.LeaseSecs = 60
	_, before := s.Expired(peers)
	s.Plan.Placement, _ = s.Slide("us", Slide{From: "eu", To: "us"})
	if _, after := s.Expired(peers); !before || after {
		t.Errorf("expired before the takeover: %t, after it: %t", before, after)
	}
}

func TestFailoverNeedsTwoWhoMissASite(t *testing.T) {
	up, lost := Seen{Terms: Terms{Run: true}}, Seen{Away: time.Hour, Terms: Terms{Standby: "us"}}
	for name, c := range map[string]struct {
		here  string
		peers map[string]Seen
		want  string
	}{
		"member lost":     {"eu", map[string]Seen{"asia": lost, "us": up}, "asia>us"},
		"home lost":       {"us", map[string]Seen{"eu": lost, "asia": up}, "eu>us"},
		"not the deputy":  {"asia", map[string]Seen{"eu": lost, "us": up}, ""},
		"cut off itself":  {"us", map[string]Seen{"eu": lost, "asia": lost, "mars": up}, ""},
		"one link is cut": {"eu", map[string]Seen{"asia": lost, "us": {Sees: []string{"asia"}, Terms: up.Terms}}, ""},
		"no standby":      {"eu", map[string]Seen{"asia": {Away: time.Hour}, "us": up}, ""},
		"no grant":        {"eu", map[string]Seen{"asia": lost, "us": {}}, ""},
	} {
		var w Watch
		for second, want := range []string{"", "", c.want} {
			got := ""
			if due := w.Failovers(c.here, []Record{words()}, c.peers, time.Unix(int64(second), 0), 2*time.Second); due != nil {
				got = due[0].From + ">" + due[0].To
			}
			if got != want {
				t.Errorf("%s, after %d s: %q", name, second, got)
			}
		}
	}
}

func TestSilenceCountsTowardsAFailover(t *testing.T) {
	peers := map[string]Seen{"asia": {Away: 2 * time.Second, Silent: true, Terms: Terms{Standby: "us"}}, "us": {Terms: Terms{Run: true}}}
	var w Watch
	for second, want := range []int{0, 0, 0, 1} {
		if due := w.Failovers("eu", []Record{words()}, peers, time.Unix(int64(second), 0), 5*time.Second); len(due) != want {
			t.Errorf("%d s after it was found silent: %+v", second, due)
		}
	}
}

func TestASiteWithAStandbyGatewayGetsTimeToTakeOver(t *testing.T) {
	for asked, want := range map[int]int64{0: 5, -3: 5, 10: 15, 1 << 60: 5 + maxTakeoverSecs} {
		peers := map[string]Seen{"asia": {Away: 1, Terms: Terms{Standby: "us", TakeoverSecs: asked}}, "us": {Terms: Terms{Run: true}}}
		var w Watch
		second := int64(0)
		for second < 1000 && w.Failovers("eu", []Record{words()}, peers, time.Unix(second, 0), 5*time.Second) == nil {
			second++
		}
		if second != want {
			t.Errorf("a site that asks for %d s is failed over after %d s", asked, second)
		}
	}
}

// Whatever the home and its standby decide during partitions, one version means one placement, and all end with the same.
func TestSitesAgreeAfterPartitions(t *testing.T) {
	names := []string{"asia", "eu", "us", "mars", "moon"}
	for seed := range uint64(300) {
		random := rand.New(rand.NewPCG(seed, 0))
		pick := func() string { return names[random.IntN(len(names))] }
		held, versions := map[string][]Record{"eu": {words()}}, map[string]Placement{}
		set := func(site string, p Placement) {
			held[site][0].Plan.Placement = p
			old, seen := versions[p.Version()]
			if err := held[site][0].Plan.Check(func(string) error { return nil }); err != nil {
				t.Fatalf("seed %d: the placement %+v is invalid: %v", seed, p, err)
			}
			if seen && !reflect.DeepEqual(old, p) {
				t.Fatalf("seed %d: version %s names two placements, %+v and %+v", seed, p.Version(), old, p)
			}
			versions[p.Version()] = p
		}
		hear := func(here, peer string) {
			for _, step := range Reconcile(here, peer, held[here], ViewFor(peer, here, held[peer]), false) {
				switch step.Do {
				case Admit:
					held[here] = []Record{held[peer][0]}
				case Follow:
					next, _ := held[here][0].Follow(here, peer, step.Placement)
					set(here, next)
				default:
					t.Fatalf("seed %d: site %s would end its share, and what it holds", seed, here)
				}
			}
		}
		for range 200 {
			if here, other := pick(), pick(); here != other && random.IntN(4) == 0 {
				hear(here, other)
			} else if held[here] != nil {
				if next, err := held[here][0].Slide(here, Slide{From: pick(), To: other}); err == nil {
					set(here, next)
				}
			}
		}
		hear("eu", "us")
		want := held["eu"][0].Plan.Placement
		for _, p := range versions {
			for _, c := range words().Plan.Components[1:] {
				if site := p.SiteOf(c, c.Last); !want.Ran(site, uint64(c.Last)) {
					t.Fatalf("seed %d: it is forgotten that %s had task %d under %s", seed, site, c.Last, p.Version())
				}
			}
		}
		for _, site := range want.Neighbours("eu") {
			if hear(site, "eu"); !reflect.DeepEqual(held[site][0].Plan.Placement, want) {
				t.Fatalf("seed %d: %s has %+v, eu %+v", seed, site, held[site][0].Plan.Placement, want)
			}
		}
	}
}
