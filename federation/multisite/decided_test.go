// SPDX-License-Identifier: Apache-2.0

// This file loses the home at every moment of a slide of keyed state.

package multisite

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"strings"
	"testing"
	"time"
)

// sliding is what each site has stored while the state of task 2 slides. Replicas catch up at once.
type sliding struct {
	*testing.T
	name     string
	from, to string
	held     map[string]*Record
	// owners are the sites that have ever had the task after the announcement with no need of a replica in the target.
	owners map[string]bool
}

func newSliding(t *testing.T, homeStandby, from, to string) *sliding {
	t.Helper()
	s := words()
	s.Plan.Components[1].Stateful, s.Keyed = true, map[string][]string{from: {"count"}}
	s.Plan.Placement.Deputy, s.Plan.Placement.Members = homeStandby, []string{"asia", "eu", "mars", "us"}
	s.Plan.Placement.Sites["count"] = []string{from}
	var err error
	if s.Plan.Placement, err = s.Slide("eu", Slide{Component: "count", To: to}); err != nil {
		t.Fatal(err)
	}
	w := &sliding{t, fmt.Sprintf("deputy %q, %s to %s", homeStandby, from, to), from, to, map[string]*Record{}, map[string]bool{}}
	for _, site := range s.Plan.Placement.Members {
		w.held[site] = new(s)
	}
	return w
}

func (w *sliding) store(site string, p Placement) {
	s := w.held[site]
	s.Plan.Placement = p
	if err := s.Plan.Check(func(string) error { return nil }); err != nil {
		w.Fatalf("%s: %+v: %v", w.name, p, err)
	}
	if p.Bringing == nil && p.SiteOf(s.Plan.Components[1], 2) == site {
		if w.owners[site] = true; len(w.owners) > 1 {
			w.Fatalf("%s: the state has two owners with %+v", w.name, p)
		}
	}
}

func (w *sliding) hear(here, peer string) {
	if next, ok := w.held[here].Follow(here, peer, w.held[peer].Plan.Placement); ok && here != peer {
		w.store(here, next)
	}
}

// lead lets the home take a step, while the site away is unreachable.
func (w *sliding) lead(away string, waited time.Duration) {
	views := map[string]View{}
	for site, s := range w.held {
		at, replicas := s.Plan.Placement, map[int32]Replica{}
		for task := int32(2); task <= 5; task++ {
			replicas[task] = Replica{States: []string{"count"}, Promised: w.held[w.from].Plan.Placement.Version()}
		}
		if site != away {
			views[site] = View{Placements: map[string]Placement{s.ID: at}, Keeping: map[string]Keeping{s.ID: {Listed: at.Version(), Copies: replicas}}}
		}
	}
	if next, due := w.held["eu"].Next(views, waited); due {
		w.store("eu", next)
	}
}

// takeOver does what the standby's gateway would while the home is lost.
func (w *sliding) takeOver() {
	s := w.held["us"]
	if r, due := s.failover("us", "eu", map[string]Seen{"eu": {Away: time.Hour}, "asia": {}}); due {
		r.Away = []string{"eu"}
		if next, err := s.Slide("us", r); err == nil {
			w.store("us", next)
		}
	}
}

// agree lets the sites exchange their placements, and returns the placement that all of them have then.
func (w *sliding) agree(sites ...string) Placement {
	for range 3 {
		for _, here := range sites {
			for _, peer := range sites {
				w.hear(here, peer)
			}
		}
	}
	want := w.held[sites[0]].Plan.Placement
	for _, site := range sites {
		if got := w.held[site].Plan.Placement; !reflect.DeepEqual(got, want) {
			w.Fatalf("%s: %s has %+v, %s %+v", w.name, site, got, sites[0], want)
		}
	}
	return want
}

