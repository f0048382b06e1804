// SPDX-License-Identifier: Apache-2.0

// This file chooses which tasks to slide, and when.

package balance

import (
	"cmp"
	"fmt"
	"maps"
	"math"
	"slices"
	"time"

	"github.com/gust-stream/gust/federation/multisite"
)

const (
	// A site offers load until it is down to the fraction calm of its threshold, and accepts load up to that fraction. Between that and the
	// threshold, nothing moves.
	calm = 0.8
	// lasting is how long an overload must persist. rest is the pause after a slide, in which the statistics come to reflect it.
	lasting = 30 * time.Second
	rest    = 5 * time.Minute
	// usualTuple is the assumed size of a tuple in bytes, until the topology has sent some to another site.
	usualTuple = 100
)

// Site is the input of a decision: what a gateway knows at one moment.
type Site struct {
	Config
	Name  string
	Spans []multisite.Record
	Work  []multisite.Work
	Peers map[string]multisite.Seen
	// TupleBytes is the mean size by topology id, where it is known.
	TupleBytes map[string]float64
}

// Advice is what a site should do about its load.
type Advice struct {
	// Cores is the site's load.
	Cores float64 `json:"cores"`
	// Slide is nil if nothing should move.
	Slide *multisite.Slide `json:"slide,omitempty"`
	Why   string           `json:"why"`
}

func (s Site) recordOf(id string) multisite.Record {
	if i := slices.IndexFunc(s.Spans, func(one multisite.Record) bool { return one.ID == id }); i >= 0 {
		return s.Spans[i]
	}
	return multisite.Record{}
}

// Spare returns how many more cores of a peer's load the site accepts. It divides its free capacity among the contracts, because all peers
// may ask at once.
func (s Site) Spare(peer string) float64 {
	agreed := s.Contracts[peer].Cores
	if agreed == 0 {
		return 0
	}
	free, left, all := calm*s.Cores, agreed, 0.0
	for _, w := range s.Work {
		free -= w.Cores
		if s.recordOf(w.Topology).Home == peer {
			left -= w.Cores
		}
	}
	for _, c := range s.Contracts {
		all += c.Cores
	}
	return max(0, min(left, free*agreed/all))
}

// offer is a possible slide of some tasks of one bolt to one peer.
type offer struct {
	multisite.Slide
	cores, price, mbits float64
}

// Advise returns the best slide for an overloaded site. It prefers the greatest relief, then the lowest price, and then the least traffic.
func (s Site) Advise() (a Advice) {
	for _, w := range s.Work {
		a.Cores += w.Cores
	}
	a.Why = fmt.Sprintf("site %s has work for %.2f cores, its threshold is %.2f", s.Name, a.Cores, s.Cores)
	if a.Cores <= s.Cores {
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

func (s Site) offer(peer string, w multisite.Work, excess float64) (offer, bool) {
	seen, contract, one := s.Peers[peer], s.Contracts[peer], s.recordOf(w.Topology)
	here := float64(one.Plan.TasksIn(s.Name)[w.Component])
	if seen.Away > 0 || !seen.Terms.Run || seen.Terms.Price > contract.Pay || here == 0 || w.Cores <= 0 || one.Order.Kill != nil || one.Plan.Dataflow {
		return offer{}, false
	}
	// These figures are for one task. Its input must cross the link, and its output may have to come back.
	cores, mbits := w.Cores/here, (w.In+w.Out)/here*cmp.Or(s.TupleBytes[w.Topology], usualTuple)*8/1e6
	tasks := min(here, math.Ceil(excess/cores), math.Floor(seen.Terms.Spare/cores))
	if room := seen.Terms.Room; room != nil && w.MemoryMB > 0 {
		tasks = min(tasks, math.Floor(room.MemoryMB/w.MemoryMB))
	}
	if room := seen.Terms.Room; room != nil && w.CPU > 0 {
		tasks = min(tasks, math.Floor(room.CPU/w.CPU))
	}
	if contract.Mbits > 0 {
		tasks = min(tasks, math.Floor(contract.Mbits/mbits))
	}
	if tasks < 1 || tasks*cores < (1-calm)*s.Cores/10 { // not worth new workers
		return offer{}, false
	}
	slide := multisite.Slide{Topology: w.Topology, Component: w.Component, From: s.Name, To: peer, Tasks: int(tasks)}
	_, err := one.Slide(s.Name, slide)
	return offer{slide, tasks * cores, seen.Terms.Price, tasks * mbits}, err == nil
}

// Damper keeps a site from reacting to a short peak, or twice to the same statistics. The zero value is ready for use.
type Damper struct{ notBefore time.Time }

// Due reports whether to follow the advice now. It must be called with every advice.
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
