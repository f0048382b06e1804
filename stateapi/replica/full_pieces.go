// SPDX-License-Identifier: Apache-2.0

// This file lets the learners of an erasure-coded shard do without a round while a replica host is full; see full.go.

package replica

import "slices"

// SetFull sets the replica hosts that cannot take part in a round, which are Config.Full.
// The caller calls it before Configure.
func (p *Primary) SetFull(full []Peer) { p.full = full }

// blocked reports whether a shard has a replica host that cannot take part in a round.
func (p *Primary) blocked(shard int) bool {
	return slices.ContainsFunc(p.shards[shard].members, func(m *member) bool { return !m.learner && slices.Contains(p.full, m.peer) })
}

// awaitsSuccessor reports whether a blocked shard has a learner. Its rounds would only delay that learner.
func (p *Primary) awaitsSuccessor(shard int) bool {
	return p.blocked(shard) && slices.ContainsFunc(p.shards[shard].members, func(m *member) bool { return m.learner })
}

// unblock lets the members of a blocked shard do without a round, at the beginning of an epoch. Commits stop waiting for any learner, since
// it may need a snapshot that a stalled change delays. That is safe, because Nimbus ignores the reports of earlier epochs.
func (p *Primary) unblock(shard int) {
	if len(p.full) == 0 {
		return
	}
	for _, m := range p.shards[shard].members {
		m.awaited = !m.learner
		if m.gap && p.blocked(shard) {
			m.holding = holding{}
		}
	}
}

// Verdict returns how the primary takes a replica's verdict on a Sync. A learner whose piece only a round could replace counts as a Gap
// while its shard is blocked.
func (p *Primary) Verdict(from Peer, shard int, v Verdict, holds Stripe) Verdict {
	s := &p.shards[shard]
	m := s.member(from)
	if v == Taken && m != nil && m.learner && p.blocked(shard) && !s.fits(&member{holding: holding{stripe: holds}}, p.data) {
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
