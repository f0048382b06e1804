// SPDX-License-Identifier: Apache-2.0

// This file replaces a replica host whose disk is full, without first giving up its replicas.
//
// Such a host has every acknowledged change, but refuses the one in progress, which therefore never becomes Certain. The steps are:
//
//  1. Nimbus names learners for the host's shards, and keeps the host in Copies (Repair). Commits wait.
//  2. The primary sends the learners snapshots that include the stalled change (MayOvertake). No recovery reads a learner, and a later
//     primary that has dropped the change finds the learner ahead of it and sends another snapshot.
//  3. When every replica that lacks the change has a successor, the primary reports them all together (Succession).
//  4. Nimbus exchanges them in one epoch (withSuccessors). A record thus never has the change as final in one shard and absent in another.
//
// With an erasure code, a learner would get its piece in a round, which the full host cannot store. The record therefore names that host
// (Config.Full), and the learners of its shards get full snapshots. A round turns those into pieces once the host has left.
//
// Nimbus also marks a host as full that hangs, crawls or does not answer the primary. Such a host may have the change, which does no harm.
//
// If no other host has room, the replicas stay, and commits wait until the disk has room again.

package replica

import "slices"

// Succession lists, by shard, the replica hosts that refuse the change in progress, and the learners that have it.
type Succession struct {
	Behind     map[int][]Peer `json:"behind"`
	Successors map[int][]Peer `json:"successors"`
}

// stalled returns, by shard, the awaited hosts that lack the change in progress. It returns nil unless the last request to each of them
// has failed.
func (o *Primary) stalled() map[int][]Peer {
	var behind map[int][]Peer
	moving := false
	o.each("", func(shard int, _ *primaryShard, m *member) {
		if !m.awaited || !o.current.Touches(shard) || m.taken >= o.current.Number {
			return
		}
		if m.lacks && !slices.Contains(o.full, m.peer) { // It gets the change with its snapshot, as for Certain.
			return
		}
		moving = moving || m.synced
		if behind == nil {
			behind = map[int][]Peer{}
		}
		behind[shard] = append(behind[shard], m.peer)
	})
	if moving {
		return nil
	}
	return behind
}

// MayOvertake reports whether a snapshot that began at a position may go to a learner although the change in progress is not Certain.
func (o *Primary) MayOvertake(shard int, at Position, to Peer) bool {
	m := o.shards[shard].member(to)
	return m != nil && !m.awaited && at.Last == o.current.Number && o.stalled() != nil
}

// Succession returns the exchange of replicas that would complete a stalled change, or nil if there is none.
func (o *Primary) Succession() *Succession {
	behind := o.stalled()
	if behind == nil {
		return nil
	}
	successors := map[int][]Peer{}
	for shard, hosts := range behind {
		s := &o.shards[shard]
		for _, m := range s.members {
			if m.learner && m.synced && m.taken >= o.current.Number && s.fits(m, o.data) {
				successors[shard] = append(successors[shard], m.peer)
			}
		}
		if len(successors[shard]) < len(hosts) {
			return nil
		}
	}
	return &Succession{Behind: behind, Successors: successors}
}

// withSuccessors carries out a Succession, either for all shards or for none. It replaces only hosts that are full.
func (c Config) withSuccessors(s Site, x Succession) (Config, bool) {
	next := c.sized(s.Shards)
	for shard, behind := range x.Behind {
		successors := x.Successors[shard]
		if shard < 0 || shard >= min(s.Shards, len(c.Copies)) || len(successors) < len(behind) {
			return c, false
		}
		for _, p := range behind {
			if !s.isFull(p) || !slices.Contains(next.Copies[shard], p) {
				return c, false
			}
			next.Copies[shard] = without(next.Copies[shard], p)
		}
		for _, p := range successors {
			if !s.alive(p) || !slices.Contains(next.Learners[shard], p) {
				return c, false
			}
			next.Learners[shard] = without(next.Learners[shard], p)
			next.Copies[shard] = append(next.Copies[shard], p)
		}
		if besides(c.Owner, next.Copies[shard]) < min(besides(c.Owner, c.Copies[shard]), s.Copies) {
			return c, false
		}
	}
	next.Epoch++
	return next, len(x.Behind) > 0
}

func without(peers []Peer, p Peer) []Peer {
	return slices.DeleteFunc(peers, func(other Peer) bool { return other == p })
}

// isFull reports whether a supervisor is alive and its disk is full.
func (s Site) isFull(p Peer) bool {
	return slices.ContainsFunc(s.Live, func(c Candidate) bool { return c.Peer == p && c.Full })
}

// isLegacy reports whether a supervisor is alive and has Candidate.Legacy set.
func (s Site) isLegacy(p Peer) bool {
	return slices.ContainsFunc(s.Live, func(c Candidate) bool { return c.Peer == p && c.Legacy })
}

// keepsReplicas reports whether the complete replicas on a host stay in the record until they have successors.
//
// A full host under a legacy primary is the exception, if other hosts can take its replicas. That primary withholds snapshots while a
// change is stalled, so the host would block its own successor. A copy is then given up, and CheckSafety says so.
func (c Config) keepsReplicas(s Site, p Peer) bool {
	i := slices.IndexFunc(s.Live, func(host Candidate) bool { return host.Peer == p })
	if i < 0 || s.Live[i].Rival {
		return false
	}
	if !s.Live[i].Full || !s.isLegacy(c.Owner) {
		return true
	}
	others := 0
	for _, host := range s.Live {
		if !host.Full && !host.Avoided && host.Peer != c.excludedHost() {
			others++
		}
	}
	return others < s.Copies
}

// withoutSurplus returns the replica hosts of a shard that are placed, and as many full ones as it needs for its number of replicas.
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

// withoutReplaced returns the replica hosts of a shard without the full ones that have successors. Those leave even while other surplus
// replicas stay, because they would block the migration or the change of code for which the others wait.
func (c Config) withoutReplaced(s Site, hosts []Peer) []Peer {
	wanted := max(s.Copies, c.Need)
	for _, p := range hosts {
		if !s.isFull(p) {
			continue
		}
		rest := without(slices.Clone(hosts), p)
		spares := func(primary Peer) bool { return p == primary || besides(primary, rest) >= wanted }
		if len(rest) >= wanted && spares(c.Owner) && spares(c.excludedHost()) {
			hosts = rest
		}
	}
	return hosts
}

// besides counts the replicas that are not on a primary's own machine.
func besides(primary Peer, hosts []Peer) int { return len(without(slices.Clone(hosts), primary)) }

// withExtraSuccessors adds to placed the hosts without which a full one could not leave. A move and a change of code both wait for the full
// host. Until they end, a replica on the primary's own machine adds no copy, and a recovery needs the pieces of the old code.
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
			if min(besides(c.Owner, placed[i]), besides(c.excludedHost(), placed[i])) < wanted && !slices.Contains(placed[i], p) {
				placed[i] = append(placed[i], p)
			}
		}
	}
	return placed
}
