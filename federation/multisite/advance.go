// SPDX-License-Identifier: Apache-2.0

// This file holds the home site's automatic changes of a placement: it advances or abandons an announced slide, and assigns standbys.

package multisite

import (
	"fmt"
	"maps"
	"time"
)

// These are the time limits of a slide's initial replication, and of its synchronous phase, during which commits can block.
const (
	replicationTimeout = 30 * time.Minute
	lastStepTimeout    = 2 * time.Minute
)

// Next returns the home site's next automatic change of the placement, which advances or abandons an announced slide or assigns a standby,
// and whether the home is to store it now. views has the views of the reachable sites, including the home's own, and waited is the age of
// the current placement.
func (s Record) Next(views map[string]View, waited time.Duration) (Placement, bool) {
	at := s.Plan.Placement
	next := at.nextOfHome()
	if at.Bringing == nil {
		return s.withStandby(next, views)
	}
	if at.Decided() {
		return s.Plan.concluded(), s.mayComplete(views, waited)
	}
	final := at.Final()
	if why := s.obstacle(views, waited); why != "" {
		return s.GiveUp(why), true
	}
	if at.InLastStep() && !s.standbyIsCurrent(views[at.Deputy]) {
		return at, false
	}
	target, came := views[at.Bringing.To], map[int32]Arrival{}
	for _, m := range s.Plan.moves(final) {
		source, kept := views[m.from].Keeping[s.ID], target.Keeping[s.ID].Copies[m.task]
		if source.Listed != at.Version() || !hasAll(kept.States, source.Leaving[m.task]) || len(kept.States) > 0 && kept.Promised != at.Version() {
			return at, false
		}
		came[m.task] = Arrival{Version: next.Version(), Of: at.Came[m.task].Version, States: kept.States}
	}
	due := target.Placements[s.ID].Version() == at.Version()
	slide := *at.Bringing
	next.Came, next.Bringing = at.Came, &slide
	switch {
	case !at.InLastStep():
		slide.Copied, next.Why = at.Version(), "the replicas have caught up, and commits wait for them before "+slide.Why
	// The home is the slide's target and has no standby, so no other site could complete or undo the slide. The home therefore moves the
	// tasks at once, without first storing a decision.
	case at.Deputy == "" && slide.To == s.Home:
		slide.Came, s.Plan.Placement.Bringing = came, &slide
		return s.Plan.concluded(), due
	default:
		slide.Came, next.Why = came, "it is decided that "+slide.Why
	}
	return s.Plan.keepRoutes(next), due
}

// standbyIsCurrent reports whether the home's standby is sure not to take over from an older placement, given the standby's view. That
// holds if the standby has the current placement, if it has refused or killed its site part, or if there is no standby. Otherwise the home
// and the standby could each give one state a new primary.
func (s Record) standbyIsCurrent(theirs View) bool {
	at := s.Plan.Placement
	if p, held := theirs.Placements[s.ID]; held {
		return p.Version() == at.Version()
	}
	return at.Deputy == "" || theirs.Refused[s.ID] != "" || theirs.Held[s.ID].Kill != nil
}

// GiveUp returns the placement that abandons an announced slide and moves no task. The slide must not be decided yet.
func (s Record) GiveUp(why string) Placement {
	next := s.Plan.Placement.nextOfHome()
	next.Why = fmt.Sprintf("all stays where it is, since %.300s. Abandoned slide: %.300s", why, s.Plan.Placement.Bringing.Why)
	return s.Plan.keepRoutes(next)
}

// obstacle returns the reason why an announced slide cannot complete, or "".
func (s Record) obstacle(views map[string]View, waited time.Duration) string {
	at := s.Plan.Placement
	to := at.Bringing.To
	needed := []string{to}
	for _, m := range s.Plan.moves(at.Final()) {
		if why := views[to].Keeping[s.ID].Copies[m.task].Why; why != "" {
			return fmt.Sprintf("site %s cannot store a replica of the state of task %d: %q", to, m.task, why)
		}
		if !s.Plan.CanHave(m.task, views[m.from].Keeping[s.ID].Leaving[m.task]) {
			return fmt.Sprintf("task %d has more than %d states, or one with a name of more than %d bytes", m.task, MaxStates, MaxStateName)
		}
		needed = append(needed, m.from)
	}
	for _, site := range sortedUnion(needed) {
		switch view, up := views[site]; {
		case !up:
			return "site " + site + " is unreachable"
		case view.Refused[s.ID] != "" && view.Placements[s.ID].Version() != at.Version():
			return fmt.Sprintf("site %s refuses: %q", site, view.Refused[s.ID])
		case view.Keeping[s.ID].Why != "":
			return fmt.Sprintf("site %s cannot transfer keyed state: %q", site, view.Keeping[s.ID].Why)
		case view.Held[s.ID].Kill != nil || s.Order.Kill != nil:
			return "the topology is killed in site " + site
		}
	}
	if _, up := views[at.Deputy]; !up && at.Deputy != "" {
		return "site " + at.Deputy + ", the standby of the home site, is unreachable"
	}
	if waited > replicationTimeout || at.InLastStep() && waited > lastStepTimeout {
		return fmt.Sprintf("the keyed states are still not replicated after %v", waited.Round(time.Minute))
	}
	return ""
}

// withStandby finds the first member whose requested standby site differs from the standby in the placement, and returns the placement with
// the requested standby. It also reports whether that placement is to be stored. The standby becomes a member, so that it has the JAR
// before a failover needs it.
func (s Record) withStandby(next Placement, views map[string]View) (Placement, bool) {
	for _, site := range next.Members {
		standby := views[site].Terms.Standby
		takes := standby == "" || standby == s.Home || views[standby].Terms.Run
		if !views[site].Keeping[s.ID].Wish || standby == site || standby == next.Standbys[site] || !takes {
			continue
		}
		standbys := map[string]string{}
		maps.Copy(standbys, next.Standbys)
		delete(standbys, site)
		next.Standbys, next.Why = standbys, fmt.Sprintf("the keyed states of site %s are no longer replicated to a standby site", site)
		if standby != "" {
			standbys[site] = standby
			next.Members = sortedUnion(next.Members, standby)
			next.Why = fmt.Sprintf("site %s stores replicas of the keyed states of site %s", standby, site)
		}
		return s.Plan.keepRoutes(next), s.Order.Kill == nil
	}
	return s.Plan.Placement, false
}
