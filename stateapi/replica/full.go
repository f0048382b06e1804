// SPDX-License-Identifier: Apache-2.0

// This file replaces a replica host whose disk is full or slow, without first giving up its replicas.
//
// Nimbus names learners for the host's shards, and keeps the host in Copies until they are complete. If the host refuses a change
// meanwhile, the primary asks to go on without it (eligible.go). If no other host has room, the replicas stay, and commits wait until the
// disk has room again.
//
// With an erasure code, a learner would get its piece in a round, which the full host cannot store. The record therefore names that host
// (Config.Full), and the learners of its shards get full snapshots. A round turns the snapshots into pieces once the host has left.

package replica

import "slices"

// refusing returns the hosts with full disks that hold up the change in progress, because they have failed a request or need a snapshot.
// The primary may ask Nimbus to drop them.
func (o *Primary) refusing() []Peer {
	waiting := o.Waiting()
	var hosts []Peer
	o.each("", func(_ int, _ *primaryShard, m *member) {
		stalled := m.failed || m.lacks
		if stalled && slices.Contains(o.full, m.peer) && slices.Contains(waiting, m.peer) {
			hosts = append(hosts, m.peer)
		}
	})
	return hosts
}

// isBeingReplaced reports whether a host is in Copies, and each of its shards has a learner or a joining replica to take its place.
func (c Config) isBeingReplaced(p Peer) bool {
	for i, hosts := range c.Copies {
		successors := len(ofShard(c.Learners, i)) + len(ofShard(c.Joining, i))
		if slices.Contains(hosts, p) && successors == 0 {
			return false
		}
	}
	return listsAny(c.Copies, p)
}

func without(peers []Peer, p Peer) []Peer {
	return slices.DeleteFunc(peers, func(other Peer) bool { return other == p })
}

// isFull reports whether a supervisor is alive and its disk is full.
func (s Site) isFull(p Peer) bool {
	host, _ := s.find(p)
	return host.Full
}

// isLegacy reports whether a supervisor is alive and runs an old release, which cannot replace a full host and does not know
// Config.Unwritten.
func (s Site) isLegacy(p Peer) bool {
	host, _ := s.find(p)
	return host.Legacy
}

// fullUnderLegacyPrimary returns the replica hosts with full disks, or nil if too few other hosts have room for their replicas. A primary
// of an old release (Candidate.Legacy) sends no snapshots while a change is stalled, so a full host would keep its own successor from being
// built. The caller therefore drops the full hosts before they are replaced. CheckSafety reports that as the loss of a copy.
func (c Config) fullUnderLegacyPrimary(s Site) []Peer {
	others := 0
	for _, host := range s.Live {
		if !host.Full && !host.Avoided && host.Peer != c.excludedHost() {
			others++
		}
	}
	if others < s.Copies {
		return nil
	}
	return c.fullHosts(s)
}

// withoutSurplus returns the replica hosts that a shard keeps: the hosts that Place has chosen again (placed), and as many hosts with full
// disks as are needed to reach the wanted number of replicas.
func (c Config) withoutSurplus(s Site, hosts, placed []Peer) []Peer {
	missing := s.Copies - len(placed)
	var kept []Peer
	for _, p := range hosts {
		switch {
		case slices.Contains(placed, p):
			kept = append(kept, p)
		case missing > 0 && s.isFull(p) && p != c.excludedHost():
			kept = append(kept, p)
			missing--
		}
	}
	return append(hosts[:0], kept...)
}

// withoutReplaced returns the replica hosts of a shard without the full hosts whose successors are complete. A full host leaves even while
// other surplus replicas stay, because it would block the migration or the change of code for which the surplus replicas are kept.
func (c Config) withoutReplaced(s Site, hosts []Peer) []Peer {
	wanted := max(s.Copies, c.Need)
	for _, p := range hosts {
		if !s.isFull(p) {
			continue
		}
		rest := without(slices.Clone(hosts), p)
		canLeave := func(primary Peer) bool { return p == primary || countExcept(primary, rest) >= wanted }
		if len(rest) >= wanted && canLeave(c.Owner) && canLeave(c.excludedHost()) {
			hosts = rest
		}
	}
	return hosts
}

// countExcept counts the hosts other than primary, because a replica on the primary's own machine adds no safety.
func countExcept(primary Peer, hosts []Peer) int { return len(without(slices.Clone(hosts), primary)) }

// withExtraSuccessors chooses additional replica hosts for each shard that has a host with a full disk, and adds them to placed, the result
// of Place. A full host blocks a move of the primary or a change of the erasure code, and can leave only when enough other hosts have the
// shard. That takes more hosts than usual: a replica on the old or the new primary does not count, and a recovery still needs as many
// replicas as the old code requires.
func (c Config) withExtraSuccessors(s Site, placed, kept [][]Peer) [][]Peer {
	if len(c.fullHosts(s)) == 0 {
		return placed
	}
	wanted := max(s.Copies, c.Need)
	for i, hosts := range Place(s.Task, s.Shards, wanted, c.Owner, s.Live, kept) {
		if !slices.ContainsFunc(c.Copies[i], s.isFull) {
			continue
		}
		for _, p := range hosts {
			if min(countExcept(c.Owner, placed[i]), countExcept(c.excludedHost(), placed[i])) < wanted && !slices.Contains(placed[i], p) {
				placed[i] = append(placed[i], p)
			}
		}
	}
	return placed
}
