// SPDX-License-Identifier: Apache-2.0

// Choosing the worker that moves if two cannot reach each other.

package sickness

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

const (
	// freeMoves is how often a topology's workers move without a pause. If that has not helped, the fault is wider than one link, and the
	// pause grows from firstProbation to maxProbation.
	freeMoves = 2
	// moveSettles is the time in which a move is carried out, and in which reports may still be about the former placement.
	moveSettles = 5 * time.Second
	// separationKept is how long a separation is remembered after it has ended. Its host is the last choice for new workers meanwhile.
	separationKept = 5 * time.Minute
)

// Link is a stuck connection between workers of a topology on two live supervisors.
type Link struct {
	Topology, From, To string
	Wait               time.Duration
	// BlocksLoad is set if the connection is instead that of a loading primary on From to its only source. It counts at once, and only
	// From can leave.
	BlocksLoad bool
}

// Separation is a topology whose workers on Leaves and Stays cannot reach each other, or recently could not.
type Separation struct {
	Topology, Leaves, Stays string
	// Since is when it was diagnosed, Seen when it was last observed, and Moved when the executors on Leaves were last told to move.
	Since, Seen, Moved time.Time
	// Moves counts the moves that have not yet been followed by a minute without the fault.
	Moves int
	// BlocksLoad is that of the Link that was last observed.
	BlocksLoad bool
}

// IsMoving reports whether the executors that were on Leaves at Moved are to start elsewhere.
func (s Separation) IsMoving(now time.Time) bool { return now.Sub(s.Moved) < moveSettles }

func (s Separation) mayMove(now time.Time) bool {
	return s.Moves < freeMoves || now.Sub(s.Moved) >= min(firstProbation<<min(s.Moves-freeMoves, 10), maxProbation)
}

// Separator remembers the separations. Its zero value is ready, and it is not safe for concurrent use.
type Separator struct{ byTopology map[string]Separation }

// Assess returns the separations, sorted by topology. timeout is that of the failure detector.
//
// A link counts only well after that timeout, so that a lost or sick host is found first. A topology moves off one host at a time: the
// one with the most stuck links in the cluster.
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

// observed returns a separation after a link has been found stuck, whose From is the host to leave.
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
