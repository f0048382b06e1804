// SPDX-License-Identifier: Apache-2.0

// This file changes a placement: slides, splits and fail-overs, and whose word counts for them.

package span

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
)

// Slide asks for tasks to go to another site.
type Slide struct {
	// Topology is a name, with or without its home, or an id.
	Topology string `json:"topology"`
	// Component "" is all of them, From "" every other site; one of the two is needed.
	Component string `json:"component,omitempty"`
	From      string `json:"from,omitempty"`
	To        string `json:"to"`
	// Tasks above 0 splits the component: only so many go, the last ones.
	Tasks int `json:"tasks,omitempty"`
	// Why is a part of a sentence, for gust events.
	Why string `json:"why,omitempty"`
	// DryRun only asks what would come of it.
	DryRun bool `json:"dry_run,omitempty"`

	// Away are the sites that the deciding one misses, and Copies those that site To keeps. Nimbus adds them.
	Away   []string       `json:"-"`
	Copies map[int32]Copy `json:"-"`
}

// Slid is what came of a Slide.
type Slid struct {
	ID        string    `json:"id"`
	Placement Placement `json:"placement"`
}

// Slide is the placement that the site here makes of a request. If keyed state has to be copied first, it only announces the slide.
// The error is a sentence for operators.
func (s Span) Slide(here string, r Slide) (Placement, error) {
	next := s.Plan.Placement
	switch {
	case r.Tasks < 0 || r.Component == "" && (r.From == "" || r.Tasks > 0):
		return next, errors.New("name a component, or a site that gives up all its tasks")
	case here == s.Home:
		next.Number++
	case here == next.Deputy && r.From == s.Home && r.To == here:
		if next.InLastStep() {
			return s.settle(r), nil
		}
		next.Term++
	default:
		return next, fmt.Errorf("site %s, its home, decides where its tasks run", s.Home)
	}
	if _, err := s.Plan.Component(r.Component); err != nil && r.Component != "" {
		return next, err
	}
	next.Sites, next.Members = maps.Clone(next.Sites), joined(next.Members, r.To)
	var what []string
	for _, c := range s.Plan.Components {
		if !c.placeable() || r.Component != "" && r.Component != c.ID {
			continue
		}
		sites, moved := r.apply(s.Plan.Placement, c)
		switch {
		case moved < r.Tasks:
			return next, fmt.Errorf("only %d tasks of %s could go; gust.topology.split.headroom gives more at the submit", moved, c.ID)
		case moved > 0:
			next.Sites[c.ID], what = sites, append(what, fmt.Sprintf("%d of %d tasks of %s", moved, c.Tasks(), c.ID))
		}
	}
	if what == nil {
		return next, fmt.Errorf("no such task runs outside of site %s", r.To)
	}
	next.Why = fmt.Sprintf("%.200s go to site %s: %.250s", strings.Join(what, ", "), r.To, cmp.Or(r.Why, "an operator asked for it"))
	next, err := s.withStates(here, next, r)
	if err == nil && s.Plan.Placement.Decided() {
		return s.Plan.besideDecided(next)
	}
	return next, err
}

// apply gives a component's sites afterwards, and how many tasks change theirs.
func (r Slide) apply(old Placement, c Component) (sites []string, moved int) {
	sites = old.byTask(c)
	for i := range slices.Backward(sites) {
		if sites[i] != r.To && (r.From == "" || sites[i] == r.From) && (r.Tasks == 0 || moved < r.Tasks) {
			sites[i] = r.To
			moved++
		}
	}
	return shortest(sites), moved
}

// byTask is a new list with the site of each of a component's tasks.
func (p Placement) byTask(c Component) []string {
	sites := make([]string, c.Tasks())
	for i := range sites {
		sites[i] = p.SiteOf(c, c.First+int32(i))
	}
	return sites
}

// shortest makes an entry of Placement.Sites of such a list.
func shortest(sites []string) []string {
	if len(joined(sites)) == 1 {
		return sites[:1]
	}
	return sites
}

// Follow is the placement that the site here takes on when a peer tells of its own, if it does.
func (s Span) Follow(here, peer string, theirs Placement) (Placement, bool) {
	if next, ok := s.overheard(here, peer, theirs); ok {
		return next, true
	}
	ours := s.Plan.Placement
	if s.Ended || !theirs.After(ours) || peer != s.Home && peer != ours.Deputy || !theirs.Has(here) || theirs.Deputy != ours.Deputy {
		return ours, false
	}
	if peer != s.Home && !s.Plan.deputyMay(theirs) {
		return ours, false
	}
	if ours.concludes(theirs) {
		s.Plan.Placement = s.Plan.concluded()
	}
	if here != s.Home {
		if peer != s.Home && s.Plan.fearsForStates(here, theirs) {
			return ours, false
		}
		return theirs, true
	}
	// Only the home makes members. It may have made one, or given one a task, that the deputy had not heard of, and which holds tuples by now.
	next, changed := s.Plan.keepStates(theirs)
	next.Members = ours.Members
	if next.Had = s.Plan.hadWith(next); changed || !slices.Equal(next.Members, theirs.Members) || !maps.EqualFunc(next.Had, theirs.Had, bytes.Equal) {
		next.Number++
	}
	return next, true
}

// mostAhead bounds the changes that a site believes a deputy it has missed, so that the home's counts have room.
const mostAhead = 1 << 10

// deputyMay says whether a placement can be of a takeover. It may rest on changes of the home that this site has missed, so not all can be checked.
func (p Plan) deputyMay(theirs Placement) bool {
	ours := p.Placement
	return theirs.Term > ours.Term && theirs.Term-ours.Term < mostAhead && theirs.Number < ours.Number+mostAhead &&
		theirs.Bringing == nil && theirs.Routes() == theirs.Version()
}
