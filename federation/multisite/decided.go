// SPDX-License-Identifier: Apache-2.0

// This file ends a slide that has reached its synchronous phase, also when the home site is lost. The package comment explains why the home
// and its standby cannot end it in different ways.

package multisite

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// decisionWait is how long the home delays the completion of a decided slide, so that members other than its standby can learn of the
// decision.
const decisionWait = 5 * time.Second

// Decided reports whether the announced slide can no longer be abandoned.
func (p Placement) Decided() bool { return p.Bringing != nil && len(p.Bringing.Came) > 0 }

// concluded returns the placement that completes a decided slide. Every site computes the same placement.
func (p Plan) concluded() Placement {
	slide, next := p.Placement.Bringing, p.Placement.nextOfHome()
	maps.Copy(next.Came, slide.Came)
	next.Sites, next.Why, next.Brought = slide.Sites, slide.Why, slide.Copied
	next.Had = p.hadWith(next)
	return next
}

// concludes reports whether p has a decided slide, and the placement other records that slide as completed.
func (p Placement) concludes(other Placement) bool {
	return p.Decided() && other.Brought == p.Bringing.Copied
}

// mayComplete reports whether the home may complete a decided slide. The home's standby must have the decision. The home also waits briefly
// until the other members have it, because only members with the decision can learn of the slide's completion from each other if the home
// is lost.
func (s Record) mayComplete(views map[string]View, waited time.Duration) bool {
	at := s.Plan.Placement
	late := slices.ContainsFunc(at.Members, func(site string) bool {
		theirs, held := views[site].Placements[s.ID]
		return held && theirs.Version() != at.Version()
	})
	return s.standbyIsCurrent(views[at.Deputy]) && (!late || waited > decisionWait)
}

// missedCompletion returns the placement that completes a decided slide, if a peer reports it and this site has missed it. If the home has
// a standby, only the standby's report counts, because the standby might still undo the slide.
func (s Record) missedCompletion(here, peer string, theirs Placement) (Placement, bool) {
	ours := s.Plan.Placement
	if s.Ended || here == s.Home || !ours.concludes(theirs) || !ours.Has(peer) || ours.Deputy != "" && peer != ours.Deputy {
		return ours, false
	}
	next := s.Plan.concluded()
	return next, next.Version() == theirs.Version()
}

// endSlideAsStandby returns the placement by which the home's standby takes over during a slide's synchronous phase. The placement
// completes a decided slide and undoes an undecided slide, even if the standby cannot take over the home's tasks.
func (s Record) endSlideAsStandby(r Slide) Placement {
	at := s.Plan.Placement
	ended, how := at.successor(), "undoes"
	if at.Decided() {
		ended, how = s.Plan.concluded(), "finishes"
	}
	ended.Had = s.Plan.hadWith(ended)
	why := fmt.Sprintf("site %s %s a slide of site %s (%.500s)", at.Deputy, how, s.Home, at.Bringing.Why)
	s.Plan.Placement = ended
	if next, err := s.Slide(at.Deputy, r); err == nil && !r.NoRoom {
		next.Why = why + "; " + next.Why
		return next
	}
	ended.Term++
	ended.Why = why
	return ended
}

// carryDecision copies a decided slide that is not complete yet into next, the home's next placement. That is needed because a slide stays
// decided while the home's standby is unreachable, and other tasks, such as the standby's, may have to move meanwhile.
func (p Plan) carryDecision(next Placement) (Placement, error) {
	slide := *p.Placement.Bringing
	slide.Sites = maps.Clone(slide.Sites)
	free := next.Bringing == nil
	for _, m := range p.moves(next) {
		free = free && slices.Equal(p.Placement.Sites[m.ID], p.Placement.Bringing.Sites[m.ID])
		slide.Sites[m.ID] = next.Sites[m.ID]
	}
	if !free {
		return next, fmt.Errorf("a slide of keyed state to site %s is ending, and waits for the standby of the home site to confirm it; try again", slide.To)
	}
	next.Bringing = &slide
	return next, nil
}
