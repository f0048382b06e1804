// SPDX-License-Identifier: Apache-2.0

// This file decides what follows when a site stays away: a fail-over, or the end of a lease.

package span

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Seen is a peer as a gateway sees it.
type Seen struct {
	// Away is for how long it has answered no heartbeat, 0 while it does.
	Away time.Duration
	// Silent says that its connection is still there. Away is then the silence that it took to tell, which counts towards a fail-over.
	Silent bool
	// Sees are the sites whose heartbeats it gets.
	Sees []string
	// Terms are the last that it told.
	Terms Terms
}

// Expired is the step that ends a share whose home has been away for longer than its lease. After a takeover the deputy stands for the home.
func (s Span) Expired(peers map[string]Seen) (Step, bool) {
	away := peers[s.Home].Away
	if at := s.Plan.Placement; at.Term > 0 {
		away = min(away, peers[at.Deputy].Away)
	}
	over := s.Plan.LeaseSecs > 0 && int64(away/time.Second) >= s.Plan.LeaseSecs
	return Step{Do: Obey, Peer: s.Home, ID: s.ID, Order: endedFor(s.Home)}, over && s.Order.Kill == nil
}

// Watch remembers since when sites have been missed. The zero value has seen nothing.
type Watch struct{ since map[[2]string]time.Time } // by topology id and site

// Failovers are the slides by which the site here gives lost members' tasks to their standbys. A site is lost when for all of patience no peer has
// seen it, and one of these would have: a site that is cut off itself has no such witness, and one that comes back waits for the others.
func (w *Watch) Failovers(here string, spans []Span, peers map[string]Seen, now time.Time, patience time.Duration) (due []Slide) {
	since := map[[2]string]time.Time{}
	for _, s := range spans {
		for _, site := range s.Plan.Placement.Members {
			r, missed := s.failover(here, site, peers)
			if !missed {
				continue
			}
			key, first := [2]string{s.ID, site}, now
			if peers[site].Silent {
				first = now.Add(-min(peers[site].Away, patience/2))
			}
			if first = cmp.Or(w.since[key], first); now.Sub(first) < patience {
				since[key] = first
			} else {
				due = append(due, r)
			}
		}
	}
	w.since = since
	return due
}

func (s Span) failover(here, site string, peers map[string]Seen) (Slide, bool) {
	at, standby := s.Plan.Placement, peers[site].Terms.Standby
	if site == s.Home {
		standby = at.Deputy
	}
	decides := here == s.Home || here == at.Deputy && site == s.Home
	takes := standby == here || peers[standby].Away == 0 && peers[standby].Terms.Run
	missed := at.Runs(site) || site == s.Home && at.InLastStep()
	if !decides || !takes || peers[site].Away == 0 || !missed || s.Order.Kill != nil {
		return Slide{}, false
	}
	witness := witnessOf(site, peers, joined(at.Members, standby))
	return Slide{Topology: s.ID, From: site, To: standby, Why: fmt.Sprintf("sites %s and %s both miss site %s", here, witness, site)}, witness != ""
}

// witnessOf is one of the candidates that is up, or "" if any peer sees the site.
func witnessOf(site string, peers map[string]Seen, candidates []string) (witness string) {
	for name, p := range peers {
		switch {
		case p.Away > 0:
		case slices.Contains(p.Sees, site):
			return ""
		case slices.Contains(candidates, name):
			witness = max(witness, name)
		}
	}
	return witness
}
