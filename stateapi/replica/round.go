// SPDX-License-Identifier: Apache-2.0

// This file has the rules for a round, in which the primary replaces a shard's erasure-coded snapshot with a new stripe.
//
// A round first stages a piece on every replica host, next to the pieces that the host already has. Only when all are staged does it anchor
// the replicas, which makes each of them drop its other pieces. Wherever a crash interrupts a round, among any k replicas the one with the
// newest anchor therefore finds a piece of its stripe on all the others.

package replica

import (
	"cmp"
	"slices"
)

// coding is the primary's view of a shard's stripes.
type coding struct {
	stripe  Stripe // the stripe in which this primary last anchored replicas; zero if they got full snapshots
	series  uint64 // the Piece.Series of new pieces; it changes once a round has been staged on every host
	running bool   // a round is in progress
	renew   bool   // a replica host has asked for a new round
}

// memberSnapshot is what the primary knows about the snapshot of one replica or learner.
type memberSnapshot struct {
	stripeKnown bool // the host has said which stripe it uses since its connection was last lost
	gap         bool // the replica has no usable data, and gets it from the next round
	stripe      Stripe
}

// Round is one attempt to code a shard into a new stripe.
type Round struct {
	Shard  int
	Epoch  uint64 // the epoch in which the round began
	Stripe Stripe // the new stripe; the caller fills in Bytes once the snapshot is coded
	Series uint64
	At     Position // the snapshot contains at least the changes up to this position
	Peers  []Peer   // the replica hosts, by the index of their piece
	Gaps   []Peer   // the hosts without usable data, whose replicas are replaced by the snapshot instead of anchored
}

// Piece returns the piece that goes to Peers[i].
func (r Round) Piece(i int) Piece { return Piece{Stripe: r.Stripe, Index: i, Series: r.Series} }

// Code sets the k of the erasure code for snapshots (Config.Data). With 0, the replicas that wait for a round get full snapshots instead.
func (o *Primary) Code(data int) {
	o.data = data
	o.each("", func(_ int, _ *primaryShard, m *member) {
		if m.gap && data == 0 {
			m.memberSnapshot = memberSnapshot{}
		}
	})
}

// Holds records which stripe a host's replica of a shard uses as its snapshot, from which the primary decides whether a round is due. The
// zero Stripe stands for a full snapshot.
func (o *Primary) Holds(from Peer, shard int, s Stripe) {
	if m := o.shards[shard].member(from); m != nil {
		m.memberSnapshot = memberSnapshot{stripeKnown: true, stripe: s}
	}
}

// Lacks records that a replica has answered a Sync with Gap. It returns true if a round of erasure coding will bring the replica its data,
// and false if the caller must send a full snapshot.
func (o *Primary) Lacks(from Peer, shard int) bool {
	coded := o.data > 0 && !o.blocked(shard)
	if m := o.shards[shard].member(from); m != nil {
		m.lacks = true
		m.memberSnapshot = memberSnapshot{stripeKnown: coded, gap: coded}
	}
	return coded
}

// Renew asks for a round of erasure coding on behalf of a replica whose piece of a stripe is damaged, or is followed by too many batches.
// It does nothing if a round is running, or the replica uses another stripe by now.
func (o *Primary) Renew(from Peer, shard int, of Stripe) {
	s := &o.shards[shard]
	if m := s.member(from); m != nil && m.stripe == of && !s.running {
		s.renew = true
	}
}

// Due reports whether a shard needs a round of erasure coding, and the round can begin now.
func (o *Primary) Due(shard int) bool {
	s := &o.shards[shard]
	if !s.knowsAllStripes() || len(s.members) < max(o.data, 1) {
		return false
	}
	needed := s.renew || !s.hasUniformStripe(o.data)
	return needed && !o.awaitsSuccessor(shard)
}

// Coded reports whether all replicas are known to use the code that was last passed to Code.
func (o *Primary) Coded() bool {
	return !slices.ContainsFunc(o.shards, func(s primaryShard) bool { return !s.knowsAllStripes() || !s.hasUniformStripe(o.data) })
}

// BeginRound begins a round of erasure coding for a shard that is Due, with a snapshot that begins at position at. id identifies the new
// stripe, and must be random and not 0. The caller must call EndRound afterwards.
func (o *Primary) BeginRound(shard int, id uint64, at Position) Round {
	s := &o.shards[shard]
	s.running, s.series = true, cmp.Or(s.series, id)
	stripe := Stripe{ID: id, Data: max(o.data, 1), Pieces: len(s.members)}
	r := Round{Shard: shard, Epoch: s.epoch, Stripe: stripe, Series: s.series, At: at}
	for _, m := range s.members {
		r.Peers = append(r.Peers, m.peer)
		if m.gap {
			r.Gaps = append(r.Gaps, m.peer)
		}
	}
	return r
}

// Outdated reports whether Nimbus has changed the code, or added a host that gets no piece, since the round began. The round must then be
// given up.
func (o *Primary) Outdated(r Round) bool {
	return r.Stripe.Data != max(o.data, 1) ||
		slices.ContainsFunc(o.shards[r.Shard].members, func(m *member) bool { return !slices.Contains(r.Peers, m.peer) })
}

// Staged records that all hosts of a round have their pieces on disk, and reports whether the replicas may be anchored in them. They may
// not if the code or the hosts have changed, or if Release refuses the snapshot. The caller has waited until any change that the snapshot
// may contain is on all replicas (Certain).
func (o *Primary) Staged(r Round) bool {
	if o.Outdated(r) || !o.Release(r.Shard, r.At, r.Gaps...) {
		return false
	}
	o.shards[r.Shard].coding = coding{stripe: r.Stripe.Kept(), running: true}
	return true
}

// EndRound ends a round, whether or not it succeeded, so that the next round can begin. For each host that it tried to anchor, the caller
// has recorded the host's new stripe (Holds) or the failure (Lost).
func (o *Primary) EndRound(r Round) { o.shards[r.Shard].running = false }

// knowsAllStripes reports whether no round is running, and the primary knows the stripe of each of the shard's replicas and learners. Only
// then can it decide whether the shard needs a round.
func (s *primaryShard) knowsAllStripes() bool {
	return !s.running && !slices.ContainsFunc(s.members, func(m *member) bool { return !m.stripeKnown })
}

// hasUniformStripe reports whether all replicas and learners of the shard have a usable snapshot from the same stripe, and that stripe's k
// is data. If not, the shard needs a round.
func (s *primaryShard) hasUniformStripe(data int) bool {
	return !slices.ContainsFunc(s.members, func(m *member) bool {
		isUnusableLearner := m.learner && !s.hasUsableSnapshot(m, data)
		return m.gap || m.stripe.Data != data || m.stripe != s.members[0].stripe || isUnusableLearner
	})
}

// hasUsableSnapshot reports whether a learner has a full snapshot, or a piece of the shard's current stripe whose k is data. A host that
// returns with an old replica can be in sync, yet hold a piece of a stripe whose other pieces are gone.
func (s *primaryShard) hasUsableSnapshot(m *member, data int) bool {
	return !m.stripe.Coded() || m.stripe == s.stripe && m.stripe.Data == data
}

func (s *primaryShard) member(p Peer) *member {
	if i := slices.IndexFunc(s.members, func(m *member) bool { return m.peer == p }); i >= 0 {
		return s.members[i]
	}
	return nil
}
