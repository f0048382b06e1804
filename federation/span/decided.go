// SPDX-License-Identifier: Apache-2.0

// This file lets an announced slide end without its home. The home decides in one placement and carries that out in the next, once its deputy
// knows. So a deputy that knows of no decision may undo the slide, and one that does may finish it: the home cannot have done the other.

package span

import (
	"fmt"
	"maps"
	"slices"
	"time"
)

// hearWithin is how long a decision waits for members other than the deputy.
const hearWithin = 5 * time.Second

// Decided says whether an announced slide can only come to pass.
func (p Placement) Decided() bool { return p.Bringing != nil && len(p.Bringing.Came) > 0 }

// concluded is the placement that follows from a decided one. It comes out the same in every site.
func (p Plan) concluded() Placement {
	slide, next := p.Placement.Bringing, p.Placement.nextOfHome()
	maps.Copy(next.Came, slide.Came)
	next.Sites, next.Why, next.Brought = slide.Sites, slide.Why, slide.Copied
	next.Had = p.hadWith(next)
	return next
}

// concludes says whether another placement rests on the end of p's decided slide.
func (p Placement) concludes(other Placement) bool {
	return p.Decided() && other.Brought == p.Bringing.Copied
}

// allKnow says whether the home may conclude its decision. Members that know it can learn of the end from each other.
func (s Span) allKnow(views map[string]View, waited time.Duration) bool {
	at := s.Plan.Placement
	late := slices.ContainsFunc(at.Members, func(site string) bool {
		theirs, held := views[site].Placements[s.ID]
		return held && theirs.Version() != at.Version()
	})
	return s.deputyKeepsStill(views[at.Deputy]) && (!late || waited > hearWithin)
}

// overheard is the end of a decided slide that a member has from the home, and the site here has not. Where there is a deputy, only its word
// counts: it might still undo the slide.
func (s Span) overheard(here, peer string, theirs Placement) (Placement, bool) {
	ours := s.Plan.Placement
	if s.Ended || here == s.Home || !ours.concludes(theirs) || !ours.Has(peer) || ours.Deputy != "" && peer != ours.Deputy {
		return ours, false
	}
	next := s.Plan.concluded()
	return next, next.Version() == theirs.Version()
}

// settle is the deputy's takeover during a last step. It ends the slide, also if the home's tasks cannot be taken.
func (s Span) settle(r Slide) Placement {
	at := s.Plan.Placement
	ended, how := at.successor(), "undoes"
	if at.Decided() {
		ended, how = s.Plan.concluded(), "finishes"
	}
	ended.Had = s.Plan.hadWith(ended)
	why := fmt.Sprintf("site %s %s a slide of site %s (%.500s)", at.Deputy, how, s.Home, at.Bringing.Why)
	s.Plan.Placement = ended
	if next, err := s.Slide(at.Deputy, r); err == nil {
		next.Why = why + "; " + next.Why
		return next
	}
	ended.Term++
	ended.Why = why
	return ended
}

// besideDecided carries a decided slide over into the home's next placement. It lasts while the deputy is away, whose tasks may have to go meanwhile.
func (p Plan) besideDecided(next Placement) (Placement, error) {
	slide := *p.Placement.Bringing
	slide.Sites = maps.Clone(slide.Sites)
	free := next.Bringing == nil
	for _, m := range p.moves(next) {
		free = free && slices.Equal(p.Placement.Sites[m.ID], p.Placement.Bringing.Sites[m.ID])
		slide.Sites[m.ID] = next.Sites[m.ID]
	}
	if !free {
		return next, fmt.Errorf("a slide of keyed state to site %s is ending, as soon as the home's standby has heard that; try again", slide.To)
	}
	next.Bringing = &slide
	return next, nil
}
