// SPDX-License-Identifier: Apache-2.0

// This file decides what happens when a site stays unreachable: a failover, or the expiry of a lease.

package multisite

import (
	"cmp"
	"fmt"
	"slices"
	"time"
)

// Seen is what a gateway knows about the reachability of one peer, from which failovers are decided.
type Seen struct {
	// Away is the time for which the peer has been unreachable, or 0 while it answers heartbeats.
	Away time.Duration
	// Silent means that the peer has stopped answering although its connection is still open. Away then includes the time that the
	// detection took, which counts towards a failover.
	Silent bool
	// Sees lists the sites whose heartbeats the peer receives. A site that a reachable peer sees is not failed over.
	Sees []string
	// SeesWithheld is set if the peer does not tell this site which sites it can reach. It then cannot be a witness for a failover.
	SeesWithheld bool
	// Terms are what the peer last offered to this site. They name its standby, and say whether it would run this site's topologies.
	Terms Terms
}

// Expired returns the step that kills a site part, and whether the step is due because the home has been unreachable for longer than the
// lease. After a takeover, contact with the home's standby keeps the lease too.
func (s Record) Expired(peers map[string]Seen) (Step, bool) {
	unreachable := peers[s.Home].Away
	if at := s.Plan.Placement; at.Term > 0 {
		unreachable = min(unreachable, peers[at.Deputy].Away)
	}
	over := s.Plan.LeaseSecs > 0 && int64(unreachable/time.Second) >= s.Plan.LeaseSecs
	return Step{Do: Obey, Peer: s.Home, ID: s.ID, Order: endedFor(s.Home)}, over && s.Order.Kill == nil
}

// maxTakeoverSecs limits the time by which a peer can delay the failover of its own tasks while it replaces its gateway
// (Terms.TakeoverSecs).
const maxTakeoverSecs = 120

// Watch remembers since when each member has been unreachable, to time its failover. The zero value is ready for use.
type Watch struct{ since map[[2]string]time.Time } // when a member was first missed, by topology id and site

// Failovers returns the slides by which this site gives the tasks of lost members to their standbys. A member is lost when no peer has seen
// it for the duration of failoverAfter, and a witness is reachable. A site that is itself cut off has no witness, and so starts no failover.
// A member that has a standby gateway gets the additional time that it has asked for in its terms.
func (w *Watch) Failovers(here string, records []Record, peers map[string]Seen, now time.Time, failoverAfter time.Duration) (due []Slide) {
	since := map[[2]string]time.Time{}
	for _, s := range records {
		for _, site := range s.Plan.Placement.Members {
			r, missed := s.failover(here, site, peers)
			if !missed {
				continue
			}
			key, first := [2]string{s.ID, site}, now
			if peers[site].Silent {
				first = now.Add(-min(peers[site].Away, failoverAfter/2))
			}
			first = cmp.Or(w.since[key], first)
			if now.Sub(first) < failoverAfter+time.Duration(min(max(peers[site].Terms.TakeoverSecs, 0), maxTakeoverSecs))*time.Second {
				since[key] = first
			} else {
				due = append(due, r)
			}
		}
	}
	w.since = since
	return due
}

// failover returns the slide that would replace a member, and whether the member is missing and this site may replace it.
func (s Record) failover(here, site string, peers map[string]Seen) (Slide, bool) {
	at, standby := s.Plan.Placement, peers[site].Terms.Standby
	if site == s.Home {
		standby = at.Deputy
	}
	decides := here == s.Home || here == at.Deputy && site == s.Home
	takes := standby == here || peers[standby].Away == 0 && peers[standby].Terms.Run
	endsSlide := site == s.Home && at.InLastStep()
	missed := at.hasMovable(site) || endsSlide
	if !decides || !takes || peers[site].Away == 0 || !missed || s.Order.Kill != nil || s.Plan.Dataflow {
		return Slide{}, false
	}
	witness := witnessOf(site, peers, sortedUnion(at.Members, standby))
	why := fmt.Sprintf("sites %s and %s both miss site %s", here, witness, site)
	return Slide{Topology: s.ID, From: site, To: standby, Why: why, Failover: true}, witness != ""
}

// witnessOf returns a reachable peer among candidates, which confirms that a site is lost. It returns "" if no candidate is reachable, or
// if any reachable peer still sees the site.
func witnessOf(site string, peers map[string]Seen, candidates []string) (witness string) {
	for name, p := range peers {
		switch {
		case p.Away > 0, p.SeesWithheld:
		case slices.Contains(p.Sees, site):
			return ""
		case slices.Contains(candidates, name):
			witness = max(witness, name)
		}
	}
	return witness
}
