// SPDX-License-Identifier: Apache-2.0

// This file makes a site a member before it receives tasks.

package multisite

// Invite returns the placement that makes a site a member without tasks, so that it fetches its site part. Like a new slide, it abandons an
// announced slide that is not decided yet.
func (s Record) Invite(site string) Placement {
	next := s.Plan.Placement.nextOfHome()
	if s.Plan.Placement.Decided() {
		next.Bringing = s.Plan.Placement.Bringing
	}
	next.Members = sortedUnion(next.Members, site)
	next.Why = "site " + site + " receives its site part in preparation for a slide"
	next.Had = s.Plan.hadWith(next)
	return next
}