// The home may be merely partitioned, and continue with any of the other sites.
func TestTheHomeStandbyEndsALastStepAndTheStateHasOnePrimary(t *testing.T) {
	t.Parallel()
	names, ends := []string{"asia", "eu", "mars", "us"}, map[string]int{}
	for seed := range uint64(1500) {
		random := rand.New(rand.NewPCG(seed, 0))
		order := random.Perm(len(names))
		w := newSliding(t, "us", names[order[0]], names[order[1]])
		w.name += fmt.Sprint(", seed ", seed)
		for !w.held["us"].Plan.Placement.InLastStep() {
			w.lead("", 0)
			w.agree(names...)
		}
		wander := func(away string) {
			for range random.IntN(12) {
				if site := names[random.IntN(len(names))]; site == "eu" {
					w.lead(away, time.Duration(random.IntN(2))*time.Minute)
				} else if site != away {
					w.hear(site, "eu")
				}
			}
		}
		wander("")
		wander("us")
		if w.held["us"].Plan.Placement.Bringing == nil { // the ordinary loss of a site
			continue
		}
		w.takeOver()
		wander("us")
		at := w.agree("us", "asia", "mars")
		if at.Bringing != nil {
			t.Fatalf("%s: still waits for the home: %+v", w.name, at)
		}
		ends[strings.Fields(at.Why)[2]]++
		if back := w.agree(names...); !reflect.DeepEqual(back.Came, at.Came) || back.Sites["count"][0] != at.Sites["count"][0] {
			t.Fatalf("%s: the home returns and makes %+v of %+v", w.name, back, at)
		}
	}
	if ends["undoes"] < 100 || ends["finishes"] < 100 {
		t.Errorf("ends: %v", ends)
	}
}

// decided returns a simulation in which all sites know the decision that the tasks of count slide from asia to mars.
func decided(t *testing.T, homeStandby string) *sliding {
	t.Helper()
	w := newSliding(t, homeStandby, "asia", "mars")
	for range 2 {
		w.lead("", 0)
		w.agree("eu", "us", "asia", "mars")
	}
	return w
}

func TestMembersTellEachOtherOfTheEndOfASlide(t *testing.T) {
	t.Parallel()
	w := decided(t, "")
	w.lead("", 0)
	w.hear("asia", "eu")
	if at := w.agree("mars", "asia", "us"); at.Sites["count"][0] != "mars" {
		t.Errorf("without the home: %+v", at)
	}
	w = decided(t, "us")
	if _, follows := w.held["mars"].Follow("mars", "asia", w.held["asia"].Plan.concluded()); follows {
		t.Error("a mere member has ended a slide that the deputy might undo")
	}
}

func TestADecisionOutlastsTheFailOverOfTheHomeStandby(t *testing.T) {
	t.Parallel()
	w := decided(t, "us")
	w.lead("us", time.Hour)
	home := w.held["eu"]
	w.store("eu", home.Invite("moon"))
	if _, err := home.Slide("eu", Slide{Component: "count", To: "eu"}); err == nil {
		t.Error("another slide undoes what the deputy might finish")
	}
	next, err := home.Slide("eu", Slide{From: "us", To: "eu", Away: []string{"us"}})
	if err != nil {
		t.Fatal(err)
	}
	w.store("eu", next)
	w.agree("eu", "us")
	w.lead("", time.Hour)
	if got := fmt.Sprint(home.Plan.Placement.Sites); got != "map[count:[mars] spout:[eu]]" {
		t.Errorf("in the end: %s", got)
	}
}

func TestAStandbyWithoutRoomStillEndsTheSlide(t *testing.T) {
	t.Parallel()
	w := decided(t, "us")
	next, err := w.held["us"].Slide("us", Slide{From: "eu", To: "us", Away: []string{"eu"}, NoRoom: true})
	if err != nil {
		t.Fatal(err)
	}
	w.store("us", next)
	if at := w.agree("us", "asia", "mars"); at.Bringing != nil || fmt.Sprint(at.Sites) != "map[count:[mars] spout:[eu us]]" {
		t.Errorf("without the home: %+v", at)
	}
}
