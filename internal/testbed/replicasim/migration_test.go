// SPDX-License-Identifier: Apache-2.0

// This file simulates migrations, in which the target mirrors the primary's disk until the primary yields.

package replicasim

import "github.com/gust-stream/gust/stateapi/replica"

// attempt is a migration as the target's process knows it. Stage is its progress.
type attempt struct {
	replica.MigrationTarget
	source *server // the primary that feeds it; nil before the first answer
	asking bool
	record replica.SetRecord // with which the attempt began
}

// inherit takes a migration target's next step. A process makes each attempt once, and only from its beginning.
func (w *world) inherit(n *node) {
	a := &n.attempt
	if h := n.config.Heir; a.Since != h.Since {
		*a = attempt{Since: h.Since, Stage: replica.Failed}
		record := w.nimbus.visible()
		if now := record.Config.Heir; now.Since == h.Since && now.Stage == replica.Copying {
			a.Stage = replica.Copying
			a.record = record
			w.relinquish(n, record)
			n.arrived = true
		}
	}
	if a.Stage != replica.Copying {
		w.nimbus.report(n, replica.Report{Heir: a.MigrationTarget})
	}
	// A real migration has its own connection, so leave gaps for other requests on this link.
	if a.Stage < replica.Complete && !a.asking && w.oneIn(2) {
		w.follow(n, w.node(n.config.Owner))
	}
}

// follow asks the primary for its current state.
func (w *world) follow(n, owner *node) {
	asked := n.attempt
	n.attempt.asking = true
	answer := func(stage replica.Stage, source *server, disk *ownDisk) func() {
		return func() {
			if a := &n.attempt; a.Since == asked.Since && n.config.Heir.Is(n.name) {
				w.tell("heir %d is at stage %d", n.id, stage)
				a.Stage, a.source, a.asking, n.own = stage, source, false, disk
			}
		}
	}
	failed := answer(replica.Failed, nil, n.own)
	w.call(n, owner, func() func() {
		if asked.source == nil { // the first request waits until the primary is notified
			w.read(owner)
		}
		owner.synced = nil // The target gets only what is synced.
		s, h := owner.server, owner.config.Heir
		switch {
		case s == nil || asked.source != nil && asked.source != s || !h.Active() || h.Since != asked.Since:
			return failed
		case asked.source == nil && n.own != nil && !asked.record.MayDelete(n.heldState(), owner.own.age()):
			return failed
		case h.Stage == replica.Yielding:
			return answer(replica.Complete, s, new(*owner.own))
		}
		return answer(replica.Following, s, new(*owner.own))
	}, failed)
}

// countKill counts which role is killed at which stage of a migration.
func (w *world) countKill(n *node) {
	c := &w.nimbus.Config
	if !c.Heir.Active() || !n.up {
		return
	}
	who, stage := "keeper", c.Heir.Stage
	switch n.name {
	case c.Owner:
		who = "source"
	case c.Heir.Peer:
		who = "target"
	}
	if a := w.node(c.Heir.Peer).attempt; a.Since == c.Heir.Since && a.Stage == replica.Complete {
		stage = a.Stage
	}
	w.seen[who+" killed while "+[]string{"copying", "following", "yielding", "complete"}[stage-replica.Copying]]++
}
