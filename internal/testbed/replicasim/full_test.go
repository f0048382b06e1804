// SPDX-License-Identifier: Apache-2.0

// This file fills the disks of replica hosts.

package replicasim

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// fillOrFree fills the disk of a machine, or makes room on all.
func (w *world) fillOrFree() {
	switch n := w.anyNode(); {
	case w.oneIn(3):
		w.makeRoom()
	case w.oneIn(2):
		w.tell("the disk of %d is full", n.id)
		n.full = true
	}
}

func (w *world) makeRoom() {
	w.tell("all disks have room")
	for _, n := range w.nodes {
		n.full = false
	}
}

// makeRoomIfNeeded leaves the full disks as they are if the other machines suffice, because the state must then converge without them.
func (w *world) makeRoomIfNeeded() {
	b := &w.nimbus
	roomy := 0
	full := 0
	for _, n := range w.nodes {
		switch {
		case n.gone:
		case n.full:
			full++
		default:
			roomy++
		}
	}
	// While the code changes, a recovery needs as many hosts as the old one did.
	if roomy <= max(b.view.Copies, b.Config.Need, b.backup.Config.Need) || w.awaitsDamagedLearner() {
		w.makeRoom()
	} else if full > 0 {
		w.seen["full disks to the end"]++
	}
}

// keepsFullHost reports whether the record still counts on a replica on a full disk.
func (w *world) keepsFullHost() bool {
	return slices.ContainsFunc(slices.Concat(w.nimbus.Config.Copies...), func(p replica.Peer) bool { return w.node(p).full })
}

// countSuccessions counts the decisions that have exchanged the replicas of a stalled change.
func (w *world) countSuccessions(old replica.Config, reports []replica.Report) {
	for _, r := range reports {
		if r.Succession == nil || r.Epoch != old.Epoch || old.Epoch == w.nimbus.Config.Epoch {
			continue
		}
		if old.Need > 0 {
			w.seen["successions of pieces"]++
		} else {
			w.seen["successions of replicas"]++
		}
	}
}

// leavesFullPrimary reports whether the last decision has moved the state off a full disk, while too few other machines have room. That
// costs a copy, which Nimbus logs, because the task could not commit where it was.
func (w *world) leavesFullPrimary(old replica.Config) bool {
	v := &w.nimbus.view
	roomy := slices.DeleteFunc(slices.Clone(v.Live), func(c replica.Candidate) bool { return c.Full })
	full := w.sick.mark(replica.Candidate{Peer: old.Owner, Full: w.node(old.Owner).full}, old.Owner).Full
	return old.Owner != w.nimbus.Config.Owner && full && len(roomy) <= v.Copies
}

// awaitsDamagedLearner reports whether a learner is damaged. If it was in sync before, it may not overtake a stalled change again
// within the epoch, so commits wait for room or for the next epoch.
func (w *world) awaitsDamagedLearner() bool {
	for i, learners := range w.nimbus.Config.Learners {
		if slices.ContainsFunc(learners, func(p replica.Peer) bool { return w.node(p).replicas[i].damaged }) {
			return true
		}
	}
	return false
}
