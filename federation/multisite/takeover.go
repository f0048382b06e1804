// SPDX-License-Identifier: Apache-2.0

// This file protects keyed state from a takeover by a standby that has missed some of the home's changes.

package multisite

import (
	"fmt"
	"maps"
	"slices"
)

// strandedTasks returns the tasks that would lose their keyed state under theirs, the placement of a takeover, because the takeover neither
// leaves them in place nor starts them from their replicas. The field from of each result is the task's site in this plan.
func (p Plan) strandedTasks(theirs Placement) (all []move) {
	ours := p.Placement
	for _, c := range p.Components {
		for task := c.First; task <= c.Last; task++ {
			old, next, site := ours.Came[task], theirs.Came[task], ours.SiteOf(c, task)
			stays := site == theirs.SiteOf(c, task) && old.Version == next.Version
			taken := theirs.SiteOf(c, task) == ours.Deputy && ours.Standbys[site] == ours.Deputy && next.Version != "" && next.Of == old.Version
			if (c.Stateful || c.KeepsFields || len(old.States) > 0) && !stays && !taken {
				all = append(all, move{c, task, site})
			}
		}
	}
	return all
}

// wouldLoseState reports whether a member must refuse a takeover because it would lose keyed state. If the takeover builds on changes of
// the home that the member has missed, a task may have moved safely in these changes, so the member checks only its own tasks. These tasks
// cannot have moved with their states unless a slide of them had reached its synchronous phase, and the tasks of that slide are not checked
// either.
func (p Plan) wouldLoseState(here string, theirs Placement) bool {
	ours := p.Placement
	return slices.ContainsFunc(p.strandedTasks(theirs), func(m move) bool {
		leaving := ours.InLastStep() && ours.Final().SiteOf(m.Component, m.task) != here
		return theirs.Number <= ours.Number || m.from == here && !leaving
	})
}

// keepStates lets the home correct theirs, the placement of a takeover, by putting the tasks that would lose their keyed state back where
// the home has them. The home's standby may have missed the last move of these tasks while the two sites could not reach each other.
func (p Plan) keepStates(theirs Placement) (next Placement, changed bool) {
	stranded := p.strandedTasks(theirs)
	if stranded == nil {
		return theirs, false
	}
	next = theirs.successor()
	next.Sites, next.Why = map[string][]string{}, fmt.Sprintf("%d tasks stay with their keyed states; for the others, %.400s", len(stranded), theirs.Why)
	maps.Copy(next.Sites, theirs.Sites)
	for i, m := range stranded {
		if i == 0 || stranded[i-1].ID != m.ID {
			next.Sites[m.ID] = theirs.byTask(m.Component)
		}
		next.Sites[m.ID][m.task-m.First] = m.from
		next.Came[m.task] = p.Placement.Came[m.task]
		if next.Came[m.task].Version == "" {
			delete(next.Came, m.task)
		}
	}
	for id, sites := range next.Sites {
		next.Sites[id] = shortest(sites)
	}
	return next, true
}

// WithoutLostHome is for a standby that has taken over the home's tasks, and still replicates its own states to the lost home. It returns
// the placement that ends this replication, and whether the placement is to be stored. Commits would otherwise wait until the home returns,
// because normally only the home assigns standbys. configuredStandby is gust.site.standby in the local site (here). The caller must have
// found the home unreachable.
func (s Record) WithoutLostHome(here, configuredStandby string) (Placement, bool) {
	at := s.Plan.Placement
	tookOver := here == at.Deputy && at.Term > 0 && at.Bringing == nil && !at.hasMovable(s.Home)
	if !tookOver || at.Standbys[here] != s.Home || configuredStandby == s.Home || s.Order.Kill != nil {
		return at, false
	}
	next := at.successor()
	next.Term++
	next.Standbys = maps.Clone(at.Standbys)
	delete(next.Standbys, here)
	next.Had = s.Plan.hadWith(next)
	next.Why = fmt.Sprintf("the keyed states of site %s are no longer replicated to the lost site %s", here, s.Home)
	return next, true
}
