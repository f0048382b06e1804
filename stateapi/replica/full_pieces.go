// SPDX-License-Identifier: Apache-2.0

// This file lets the learners of an erasure-coded shard do without a round while a replica host is full; see full.go.

package replica

import "slices"

// SetFull sets the replica hosts that cannot take part in a round, which are Config.Full.
// The caller calls it before Configure.
func (o *Primary) SetFull(full []Peer) { o.full = full }

// blocked reports whether a shard has a replica host that cannot take part in a round.
func (o *Primary) blocked(shard int) bool {
	return slices.ContainsFunc(o.shards[shard].members, func(m *member) bool { return !m.learner && slices.Contains(o.full, m.peer) })
}

// awaitsSuccessor reports whether a blocked shard has a learner. Its rounds would only delay that learner.
func (o *Primary) awaitsSuccessor(shard int) bool {
	return o.blocked(shard) && slices.ContainsFunc(o.shards[shard].members, func(m *member) bool { return m.learner })
}

// unblock lets the members of a blocked shard do without a round, at the beginning of an epoch. Commits stop waiting for any learner, since
// it may need a snapshot that a stalled change delays. That is safe, because Nimbus ignores the reports of earlier epochs.
func (o *Primary) unblock(shard int) {
	if len(o.full) == 0 {
		return
	}
	for _, m := range o.shards[shard].members {
		m.awaited = !m.learner
		if m.gap && o.blocked(shard) {
			m.holding = holding{}
		}
	}
}

// Verdict returns how the primary takes a replica's verdict on a Sync. A learner whose piece only a round could replace counts as a Gap
// while its shard is blocked.
func (o *Primary) Verdict(from Peer, shard int, v Verdict, holds Stripe) Verdict {
	s := &o.shards[shard]
	m := s.member(from)
	if v == Taken && m != nil && m.learner && o.blocked(shard) && !s.fits(&member{holding: holding{stripe: holds}}, o.data) {
		return Gap
	}
	return v
}

// fullHosts returns the value of Config.Full.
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

// fewestFull returns the number of full replica hosts that every shard has.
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
