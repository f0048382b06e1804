// SPDX-License-Identifier: Apache-2.0

// This file chooses which worker moves if two workers of a topology cannot reach each other.

package sickness

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// freeMoves is how often a topology's workers may move without a pause to escape stuck connections. If these moves have not helped, the
	// fault is wider than one link, and the pause before each further move doubles from firstProbation up to maxProbation.
	freeMoves = 2
	// moveSettles is the time allowed for moving executors off a supervisor after a stuck connection. No further move starts during this
	// time, because reports may still describe the former placement.
	moveSettles = 5 * time.Second
	// separationKept is how long a separation is remembered after it has ended. During this time, the supervisor that the workers have left
	// is the last choice for new workers.
	separationKept = 5 * time.Minute
)

// Link is a stuck connection between workers of a topology on two live supervisors.
type Link struct {
	Topology, From, To string
	Wait               time.Duration
	// BlocksLoad is true if the stuck connection is not between workers, but from a primary on From to the only host from which the primary
	// can load its state. The link then counts as a fault at once, and only the executors on From can move.
	BlocksLoad bool
}

// Separation records that a topology's workers on two supervisors cannot reach each other, or recently could not. The executors on the
// supervisor Leaves move elsewhere, and the executors on the supervisor Stays remain.
type Separation struct {
	Topology, Leaves, Stays string
	// Since is when the separation was diagnosed; it starts again if the fault returns after more than a minute. Seen is when the fault was
	// last observed. Moved is when the executors were last told to leave the supervisor Leaves.
	Since, Seen, Moved time.Time
	// Moves counts how often executors were told to move because of this separation, so that repeated moves can be spaced out. The count
	// starts again once the fault has been absent for a minute.
	Moves int
	// BlocksLoad is true if the stuck connection is not between workers, but from a primary on the supervisor Leaves to the supervisor
	// Stays, the only host from which the primary can load its state.
	BlocksLoad bool
}

// IsMoving reports whether the executors on the supervisor Leaves were told to move so recently that the move is still under way. They must
// then start on another supervisor.
func (s Separation) IsMoving(now time.Time) bool { return now.Sub(s.Moved) < moveSettles }

func (s Separation) mayMove(now time.Time) bool {
	return s.Moves < freeMoves || now.Sub(s.Moved) >= min(firstProbation<<min(s.Moves-freeMoves, 10), maxProbation)
}

// Separator remembers the separations from one assessment to the next. Its zero value is ready, and it is not safe for concurrent use.
type Separator struct{ byTopology map[string]Separation }

// Assess updates the separations from the stuck connections in links, and returns them sorted by topology, including those that have ended
// recently. timeout is the failure detector's timeout.
//
// A connection between workers counts only after 1.5 times the timeout, so that a lost or sick host is found first. A connection that keeps
// a primary from loading its state counts at once. A topology moves off one host at a time, and leaves the host that has stuck connections
// to the most other hosts.
func (r *Separator) Assess(links []Link, timeout time.Duration, now time.Time) []Separation {
	if r.byTopology == nil {
		r.byTopology = map[string]Separation{}
	}
	maps.DeleteFunc(r.byTopology, func(_ string, s Separation) bool { return now.Sub(s.Seen) > separationKept })
	unreached := map[string]map[string]bool{}
	var due []Link
	for _, l := range links {
		if l.BlocksLoad {
			due = append(due, l)
			continue
		}
		for _, direction := range []Link{l, {Topology: l.Topology, From: l.To, To: l.From}} {
			if unreached[direction.From] == nil {
				unreached[direction.From] = map[string]bool{}
			}
			unreached[direction.From][direction.To] = true
			if l.Wait >= max(timeout, minTimeout)*3/2 {
				due = append(due, direction)
			}
		}
	}
	slices.SortFunc(due, func(a, b Link) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), len(unreached[b.From])-len(unreached[a.From]), cmp.Compare(a.From, b.From), cmp.Compare(a.To, b.To))
	})
	for _, l := range slices.CompactFunc(due, func(a, b Link) bool { return a.Topology == b.Topology }) {
		r.byTopology[l.Topology] = r.byTopology[l.Topology].observed(l, now)
	}
	return slices.SortedFunc(maps.Values(r.byTopology), func(a, b Separation) int { return cmp.Compare(a.Topology, b.Topology) })
}

// observed returns the separation after the stuck connection l was seen at time now. It starts a move of the executors off l.From, unless
// the previous move is still under way or the pause between repeated moves has not passed.
func (s Separation) observed(l Link, now time.Time) Separation {
	if now.Sub(s.Seen) > firstProbation {
		s = Separation{Topology: l.Topology, Since: now}
	}
	s.Seen = now
	if s.IsMoving(now) {
		return s
	}
	s.Leaves = l.From
	s.Stays = l.To
	s.BlocksLoad = l.BlocksLoad
	if s.mayMove(now) {
		s.Moved = now
		s.Moves++
	}
	return s
}
