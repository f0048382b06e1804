// SPDX-License-Identifier: Apache-2.0

// This file has a spout's part of the protocol, which is steps 2, 5 and 6.

package inquiry

import (
	"math"
	"slices"
	"time"
)

const (
	// Never is what Advance returns if only a note can give the asker work.
	Never = time.Duration(math.MaxInt64)

	// shortestPause lets the Loss notes of all members arrive, because each would abandon a round. The pause between two passes over the
	// suspects begins with it, and doubles up to longestPause.
	shortestPause = 50 * time.Millisecond
	longestPause  = time.Second
	// pausePerSuspect is added to that pause, so that the rounds about a large window take a small share of the processors.
	pausePerSuspect = 10 * time.Microsecond
	// A round that has not completed after the patience is repeated with twice the patience, because it may only be slow.
	shortestPatience = 5 * time.Second
	longestPatience  = time.Minute
)

// Spout is the executor whose trees an Asker watches.
type Spout interface {
	// Pending returns the roots of the trees that have no result yet. Their first tuples are queued, in this worker or for a peer.
	Pending() []int64
	IsPending(root int64) bool
	// Probe starts an empty tree at each acker, and returns the roots.
	Probe() []int64
	// Fail fails a pending tree as a timeout would.
	Fail(root int64)
}

// Asker decides which trees of one executor fail early. Only that executor uses it. All times are those of one steady clock.
type Asker struct {
	mesh    Mesh
	spout   Spout
	task    int32
	random  func() int64
	backoff backoff
	groups  groups

	// known has the members of when the suspects were last chosen. If one is gone, a worker has been replaced, and not only a connection.
	known     []Member
	isPlanned bool
	// held is the number of suspects that the last complete pass has found somewhere.
	held int

	// isOutdated says that there has been a loss since the suspects were chosen.
	isOutdated bool
	// isFirstPass says that some suspects of the last loss have not been in a complete round.
	isFirstPass bool
	// unasked and found are the suspects that this pass has not yet asked about, and those that it has found somewhere.
	unasked, found []int64
	round          *round
	// due is when the next round begins, or when the open round is given up.
	due             time.Duration
	pause, patience time.Duration
}

type round struct {
	id       int64
	suspects []int64
	silent   map[Member]bool // the members that have not reported
	found    map[int64]bool
	probes   map[int64]bool // the probes that have not been answered
}

// NewAsker returns the asker of the executor with the given first task. timeout is the message timeout, or 0 if no failure is
// to be delayed, and random makes the ids of rounds.
func NewAsker(mesh Mesh, spout Spout, task int32, timeout time.Duration, random func() int64) *Asker {
	return &Asker{
		mesh: mesh, spout: spout, task: task, random: random, backoff: backoff{longest: timeout}, groups: newGroups(timeout), known: []Member{0}, due: Never,
	}
}

// Suspect takes a Loss or a Joined. A planned loss, which is that of a move or a rebalance, does not count as a crash.
func (a *Asker) Suspect(now time.Duration, planned bool) {
	a.isOutdated = true
	a.isFirstPass = true
	a.round = nil
	a.pause = shortestPause
	a.patience = shortestPatience
	a.isPlanned = planned
	a.held = 0
	a.groups.clear()
	a.due = now + shortestPause
}

// IsDelaying reports whether lost trees wait, because workers keep crashing.
func (a *Asker) IsDelaying(now time.Duration) bool {
	backsOff := a.isOutdated && now < a.backoff.notBefore
	return backsOff || len(a.groups.lost) > 0
}

// Held returns how many trees from before the last loss are still pending, because a worker holds a tuple of them.
func (a *Asker) Held() int { return a.held }

// Report takes a member's Report.
func (a *Asker) Report(n Note) {
	r := a.round
	if r == nil || r.id != n.Round || !r.silent[n.From] {
		return
	}
	delete(r.silent, n.From)
	for _, root := range n.Roots {
		r.found[root] = true
	}
	if len(r.silent) > 0 {
		return
	}
	for _, root := range a.spout.Probe() {
		r.probes[root] = true
	}
}

