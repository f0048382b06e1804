// SPDX-License-Identifier: Apache-2.0

// This file computes the placement for a slide of all or some of a component's tasks or for a failover, and decides which peers' placements
// a site adopts.

package multisite

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
)

// Slide is a request to transfer tasks to another site.
type Slide struct {
	// Topology is the topology's name, with or without its home site, or its id.
	Topology string `json:"topology"`
	// The slide moves the tasks of Component from the site From to the site To. An empty Component selects all components, and an empty
	// From all sites but To. At least one of the two must be set.
	Component string `json:"component,omitempty"`
	From      string `json:"from,omitempty"`
	To        string `json:"to"`
	// If Tasks is above 0, the slide is a split: only this many tasks move. The tasks that a failover has taken from To come first, and
	// then the tasks with the highest ids.
	Tasks int `json:"tasks,omitempty"`
	// Why is the reason for the slide, as a clause that the command gust events shows.
	Why string `json:"why,omitempty"`
	// Failover is set by a gateway that has found From lost. A slide from a site that Nimbus knows to be unreachable is a failover too.
	Failover bool `json:"failover,omitempty"`
	// DryRun computes the result without storing it.
	DryRun bool `json:"dry_run,omitempty"`
	// Request, if set, identifies the request. Nimbus answers a repetition of the last request that it has stored with the same result, so
	// a client that has lost the answer may ask the next leader.
	Request string `json:"request,omitempty"`
	// GatewayTerm identifies the election that made the requesting gateway the active one, if it was elected. Nimbus refuses the request if
	// another gateway has been elected since.
	GatewayTerm uint64 `json:"gateway_term,omitempty"`

	// Away lists the sites that the deciding site cannot reach, and Copies has the replicas of keyed state in the target site, by task.
	// Nimbus fills both in, and they decide whether tasks can fail over with their states.
	Away   []string          `json:"-"`
	Copies map[int32]Replica `json:"-"`
	// NoRoom is set by the Nimbus of the home's standby if its quota of workers does not let it take over the home's tasks. The standby
	// then takes over no task, but still completes or undoes a slide that the home has begun.
	NoRoom bool `json:"-"`
}

// Slid is the result of a Slide.
type Slid struct {
	ID        string    `json:"id"`
	Placement Placement `json:"placement"`
}

// Answered pairs the id of a slide request with the placement that it has led to, so that a repeated request gets the same result.
type Answered struct {
	Request   string    `json:"request"`
	Placement Placement `json:"placement"`
}

// Slide returns the placement by which the site here carries out a request. If keyed state must be replicated first, that placement only
// announces the slide. The error is written for the operator.
func (s Record) Slide(here string, r Slide) (Placement, error) {
	next := s.Plan.Placement
	switch {
	case s.Plan.Dataflow:
		return next, errFixedSites
	case r.Tasks < 0 || r.Component == "" && (r.From == "" || r.Tasks > 0):
		return next, errors.New("name a component, or a site that gives up all its tasks")
	case here == s.Home:
		next.Number++
	case here == next.Deputy && r.From == s.Home && r.To == here:
		if next.InLastStep() {
			return s.endSlideAsStandby(r), nil
		}
		next.Term++
	default:
		return next, fmt.Errorf("site %s, its home, decides where its tasks run", s.Home)
	}
	if _, err := s.Plan.Component(r.Component); err != nil && r.Component != "" {
		return next, err
	}
	if next.IsRegional(r.Component) {
		return next, fmt.Errorf("%s is regional, so its tasks stay in their sites; to add or remove a region, update the topology with another %s",
			r.Component, config.GustTopologySites)
	}
	next.Sites = maps.Clone(next.Sites)
	next.Members = sortedUnion(next.Members, r.To)
	var what []string
	for _, c := range s.Plan.Components {
		if !r.concerns(next, c) {
			continue
		}
		sites, moved := r.apply(s.Plan.Placement, c)
		switch {
		case moved < r.Tasks:
			return next, fmt.Errorf("only %d tasks of %s can slide; to have more, resubmit with a larger gust.topology.split.headroom", moved, c.ID)
		case moved > 0:
			next.Sites[c.ID], what = sites, append(what, fmt.Sprintf("%d of %d tasks of %s", moved, c.Tasks(), c.ID))
		}
	}
	if what == nil {
		return next, r.errNoTask(next)
	}
	next.Why = fmt.Sprintf("%.200s go to site %s: %.250s", strings.Join(what, ", "), r.To, cmp.Or(r.Why, "an operator asked for it"))
	next.Displaced = s.Plan.displacedAfter(next, r.Failover || slices.Contains(r.Away, r.From))
	next, err := s.withStates(here, next, r)
	if err == nil && s.Plan.Placement.Decided() {
		return s.Plan.carryDecision(next)
	}
	return next, err
}

