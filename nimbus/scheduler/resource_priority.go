// SPDX-License-Identifier: Apache-2.0

// This file orders the topologies by importance, as Storm's priority strategies do.

package scheduler

import (
	"cmp"
	"math"
	"slices"

	"github.com/gust-stream/gust/internal/format/javacompat"
)

// user holds the topologies and the guaranteed resources of one owner while byPriority orders the topologies.
type user struct {
	name string
	// left lists the user's topologies that have yet to get their position in the order of importance, the next one first.
	left []*job
	// guaranteed holds the resources that are guaranteed to the user. taken sums the requests of the user's topologies that already have
	// their position in the order of importance. The user who would exceed the guarantee least goes next.
	guaranteed, taken amounts
	// newestFirst is true once the user's remaining topologies have been sorted newest first, which the FIFO priority strategy does when
	// the user has used up the guarantee.
	newestFirst bool
	score       float64
}

// byPriority returns the topologies, the most important first. It simulates handing out an empty cluster: in each step, it picks the user
// whose next topology exceeds the user's guarantee the least. The order does not depend on the current placement, so two topologies never
// evict each other in turn.
func (l *ledger) byPriority() []*job {
	users, newest := l.users()
	available := slices.Clone(l.root.capacity)
	if l.cfg.Priority != genericPriority {
		available = available[:firstGeneric]
	}
	ranked := make([]*job, 0, len(l.jobs))
	for len(users) > 0 {
		for _, u := range users {
			u.score = u.excess(available)
			if l.cfg.Priority == fifoPriority && u.score >= 0 {
				u.sortNewestFirst()
				u.score = float64(newest - u.left[0].demand.Launched)
			}
		}
		slices.SortStableFunc(users, func(a, b *user) int { return cmp.Compare(a.score, b.score) })
		u := users[0]
		j := u.left[0]
		for r := range available {
			available[r] -= j.total(r)
			u.taken[r] += j.total(r)
		}
		ranked = append(ranked, j)
		if u.left = u.left[1:]; len(u.left) == 0 {
			users = users[1:]
		}
	}
	return ranked
}

// users groups the topologies by owner, and sorts each owner's topologies by topology.priority and then oldest first. newest is the time of
// the latest submit.
func (l *ledger) users() (all []*user, newest int64) {
	byName := map[string]*user{}
	for i := range l.jobs {
		j := &l.jobs[i]
		if j.fixed {
			continue
		}
		name := j.demand.Owner
		if byName[name] == nil {
			pool := l.cfg.Pools[name]
			u := &user{name: name, guaranteed: amounts{memory: pool[PoolMemory], cpu: pool[PoolCPU]}, taken: l.newAmounts()}
			for _, resource := range l.generic {
				u.guaranteed = append(u.guaranteed, pool[resource])
			}
			byName[name], all = u, append(all, u)
		}
		byName[name].left = append(byName[name].left, j)
		newest = max(newest, j.demand.Launched)
	}
	inHashMapOrder(all, len(all), func(u *user) string { return u.name })
	for _, u := range all {
		slices.SortFunc(u.left, func(a, b *job) int {
			return cmp.Or(cmp.Compare(a.rank, b.rank), cmp.Compare(a.demand.Launched, b.demand.Launched), javacompat.Compare(a.id, b.id))
		})
	}
	return all, newest
}

// excess returns by how much the user's next topology would exceed the user's guarantee, as a fraction of the resources that are still
// available. It takes the resource with the largest fraction. The result is negative if the topology stays within the guarantee.
func (u *user) excess(available amounts) float64 {
	worst := math.Inf(-1)
	for r, left := range available {
		if left <= 0 {
			return math.MaxFloat64
		}
		worst = max(worst, (u.taken[r]+u.left[0].total(r)-u.guaranteed[r])/left)
	}
	return worst
}

func (u *user) sortNewestFirst() {
	if !u.newestFirst {
		u.newestFirst = true
		slices.SortFunc(u.left, func(a, b *job) int {
			return cmp.Or(cmp.Compare(b.demand.Launched, a.demand.Launched), javacompat.Compare(a.id, b.id))
		})
	}
}
