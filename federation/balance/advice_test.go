// SPDX-License-Identifier: Apache-2.0

// This file tests single choices, and a hundred sites that follow them.

package balance

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
)

// ownOf is a site's topology of the same name: two bolts of ten tasks.
func ownOf(home string) multisite.Record {
	return multisite.Record{ID: home, Home: home, Plan: multisite.Plan{
		Components: []multisite.Component{{ID: "chatty", First: 1, Last: 10}, {ID: "filter", First: 11, Last: 20}},
		Placement:  multisite.Placement{Members: []string{home}, Sites: map[string][]string{"chatty": {home}, "filter": {home}}},
	}}
}

func TestAdvise(t *testing.T) {
	takes := func(spare, price float64) multisite.Seen {
		return multisite.Seen{Terms: multisite.Terms{Run: true, Spare: spare, Price: price}}
	}
	for name, c := range map[string]struct {
		change func(*Site)
		want   string
	}{
		"cheapest site, least traffic": {func(*Site) {}, "8 filter us"},
		"below the threshold":          {func(s *Site) { s.Cores = 10 }, ""},
		"relief before price":          {func(s *Site) { s.Peers["us"] = takes(1, 1) }, "8 filter asia"},
		"too dear":                     {func(s *Site) { s.Peers["us"], s.Peers["asia"] = takes(1, 1), takes(9, 4) }, "2 filter us"},
		"narrow link":                  {func(s *Site) { s.Contracts = map[string]Contract{"us": {Pay: 3, Mbits: 2.5}} }, "3 filter us"},
		"state stays":                  {func(s *Site) { s.Spans[0].Plan.Components[1].Stateful = true }, "8 chatty us"},
		"another site's":               {func(s *Site) { s.Spans[0].Home = "us" }, ""},
		"too little memory": {func(s *Site) {
			s.Work[0].MemoryMB, s.Work[1].MemoryMB = 128, 128
			s.Peers["us"] = multisite.Seen{Terms: multisite.Terms{Run: true, Spare: 9, Price: 1, Room: &multisite.Room{MemoryMB: 300}}}
		}, "8 filter asia"},
	} {
		s := Site{
			Cores: 8, Contracts: map[string]Contract{"us": {Pay: 3}, "asia": {Pay: 3}}, Name: "eu", Spans: []multisite.Record{ownOf("eu")},
			Work:  []multisite.Work{{Topology: "eu", Component: "chatty", Cores: 5, In: 1e4, Out: 1e5}, {Topology: "eu", Component: "filter", Cores: 5, In: 1e4}},
			Peers: map[string]multisite.Seen{"us": takes(9, 1), "asia": takes(9, 2)},
		}
		c.change(&s)
		a, got := s.Advise(), ""
		if a.Slide != nil {
			got = fmt.Sprint(a.Slide.Tasks, " ", a.Slide.Component, " ", a.Slide.To)
		}
		if got != c.want {
			t.Errorf("%s: %q, since %s", name, got, a.Why)
		}
	}
}

func TestAPeakMovesNothing(t *testing.T) {
	var d Damper
	var due []int64
	for second := int64(0); second < 500; second += 10 {
		var a Advice
		if second < 30 || second > 100 {
			a.Slide = &multisite.Slide{}
		}
		if d.Due(a, time.Unix(second, 0)) {
			due = append(due, second)
		}
	}
	if fmt.Sprint(due) != "[130 430]" {
		t.Errorf("moves at %v", due)
	}
}

// This test has sites in a ring, each with contracts with four others. All decide at once, a third of the links are cut, and
// every fifth site is overloaded.
func TestAHundredSitesSettle(t *testing.T) {
	const n, threshold = 100, 10
	random := rand.New(rand.NewPCG(1, 0))
	records, cost := make([]multisite.Record, n), make([]float64, n) // cores of a task
	for i := range n {
		if records[i], cost[i] = ownOf(strconv.Itoa(i)), 0.1+random.Float64()/10; i%5 == 0 {
			cost[i] += 0.45
		}
	}
	measure := func() map[string]Site {
		all := map[string]Site{}
		for i := range n {
			s := Site{Cores: threshold, Contracts: map[string]Contract{}, Name: records[i].Home, Peers: map[string]multisite.Seen{}}
			for j := i + n - 2; j <= i+n+2; j++ {
				one := records[j%n]
				s.Spans, s.Contracts[one.Home] = append(s.Spans, one), Contract{Cores: 3}
				for id, tasks := range one.Plan.TasksIn(s.Name) {
					s.Work = append(s.Work, multisite.Work{Topology: one.ID, Component: id, Cores: float64(tasks) * cost[j%n]})
				}
			}
			delete(s.Contracts, s.Name)
			all[s.Name] = s
		}
		return all
	}
	for round := range 30 {
		all := measure()
		for i := range n {
			s := all[records[i].Home]
			for peer := range s.Contracts {
				j, _ := strconv.Atoi(peer)
				s.Peers[peer] = multisite.Seen{Away: time.Duration((i + j + round) % 3 / 2), Terms: multisite.Terms{Run: true, Spare: all[peer].Spare(s.Name)}}
			}
			a := s.Advise()
			if over := a.Cores > threshold; over && (i%5 != 0 || round > 20) || !over && i%5 == 0 && round == 0 {
				t.Fatalf("round %d: %s", round, a.Why)
			}
			if a.Slide != nil {
				records[i].Plan.Placement, _ = records[i].Slide(s.Name, *a.Slide)
			}
		}
	}
}
