// SPDX-License-Identifier: Apache-2.0

// This file has what a home does unasked about keyed state: it ends an announced slide one way or the other, and names standbys.

package span

import (
	"fmt"
	"maps"
	"time"
)

// copyWithin is how long the first step of an announced slide may take, endWithin the last, during which commits can be held up.
const (
	copyWithin = 30 * time.Minute
	endWithin  = 2 * time.Minute
)

// Next is the placement that a home makes of the views of the sites that are up, its own too. waited is the age of the present one.
func (s Span) Next(views map[string]View, waited time.Duration) (Placement, bool) {
	at := s.Plan.Placement
	next := at.nextOfHome()
	if at.Bringing == nil {
		return s.withStandby(next, views)
	}
	if at.Decided() {
		return s.Plan.concluded(), s.allKnow(views, waited)
	}
	final := at.Final()
	if why := s.obstacle(views, waited); why != "" {
		return s.GiveUp(why), true
	}
	if at.InLastStep() && !s.deputyKeepsStill(views[at.Deputy]) {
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
	switch next.Came, next.Bringing = at.Came, &slide; {
	case !at.InLastStep():
		slide.Copied, next.Why = at.Version(), "the copies have caught up, commits wait for them before "+slide.Why
	case at.Deputy == "" && slide.To == s.Home: // nobody could end it in the home's place
		slide.Came, s.Plan.Placement.Bringing = came, &slide
		return s.Plan.concluded(), due
	default:
		slide.Came, next.Why = came, "it is decided that "+slide.Why
	}
	return s.Plan.quietly(next), due
}

// deputyKeepsStill says whether the deputy would act on the present placement, so that there are never two successors of one tenure: it has that,
// or has said that it has no share.
func (s Span) deputyKeepsStill(theirs View) bool {
	at := s.Plan.Placement
	if p, held := theirs.Placements[s.ID]; held {
		return p.Version() == at.Version()
	}
	return at.Deputy == "" || theirs.Refused[s.ID] != "" || theirs.Held[s.ID].Kill != nil
}

// GiveUp is the placement that ends an announced slide, which is not Decided, without a change.
func (s Span) GiveUp(why string) Placement {
	next := s.Plan.Placement.nextOfHome()
	next.Why = fmt.Sprintf("all stays where it is, since %.300s. Given up: %.300s", why, s.Plan.Placement.Bringing.Why)
	return s.Plan.quietly(next)
}

// obstacle is why an announced slide cannot come to pass, or "".
func (s Span) obstacle(views map[string]View, waited time.Duration) string {
	at := s.Plan.Placement
	to := at.Bringing.To
	needed := []string{to}
	for _, m := range s.Plan.moves(at.Final()) {
		if why := views[to].Keeping[s.ID].Copies[m.task].Why; why != "" {
			return fmt.Sprintf("site %s cannot keep the state of task %d: %q", to, m.task, why)
		}
		if !s.Plan.CanHave(m.task, views[m.from].Keeping[s.ID].Leaving[m.task]) {
			return fmt.Sprintf("task %d has more than %d states, or one with a name of more than %d bytes", m.task, MostStates, MostStateName)
		}
		needed = append(needed, m.from)
	}
	for _, site := range joined(needed) {
		switch view, up := views[site]; {
		case !up:
			return "site " + site + " is away"
		case view.Refused[s.ID] != "" && view.Placements[s.ID].Version() != at.Version():
			return fmt.Sprintf("site %s refuses: %q", site, view.Refused[s.ID])
		case view.Keeping[s.ID].Why != "":
			return fmt.Sprintf("site %s passes no states: %q", site, view.Keeping[s.ID].Why)
		case view.Held[s.ID].Kill != nil || s.Order.Kill != nil:
			return "the topology is killed in site " + site
		}
	}
	if _, up := views[at.Deputy]; !up && at.Deputy != "" {
		return "site " + at.Deputy + ", the home's standby, is away"
	}
	if waited > copyWithin || at.InLastStep() && waited > endWithin {
		return fmt.Sprintf("the states are not copied after %v", waited.Round(time.Minute))
	}
	return ""
}

// withStandby meets the wish of one member. A standby becomes a member, so it has the JAR before it is needed.
func (s Span) withStandby(next Placement, views map[string]View) (Placement, bool) {
	for _, site := range next.Members {
		standby := views[site].Terms.Standby
		takes := standby == "" || standby == s.Home || views[standby].Terms.Run
		if !views[site].Keeping[s.ID].Wish || standby == site || standby == next.Standbys[site] || !takes {
			continue
		}
		standbys := map[string]string{}
		maps.Copy(standbys, next.Standbys)
		delete(standbys, site)
		next.Standbys, next.Why = standbys, fmt.Sprintf("the keyed states of site %s have no copies in another any more", site)
		if standby != "" {
			standbys[site] = standby
			next.Members, next.Why = joined(next.Members, standby), fmt.Sprintf("site %s keeps copies of the keyed states of site %s", standby, site)
		}
		return s.Plan.quietly(next), s.Order.Kill == nil
	}
	return s.Plan.Placement, false
}