// concerns reports whether the slide may move tasks of a component.
func (r Slide) concerns(at Placement, c Component) bool {
	named := r.Component == "" || r.Component == c.ID
	return named && c.placeable() && !at.IsRegional(c.ID)
}

func (r Slide) errNoTask(at Placement) error {
	if r.Component == "" && listsSite(at.Regions, r.From) {
		return fmt.Errorf("site %s has only regional components, which never slide; to remove a region, update the topology with another %s",
			r.From, config.GustTopologySites)
	}
	return fmt.Errorf("no such task runs outside of site %s", r.To)
}

// apply returns a component's sites after the slide, and the number of tasks that move.
func (r Slide) apply(old Placement, c Component) (sites []string, moved int) {
	sites = old.byTask(c)
	var returning, others []int
	for i, site := range slices.Backward(sites) {
		chosen := r.From == "" || site == r.From
		switch {
		case site == r.To || !chosen:
		case old.displacedFrom(c, c.First+int32(i)) == r.To:
			returning = append(returning, i)
		default:
			others = append(others, i)
		}
	}
	for _, i := range slices.Concat(returning, others) {
		if r.Tasks == 0 || moved < r.Tasks {
			sites[i] = r.To
			moved++
		}
	}
	return shortest(sites), moved
}

// byTask returns the site of each of a component's tasks, as a new slice.
func (p Placement) byTask(c Component) []string {
	sites := make([]string, c.Tasks())
	for i := range sites {
		sites[i] = p.SiteOf(c, c.First+int32(i))
	}
	return sites
}

// shortest turns a list with the site of each task into an entry of Placement.Sites. If all tasks run in one site, the entry names that
// site only once.
func shortest(sites []string) []string {
	if len(sortedUnion(sites)) == 1 {
		return sites[:1]
	}
	return sites
}

// Follow returns the placement that the site here adopts when a peer reports the placement theirs, and whether the site adopts any.
func (s Record) Follow(here, peer string, theirs Placement) (Placement, bool) {
	if next, ok := s.missedCompletion(here, peer, theirs); ok {
		return next, true
	}
	ours := s.Plan.Placement
	if s.Ended || s.Plan.Dataflow || !theirs.After(ours) || peer != s.Home && peer != ours.Deputy || !theirs.Has(here) || theirs.Deputy != ours.Deputy {
		return ours, false
	}
	if !maps.EqualFunc(theirs.Regions, ours.Regions, slices.Equal) {
		return ours, false
	}
	if peer != s.Home && !s.Plan.isPlausibleTakeover(theirs) {
		return ours, false
	}
	if ours.concludes(theirs) {
		s.Plan.Placement = s.Plan.concluded()
	}
	if here != s.Home {
		if peer != s.Home && s.Plan.wouldLoseState(here, theirs) {
			return ours, false
		}
		return theirs, true
	}
	// This site is the home, and adopts its standby's takeover. Before the takeover, the home may have added a member or given a site a
	// task without the standby's knowledge. That site may have buffered tuples by now, so the home adds its own lists of members and of
	// former tasks (Members and Had) to the takeover, in a new version.
	next, changed := s.Plan.keepStates(theirs)
	next.Members = ours.Members
	next.Had = s.Plan.hadWith(next)
	if changed || !slices.Equal(next.Members, theirs.Members) || !maps.EqualFunc(next.Had, theirs.Had, bytes.Equal) {
		next.Number++
	}
	return next, true
}

// maxAhead limits how far the Term and Number of a takeover's placement may be ahead of the placement that this site knows, so that the
// home's standby cannot exhaust these counters.
const maxAhead = 1 << 10

// isPlausibleTakeover reports whether a placement can be the result of a takeover. The check is partial, because the takeover may build on changes of
// the home that this site has missed.
func (p Plan) isPlausibleTakeover(theirs Placement) bool {
	ours := p.Placement
	return theirs.Term > ours.Term && theirs.Term-ours.Term < maxAhead && theirs.Number < ours.Number+maxAhead &&
		theirs.Bringing == nil && theirs.Routes() == theirs.Version()
}
