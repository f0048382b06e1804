// SPDX-License-Identifier: Apache-2.0

// This file makes a site a member ahead of its tasks.

package span

// Invite is the placement by which the home has a site fetch its share, with no task yet. Like a slide, it ends an announced one that is not Decided.
func (s Span) Invite(site string) Placement {
	next := s.Plan.Placement.nextOfHome()
	if s.Plan.Placement.Decided() {
		next.Bringing = s.Plan.Placement.Bringing
	}
	next.Members, next.Why = joined(next.Members, site), "site "+site+" gets its share, ahead of a slide"
	next.Had = s.Plan.hadWith(next)
	return next
}
