// SPDX-License-Identifier: Apache-2.0

// This file tests the policies among a hundred sites.

package sitesim

import (
	"errors"
	"flag"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/thrift/storm"
)

var seeds = flag.Uint64("seeds", 1, "how many worlds each test runs")

// hop is the longest time that a change takes to reach a peer: an answer that just missed it, a pause, and the next
// answer.
const hop = 2*(2*slowest+tick) + viewEvery

func worlds(t *testing.T, test func(*world)) {
	t.Helper()
	for seed := range *seeds {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			w := newWorld(seed, 100, 100)
			w.run(2 * hop)
			w.checkAgreement()
			if test(w); w.faults != nil {
				t.Fatalf("%v\n%s", errors.Join(w.faults...), strings.Join(w.story, "\n"))
			}
			t.Logf("%v, %d slides, %d changes", w.now, len(w.story), w.changes())
		})
	}
}

func (w *world) wantSlides(n int, after string) {
	if len(w.story) != n {
		w.fault("%d slides after %s, not %d", len(w.story), after, n)
	}
}

// settle heals all links, and checks that the sites agree and then stop changing.
func (w *world) settle() {
	w.heal()
	w.run(5 * hop)
	w.checkAgreement()
	before := w.changes()
	if w.run(2 * hop); w.changes() != before {
		w.fault("sites that agree give their Nimbuses work")
	}
}

func TestStandbysTakeOverAndOthersDoNothing(t *testing.T) {
	worlds(t, func(w *world) {
		bystanders := map[*site]int{}
		for i := 0; i < 100; i += 10 {
			w.partition(i, 1)
			cut(w.at(i+4), w.at(i+6)) // a home and its counters, whom others still see
			for d := 3; d <= 7; d++ {
				bystanders[w.at(i+d)] = w.at(i + d).changes
			}
		}
		w.run(sites.Patience + failover - hop)
		w.wantSlides(0, "a short absence")
		w.run(4 * hop)
		w.checkAgreement()
		w.settle()
		w.wantSlides(20, "ten sites with tasks of two topologies were lost and came back")
		for i := 0; i < 100; i += 10 {
			standby := w.at(i + 1)
			if len(standby.assigned[w.at(i).name]) == 0 || len(standby.assigned[w.at(i-2).name]) == 0 {
				w.fault("standby %s runs %v", standby.name, standby.assigned)
			}
		}
		for s, before := range bystanders {
			if s.changes != before {
				w.fault("site %s shares nothing with a lost one, and had work", s.name)
			}
		}
	})
}

func TestLoadGoesToTheCheaperNeighbourWithoutOverloadingIt(t *testing.T) {
	worlds(t, func(w *world) {
		heat := func(d time.Duration) {
			for i := 0; i < 100; i += 10 { // 22 cores in each, and two turn to the same site at once
				w.heat[w.at(i).name], w.heat[w.at(i+1).name] = 2.25, 2.25
				w.heat[w.at(i+6).name] = 2.25 // has the choice
			}
			w.run(d)
		}
		heat(2 * loadEvery)
		clear(w.heat)
		w.run(loadEvery)
		w.wantSlides(0, "a peak")
		heat(3 * loadEvery)
		w.settle()
		w.wantSlides(30, "thirty sites had too much")
		for i, s := range w.sites {
			want := []float64{17, 17, 14, 4, 4, 4, 17, 4, 9, 4}[i%10]
			if advice := s.load.Advise(); advice.Cores != want || advice.Slide != nil {
				w.fault("not at rest with %g cores: %s", want, advice.Why)
			}
		}
	})
}

// shake causes a random event at each tick, and returns the order that should prevail for each topology that got one.
func (w *world) shake(d time.Duration) map[string]multisite.Order {
	last := map[string]multisite.Order{}
	for end := w.now + d; w.now < end; w.run(tick) {
		i := w.random.IntN(len(w.sites))
		s := w.at(i)
		if len(s.records) == 0 {
			continue
		}
		switch own, roll := &s.records[w.random.IntN(len(s.records))], w.random.IntN(100); {
		case roll < 4:
			w.partition(i, 1+w.random.IntN(reach))
		case roll < 10:
			cut(s, w.at(i+1+w.random.IntN(reach)))
		case roll < 25:
			s.side = 0
		case roll < 35:
			w.heat[own.ID] = 4 * w.random.Float64()
		case roll < 60:
			if placed := s.assigned[own.ID]; len(placed) > 0 {
				s.lose(placed[w.random.IntN(len(placed))].Slot.Node)
			}
		case !own.Ended:
			o := multisite.Order{Site: s.name, Active: roll%2 == 0}
			if roll == 99 {
				o.Kill = &storm.KillOptions{}
			}
			if last[own.ID].Kill == nil {
				last[own.ID] = o
			}
			s.order(own, o)
		}
	}
	clear(w.heat)
	return last
}

func TestOrdersAndPlacementsConverge(t *testing.T) {
	worlds(t, func(w *world) {
		last := w.shake(90 * time.Second)
		if w.settle(); len(w.story) == 0 {
			w.fault("nothing slid, so little was tested")
		}
		for _, home := range w.sites {
			own, want := home.find(home.name), last[home.name]
			if (own == nil) != (want.Kill != nil) || own != nil && want.Site != "" && (own.Order.Site != want.Site || own.Order.Active != want.Active) {
				w.fault("topology %s is %+v after the order %+v", home.name, own, want)
			}
			for _, s := range w.sites {
				if member := own != nil && own.Plan.Placement.Has(s.name); member != (s.find(home.name) != nil) {
					w.fault("site %s has %+v, its home %+v", s.name, s.find(home.name), own)
				}
			}
		}
	})
}

func TestASeedTellsOneStory(t *testing.T) {
	story := func(seed uint64) []string {
		w := newWorld(seed, 30, 20)
		w.shake(40 * time.Second)
		return append(w.story, fmt.Sprint(w.changes(), w.at(0).assigned))
	}
	if one, again, other := story(1), story(1), story(2); !slices.Equal(one, again) || slices.Equal(one, other) {
		t.Errorf("seed 1: %q\nagain: %q\nseed 2: %q", one, again, other)
	}
}
