// SPDX-License-Identifier: Apache-2.0

// This file chooses what to move, and when.

package balance

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/span"
)

const (
	// calm is the part of its threshold down to which a site gives work away, and up to which it accepts some. Between the two nothing moves.
	calm = 0.8
	// lasting is how long a site must have had too much; rest lets statistics show a move before the next one.
	lasting = 30 * time.Second
	rest    = 5 * time.Minute
	// usualTuple is the bytes of one in a topology that has sent none over a border.
	usualTuple = 100
)

// Site is what one knows at a moment.
type Site struct {
	Config
	Name  string
	Spans []span.Span
	Work  []span.Work
	Peers map[string]span.Seen
	// TupleBytes is the mean size by topology id, where it is known.
	TupleBytes map[string]float64
}

// Advice is what a site should do about its load.
type Advice struct {
	// Cores is its load.
	Cores float64 `json:"cores"`
	// Slide is nil for nothing.
	Slide *span.Slide `json:"slide,omitempty"`
	Why   string      `json:"why"`
}

func (s Site) spanOf(id string) span.Span {
	if i := slices.IndexFunc(s.Spans, func(one span.Span) bool { return one.ID == id }); i >= 0 {
		return s.Spans[i]
	}
	return span.Span{}
}

// Spare is how many more cores of a peer's work the site accepts. What it has free is divided, since all may ask at once.
func (s Site) Spare(peer string) float64 {
	agreed := s.Contracts[peer].Cores
	if agreed == 0 {
		return 0
	}
	free, left, all := calm*s.Cores, agreed, 0.0
	for _, w := range s.Work {
		if free -= w.Cores; s.spanOf(w.Topology).Home == peer {
			left -= w.Cores
		}
	}
	for _, c := range s.Contracts {
		all += c.Cores
	}
	return max(0, min(left, free*agreed/all))
}

// offer is some tasks of one bolt for one peer.
type offer struct {
	span.Slide
	cores, price, mbits float64
}

// Advise looks for the best offer: the one that relieves most, then the cheapest, then the one that asks least of the link.
func (s Site) Advise() (a Advice) {
	for _, w := range s.Work {
		a.Cores += w.Cores
	}
	if a.Why = fmt.Sprintf("site %s has work for %.2f cores, its threshold is %.2f", s.Name, a.Cores, s.Cores); a.Cores <= s.Cores {
		return a
	}
	excess := a.Cores - calm*s.Cores
	var offers []offer
	for _, peer := range slices.Sorted(maps.Keys(s.Contracts)) {
		for _, w := range s.Work {
			if o, ok := s.offer(peer, w, excess); ok {
				offers = append(offers, o)
			}
		}
	}
	if offers == nil {
		a.Why += "; no task of its own topologies fits into what a neighbour accepts, at the price and over the link"
		return a
	}
	best := slices.MinFunc(offers, func(a, b offer) int {
		return cmp.Or(cmp.Compare(min(b.cores, excess), min(a.cores, excess)), cmp.Compare(a.price, b.price), cmp.Compare(a.mbits, b.mbits))
	})
	a.Why += fmt.Sprintf("; site %s accepts %.2f cores at price %g, which adds up to %.1f Mbit/s to the link", best.To, best.cores, best.price, best.mbits)
	best.Why, a.Slide = a.Why, &best.Slide
	return a
}

func (s Site) offer(peer string, w span.Work, excess float64) (offer, bool) {
	seen, contract, one := s.Peers[peer], s.Contracts[peer], s.spanOf(w.Topology)
	here := float64(one.Plan.TasksIn(s.Name)[w.Component])
	if seen.Away > 0 || !seen.Terms.Run || seen.Terms.Price > contract.Pay || here == 0 || w.Cores <= 0 || one.Order.Kill != nil {
		return offer{}, false
	}
	// Of one task. What it takes in has to cross, and what it emits may have to come back.
	cores, mbits := w.Cores/here, (w.In+w.Out)/here*cmp.Or(s.TupleBytes[w.Topology], usualTuple)*8/1e6
	tasks := min(here, math.Ceil(excess/cores), math.Floor(seen.Terms.Spare/cores))
	if contract.Mbits > 0 {
		tasks = min(tasks, math.Floor(contract.Mbits/mbits))
	}
	if tasks < 1 || tasks*cores < (1-calm)*s.Cores/10 { // not worth new workers
		return offer{}, false
	}
	slide := span.Slide{Topology: w.Topology, Component: w.Component, From: s.Name, To: peer, Tasks: int(tasks)}
	_, err := one.Slide(s.Name, slide)
	return offer{slide, tasks * cores, seen.Terms.Price, tasks * mbits}, err == nil
}

// Damper keeps a site from acting on a peak, or twice on the same figures. The zero value has seen nothing.
type Damper struct{ notBefore time.Time }

// Due is asked with each advice, and says whether to follow it now.
func (d *Damper) Due(a Advice, now time.Time) bool {
	if soonest := now.Add(lasting); (a.Slide == nil || d.notBefore.IsZero()) && d.notBefore.Before(soonest) {
		d.notBefore = soonest
	}
	if now.Before(d.notBefore) {
		return false
	}
	d.notBefore = now.Add(rest)
	return true
}
