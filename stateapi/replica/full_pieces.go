// SPDX-License-Identifier: Apache-2.0

// This file lets the learners of an erasure-coded shard do without a round while a replica host is full; see full.go.

package replica

import "slices"

// SetFull sets the replica hosts whose disks are too full to take part in a round of erasure coding (Config.Full). The caller calls it
// before Configure.
func (o *Primary) SetFull(full []Peer) { o.full = full }

// blocked reports whether a shard has a replica host whose disk is too full to take part in a round of erasure coding.
func (o *Primary) blocked(shard int) bool {
	return slices.ContainsFunc(o.shards[shard].members, func(m *member) bool { return !m.learner && slices.Contains(o.full, m.peer) })
}

// awaitsSuccessor reports whether a shard has both a full replica host and a learner. A round of erasure coding would only delay that
// learner.
func (o *Primary) awaitsSuccessor(shard int) bool {
	return o.blocked(shard) && slices.ContainsFunc(o.shards[shard].members, func(m *member) bool { return m.learner })
}

// unblock keeps a host with a full disk from blocking its own replacement. It runs at the beginning of an epoch, and does nothing unless a
// replica host is full. If the shard has a full host, the replicas that wait for a round of erasure coding get a full snapshot instead.
// Commits also stop waiting for learners, because a learner may need a snapshot that a stalled change delays. A learner that was reported
// as in sync cannot be promoted by mistake, because Nimbus ignores the reports of earlier epochs.
func (o *Primary) unblock(shard int) {
	if len(o.full) == 0 {
		return
	}
	for _, m := range o.shards[shard].members {
		m.awaited = !m.learner
		if m.gap && o.blocked(shard) {
			m.memberSnapshot = memberSnapshot{}
		}
	}
}

// Verdict returns the verdict that the primary acts on when a replica has answered a Sync with v. stripe is the stripe of the replica's
// snapshot. The result is normally v. The exception is a learner whose piece is unusable while a full host prevents new stripes: its Taken
// becomes Gap, so that it gets a full snapshot.
func (o *Primary) Verdict(from Peer, shard int, v Verdict, stripe Stripe) Verdict {
	s := &o.shards[shard]
	m := s.member(from)
	usable := s.hasUsableSnapshot(&member{stripe: stripe}, o.data)
	if v == Taken && m != nil && m.learner && o.blocked(shard) && !usable {
		return Gap
	}
	return v
}

// fullHosts returns the sorted hosts in Copies whose disks are full, which is the value of Config.Full.
func (c Config) fullHosts(s Site) []Peer {
	var full []Peer
	for _, host := range s.Live {
		if host.Full && slices.ContainsFunc(c.Copies, func(hosts []Peer) bool { return slices.Contains(hosts, host.Peer) }) {
			full = append(full, host.Peer)
		}
	}
	slices.Sort(full)
	return full
}

// fewestFull returns the lowest number of replica hosts with full disks that any shard has, not counting the present or coming primary.
// These hosts still hold pieces, so they count when the erasure code is chosen.
func (c Config) fewestFull(s Site) int {
	fewest := s.Copies
	for _, hosts := range c.Copies {
		full := 0
		for _, p := range hosts {
			if s.isFull(p) && p != c.excludedHost() {
				full++
			}
		}
		fewest = min(fewest, full)
	}
	return fewest
}
