// SPDX-License-Identifier: Apache-2.0

// This file keeps a state's copies when its task leaves a working primary without a migration, as after an update or a new submit.
//
// The state then follows by a recovery, after which the former primary deletes its data. If the new primary was a replica host, its shards
// would have one copy less. So the record first names the new primary as Next, and its replicas are rebuilt on other hosts, as for a
// migration target.

package replica

import "slices"

// withNext sets Next to home, the supervisor to which the task is assigned, if home hosts replicas that must be rebuilt elsewhere before it
// becomes the primary. Otherwise it clears Next. Next stays set until the move, because home could otherwise become a learner again, and
// the learners would change with every decision.
func (c Config) withNext(s Site, home Peer, wanted int) Config {
	hosts := slices.Contains(slices.Concat(slices.Concat(c.Copies, c.Joining, c.Learners)...), home)
	mustWait := hosts || c.Next == home
	var next Peer
	if c.Opened && s.alive(c.Owner) && wanted > 0 && c.needsRecoveryAt(home) && mustWait && s.alive(home) {
		next = home
	}
	if next != c.Next {
		c.Next = next
		c.Epoch++
	}
	return c
}

// preparesMove reports whether Next, the supervisor to which the task has moved, must wait before it becomes the primary. It waits while
// the current primary works and one of these holds:
//
//   - The primary has yet to confirm its data (Doubted), and so builds no replicas yet.
//   - A replica on Next is being rebuilt elsewhere.
//   - No other supervisor has room for a replica on Next.
func (c Config) preparesMove(s Site) bool {
	return c.Next != "" && s.works(c.Owner) && (c.Doubted || c.replacing(c.Next) || c.lacksRoomToMove(s, c.Next))
}

// lacksRoomToMove reports whether a shard would lose a copy if p became its primary: p hosts a replica that no other supervisor can take
// over, not even the current primary, whose disk is full. In a migration, the task keeps running on the current primary meanwhile.
func (c Config) lacksRoomToMove(s Site, p Peer) bool {
	return s.isFull(c.Owner) && s.works(c.Owner) && slices.ContainsFunc(c.Copies, func(hosts []Peer) bool {
		return slices.Contains(hosts, p) && !slices.Contains(hosts, c.Owner) && countExcept(p, hosts) < s.Copies
	})
}

// AwaitsRoom reports whether the state stays on a full disk, although its task is to leave, because moving it would cost a copy.
func (w SetRecord) AwaitsRoom(live []Candidate) bool {
	c := w.Config
	target := c.excludedHost()
	return target != c.Owner && !c.replacing(target) && c.lacksRoomToMove(Site{Copies: w.Copies, Live: live}, target)
}

// movedOnToSource reports whether the task is now assigned to one of the recovery's sources (home), instead of to the recovering primary.
// Nimbus then gives the state back to a working former primary, so that the source's replicas can first be rebuilt elsewhere.
func (c Config) movedOnToSource(home Peer) bool {
	return home != c.Owner && slices.Contains(slices.Concat(c.Sources...), home)
}

// replacing reports whether one of a host's replicas is being rebuilt elsewhere.
func (c Config) replacing(p Peer) bool {
	for shard := range min(len(c.Copies), len(c.Joining), len(c.Learners)) {
		hosts := slices.Contains(c.Copies[shard], p) || slices.Contains(c.Joining[shard], p)
		if hosts && len(c.Joining[shard])+len(c.Learners[shard]) > 0 {
			return true
		}
	}
	return false
}

// wouldReplace reports whether one of a host's replicas would be under reconstruction elsewhere after the next Repair, in which case the
// host must not become the primary yet. It assumes that a Doubted primary confirms its data. It is false if the primary is dead or suspect,
// and so can build no replicas.
func (c Config) wouldReplace(s Site, p Peer) bool {
	c.Doubted = c.Lost
	repaired, _ := c.Repair(s)
	return s.works(c.Owner) && repaired.replacing(p)
}

// works reports whether a supervisor is alive and not suspect.
func (s Site) works(p Peer) bool {
	return slices.ContainsFunc(s.Live, func(c Candidate) bool { return c.Peer == p && !c.Suspect })
}

// awaitsReplicas reports whether a shard has fewer replicas than wanted, and is about to get another.
func (c Config) awaitsReplicas(wanted int) bool {
	for shard := range min(len(c.Copies), len(c.Joining), len(c.Learners)) {
		if len(c.Copies[shard]) < wanted && len(c.Joining[shard])+len(c.Learners[shard]) > 0 {
			return true
		}
	}
	return false
}
