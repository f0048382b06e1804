// SPDX-License-Identifier: Apache-2.0

// This file has Nimbus's rules for the migration of a state from a live primary, the source, to the supervisor that its task is about to
// move to, the target.
//
// The invariant is that the source remains the primary until the target has all of the state on its disk. An attempt passes through these
// stages:
//
//  1. Copying. Nimbus names the target when the move is announced, and the target fetches a snapshot from the source.
//  2. Following. The target reports that it has the snapshot on disk and is only a few changes behind.
//  3. Yielding. Nimbus sees that the task is assigned to the target. The source now refuses new changes.
//  4. Complete. The target reports that it has the source's last change, and Nimbus makes it the primary.
//
// The source must stop before the target can know which change is the last, which is why Complete counts only during Yielding. If either
// side fails before the switch, the attempt ends as Failed and the record still names the source. If the task has already moved by then,
// the state follows it through an ordinary recovery from the replicas.

package replica

import "slices"

// MigrationTarget describes the target of a migration and the progress of the attempt. The zero value means that there is no migration.
type MigrationTarget struct {
	Peer  Peer   `json:"peer"`
	Since uint64 `json:"since"` // the epoch in which Nimbus named the target; it identifies the attempt
	Stage Stage  `json:"stage"`
	Why   string `json:"why,omitempty"` // why the migration has failed, as a phrase
}

// Stage is the progress of a migration. Within one attempt it only rises.
type Stage uint8

// These are the stages of a migration, in their order. The source is the primary from which the state moves.
const (
	Copying   Stage = iota + 1 // the target is receiving the snapshot
	Following                  // the target has the snapshot on disk, and is a few changes behind
	Yielding                   // the task is assigned to the target, and the source accepts no more changes
	Complete                   // the target has the source's last change; this stage appears only in reports
	Failed                     // the migration attempt has failed, and the source stays the primary
)

// Active reports whether there is a target that may still become the primary.
func (h MigrationTarget) Active() bool { return h.Peer != "" && h.Stage != Failed }

// Is reports whether p is the target of an active migration.
func (h MigrationTarget) Is(p Peer) bool { return h.Active() && h.Peer == p }

// failed ends an active migration with a reason. It leaves any other value unchanged.
func (h MigrationTarget) failed(why string) MigrationTarget {
	if h.Active() {
		h.Stage, h.Why = Failed, why
	}
	return h
}

// ReadyFor reports whether the task can move to p now: p is the primary already, or is a migration target that lacks only the last changes
// while no replica is being built.
func (c Config) ReadyFor(p Peer) bool {
	if c.Owner == p {
		return true
	}
	return c.Heir.Is(p) && c.Heir.Stage >= Following && len(slices.Concat(slices.Concat(c.Learners, c.Joining)...)) == 0
}

// needsRecoveryAt reports whether the task is assigned to a supervisor that is neither the primary nor the migration target, so that the
// state has to get there through its replicas.
func (c Config) needsRecoveryAt(home Peer) bool {
	return home != "" && home != c.Owner && !c.Heir.Is(home)
}

// excludedHost returns the supervisor on which no replicas are placed. That is the primary, or the next primary during a move or a
// migration. The next primary's replicas are thus rebuilt elsewhere before the switch, on the current primary if there is no other host, so
// that the state is never on one machine alone.
func (c Config) excludedHost() Peer {
	switch {
	case c.Next != "":
		return c.Next
	case c.Heir.Active():
		return c.Heir.Peer
	}
	return c.Owner
}

// applyMigrationReport applies a migration target's report that it has caught up, is complete or has failed. A complete target becomes the
// primary. The report is tied to the attempt and not to an epoch, because a primary that has stopped for the switch accepts no changes for
// as long as the attempt lasts. It returns false if nothing changes.
func (c Config) applyMigrationReport(from Peer, reported MigrationTarget) (Config, bool) {
	switch {
	case !c.Heir.Is(from) || reported.Since != c.Heir.Since:
		return c, false
	case reported.Stage == Failed:
		c.Heir = c.Heir.failed(reported.Why)
	case reported.Stage == Following && c.Heir.Stage == Copying:
		c.Heir.Stage = Following
	case reported.Stage == Complete && c.Heir.Stage == Yielding:
		c = c.promoteTarget()
	default:
		return c, false
	}
	c.Epoch++
	return c, true
}

// promoteTarget makes the migration target the primary. To the replica hosts, this is like a restart of the same primary.
func (c Config) promoteTarget() Config {
	next := c.sized(len(c.Copies))
	next.Owner, next.Heir = c.Heir.Peer, MigrationTarget{}
	next.Unwritten = false
	for _, lists := range [][][]Peer{next.Copies, next.Joining, next.Learners} {
		for i := range lists {
			lists[i] = slices.DeleteFunc(lists[i], func(p Peer) bool { return p == next.Owner })
		}
	}
	for i, hosts := range c.Eligible {
		next.Eligible = withEntry(next.Eligible, i, without(slices.Clone(hosts), next.Owner))
	}
	return next.withStaleFormer()
}

// advanceMigration starts, advances or ends the migration according to Nimbus's view. A failed attempt stays in the record for as long as
// its move is announced, so that it is not started again.
func (c Config) advanceMigration(v View) Config {
	if !c.Opened { // No migration begins during a recovery, because its new epoch would restart the recovery.
		return c
	}
	h, s := c.Heir, Site{Live: v.Live}
	if h.Peer != v.Heir && !h.Is(v.Home) {
		h = MigrationTarget{}
	}
	if h.Peer == "" && v.Heir != "" && v.Heir != c.Owner {
		h = MigrationTarget{Peer: v.Heir, Since: c.Epoch + 1, Stage: Copying}
	}
	switch {
	case !s.alive(h.Peer):
		h = h.failed("the target is unreachable")
	case !s.canHost(h.Peer):
		h = h.failed("the target takes no keyed state, because its disk is full or it has been set aside")
	case !s.alive(c.Owner):
		h = h.failed("the source is unreachable")
	case h.Is(v.Home):
		h.Stage = Yielding
	case h.Stage == Yielding:
		h = h.failed("the task has left the target")
	}
	if h != c.Heir {
		c.Heir = h
		c.Epoch++
	}
	return c
}