// Answer takes an acker's answer for a tree that is not pending, and reports whether that has ended a round. Advance must then follow.
func (a *Asker) Answer(root int64, now time.Duration) bool {
	r := a.round
	if r == nil || !r.probes[root] {
		return false
	}
	delete(r.probes, root)
	if len(r.probes) > 0 {
		return false
	}
	a.conclude(r, now)
	return true
}

func (a *Asker) conclude(r *round, now time.Duration) {
	a.round = nil
	a.patience = shortestPatience
	a.due = now
	for _, root := range r.suspects {
		switch {
		case !a.spout.IsPending(root):
		case r.found[root]:
			a.found = append(a.found, root)
		case a.backoff.followsRepeat(now):
			a.groups.add(root)
		default:
			a.backoff.noteFailure(now)
			a.spout.Fail(root)
		}
	}
	if len(a.unasked) == 0 {
		a.isFirstPass = false
		a.held = len(a.found)
		a.due += a.pause + time.Duration(len(a.found))*pausePerSuspect
		a.pause = min(2*a.pause, longestPause)
	}
}

// Advance begins a round and fails a group if these are due, and returns when it must be called again. It must also follow each call of Suspect.
func (a *Asker) Advance(now time.Duration) time.Duration {
	return min(a.advanceRounds(now), a.advanceGroups(now))
}

// advanceGroups fails nothing during a further outage. Its end brings a Loss, after which the rounds find these trees again.
func (a *Asker) advanceGroups(now time.Duration) time.Duration {
	if len(a.groups.lost) == 0 || !slices.Equal(a.mesh.Members(), a.known) {
		return Never
	}
	if a.groups.failDue(now, a.spout) {
		a.backoff.noteFailure(now)
	}
	return a.groups.due()
}

func (a *Asker) advanceRounds(now time.Duration) time.Duration {
	if now < a.due {
		return a.due
	}
	if a.round != nil {
		a.unasked = append(a.unasked, a.round.suspects...)
		a.round = nil
		a.patience = min(2*a.patience, longestPatience)
	}
	a.due = Never
	members := a.mesh.Members()
	if members == nil {
		return a.due // This member sends a Loss when it is settled again.
	}
	if a.isOutdated {
		if slices.ContainsFunc(a.known, func(member Member) bool { return !slices.Contains(members, member) }) {
			a.backoff.noteReplacement(now, a.isPlanned)
		}
		a.known = members
	}
	if now < a.backoff.notBefore {
		a.due = a.backoff.notBefore
		return a.due
	}
	suspects := a.nextSuspects()
	if len(suspects) == 0 {
		a.held = 0
		a.isFirstPass = false
		return a.due
	}
	a.begin(members, suspects)
	a.due = now + a.patience
	return a.due
}

// HasAskedAboutAll reports whether each suspect of the last loss has failed, has had its result, or has been found somewhere.
func (a *Asker) HasAskedAboutAll() bool { return !a.isFirstPass }

// nextSuspects takes the suspects of the next round, and drops those that have had their result.
func (a *Asker) nextSuspects() (suspects []int64) {
	if a.isOutdated {
		a.isOutdated = false
		a.unasked = a.spout.Pending()
		a.found = nil
	}
	for len(suspects) == 0 && len(a.unasked)+len(a.found) > 0 {
		if len(a.unasked) == 0 {
			a.unasked = a.found
			a.found = nil
		}
		for ; len(a.unasked) > 0 && len(suspects) < MaxRoots; a.unasked = a.unasked[1:] {
			if a.spout.IsPending(a.unasked[0]) {
				suspects = append(suspects, a.unasked[0])
			}
		}
	}
	return suspects
}

func (a *Asker) begin(members []Member, suspects []int64) {
	a.round = &round{id: a.random(), suspects: suspects, silent: map[Member]bool{}, found: map[int64]bool{}, probes: map[int64]bool{}}
	for _, member := range members {
		a.round.silent[member] = true
	}
	broadcast(a.mesh, members, Note{Kind: Ask, Asker: a.task, Round: a.round.id, Members: members, Roots: suspects})
}
