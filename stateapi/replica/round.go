// SPDX-License-Identifier: Apache-2.0

// This file has the rules by which an owner codes a shard anew. A round stages a piece with every member, and only then anchors any of them. So
// among any k copies, the one with the newest anchor finds a piece of it at all the others, wherever a round is cut short.

package replica

import (
	"cmp"
	"slices"
)

// coding is what an owner knows of a shard's stripes.
type coding struct {
	stripe  Stripe // in which this owner anchored copies last, as they name it
	series  uint64 // of the attempts since
	running bool
	renew   bool
}

// holding is what an owner knows of one member's snapshot.
type holding struct {
	heard  bool // since the connection was lost last
	gap    bool // it waits for a round to get the shard
	stripe Stripe
}

// Round is one coding of a shard.
type Round struct {
	Shard  int
	Epoch  uint64 // at the beginning
	Stripe Stripe // Bytes is the caller's to fill in
	Series uint64
	At     Position // the snapshot has at least this
	Peers  []Peer   // by the index of their piece
	Gaps   []Peer   // those of them whose copy is replaced by one at At; the others keep their batches above its level
}

// Piece is the one that goes to Peers[i].
func (r Round) Piece(i int) Piece { return Piece{Stripe: r.Stripe, Index: i, Series: r.Series} }

// Code tells the owner Config.Data.
func (o *Owner) Code(data int) {
	o.data = data
	o.each("", func(_ int, _ *ownedShard, m *member) {
		if m.gap && data == 0 {
			m.holding = holding{}
		}
	})
}

// Holds takes note of the stripe in which a copy that follows this owner is anchored.
func (o *Owner) Holds(from Peer, shard int, s Stripe) {
	if m := o.shards[shard].member(from); m != nil {
		m.holding = holding{heard: true, stripe: s}
	}
}

// Lacks takes note that a Sync was answered with Gap. True: a round brings the shard. False: the caller sends an image.
func (o *Owner) Lacks(from Peer, shard int) bool {
	coded := o.data > 0
	if m := o.shards[shard].member(from); m != nil {
		m.lacks, m.holding = true, holding{heard: coded, gap: coded}
	}
	return coded
}

// Renew asks for a round, for a copy of a stripe whose piece is damaged or has too many batches behind it.
func (o *Owner) Renew(from Peer, shard int, of Stripe) {
	s := &o.shards[shard]
	if m := s.member(from); m != nil && m.stripe == of && !s.running {
		s.renew = true
	}
}

// Due says whether a shard needs a round and can have one now.
func (o *Owner) Due(shard int) bool {
	s := &o.shards[shard]
	return s.known() && len(s.members) >= max(o.data, 1) && (s.renew || !s.uniform(o.data))
}

// Coded says whether all copies are known to be of the code that the owner was told last.
func (o *Owner) Coded() bool {
	return !slices.ContainsFunc(o.shards, func(s ownedShard) bool { return !s.known() || !s.uniform(o.data) })
}

// BeginRound begins one that is Due, with a snapshot at a position (see Ahead); id is random and not 0. EndRound must follow.
func (o *Owner) BeginRound(shard int, id uint64, at Position) Round {
	s := &o.shards[shard]
	s.running, s.series = true, cmp.Or(s.series, id)
	r := Round{Shard: shard, Epoch: s.epoch, Stripe: Stripe{ID: id, Data: max(o.data, 1), Pieces: len(s.members)}, Series: s.series, At: at}
	for _, m := range s.members {
		r.Peers = append(r.Peers, m.peer)
		if m.gap {
			r.Gaps = append(r.Gaps, m.peer)
		}
	}
	return r
}

// Outdated says whether Nimbus has named another code, or a member that gets no piece, since a round began.
func (o *Owner) Outdated(r Round) bool {
	return r.Stripe.Data != max(o.data, 1) || slices.ContainsFunc(o.shards[r.Shard].members, func(m *member) bool { return !slices.Contains(r.Peers, m.peer) })
}

// Staged takes note that all peers of a round have their pieces on their disks, and says whether copies may be anchored in them. The caller has
// waited for Certain.
func (o *Owner) Staged(r Round) bool {
	if o.Outdated(r) || !o.Release(r.Shard, r.At, r.Gaps...) {
		return false
	}
	o.shards[r.Shard].coding = coding{stripe: r.Stripe.Kept(), running: true}
	return true
}

// EndRound ends a round, however far it came. The caller has called Holds or Lost for each peer that it tried to anchor.
func (o *Owner) EndRound(r Round) { o.shards[r.Shard].running = false }

// known says whether the owner knows what each member has.
func (s *ownedShard) known() bool {
	return !s.running && !slices.ContainsFunc(s.members, func(m *member) bool { return !m.heard })
}

// uniform says whether all members are anchored in one stripe of a code.
func (s *ownedShard) uniform(data int) bool {
	return !slices.ContainsFunc(s.members, func(m *member) bool {
		return m.gap || m.stripe.Data != data || m.stripe != s.members[0].stripe || m.learner && !s.fits(m, data)
	})
}

// fits says whether a learner's snapshot is of use. One that comes back with an old copy may be in step, with a piece that has no fellows any more.
func (s *ownedShard) fits(m *member, data int) bool {
	return !m.stripe.Coded() || m.stripe == s.stripe && m.stripe.Data == data
}

func (s *ownedShard) member(p Peer) *member {
	if i := slices.IndexFunc(s.members, func(m *member) bool { return m.peer == p }); i >= 0 {
		return s.members[i]
	}
	return nil
}
