// SPDX-License-Identifier: Apache-2.0

// This file has erasure-coded snapshots: an owner's rounds, and what a successor can make of pieces. The arithmetic is left out: a
// snapshot lies with the world, which gives it to who shows k different pieces.

package sim

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// batch is one that counts, behind a copy's snapshot.
type batch struct {
	level replica.Level
	keys  keys
}

// take takes an Effect on a copy; part is the own one of the record of that kind.
func (c *diskCopy) take(e replica.Effect, kind replica.Kind, part keys) {
	c.tail = slices.Clip(c.tail)
	if e.Writing == replica.Apply {
		c.tail = append(c.tail, batch{replica.Level{Written: c.Written}, c.aside.writing})
	}
	if e.Pending == replica.Apply {
		c.tail = append(c.tail, batch{replica.Level{Committed: c.Committed}, c.aside.pending})
	}
	apply(e, kind, new(keys), &c.aside, part)
}

// merge brings the tail into the keys, as a keeper does with a whole snapshot.
func (c *diskCopy) merge() {
	c.keys = clone(c.keys)
	for _, b := range c.tail {
		maps.Copy(c.keys, b.keys)
		c.Floor = c.Floor.With(b.level)
	}
	c.tail = nil
}

// tidy is a keeper that finds a tail too long.
func (w *world) tidy(n *node) {
	shard := w.rng.IntN(shards)
	c, s := &n.copies[shard], w.node(w.nimbus.word.Owner).server
	if !c.Stripe.Coded() {
		c.merge()
	} else if s != nil && s.core != nil {
		s.core.Renew(peer(n.id), shard, c.Stripe)
	}
}

// round is one under way at an owner.
type round struct {
	replica.Round
	held      aside
	open      int // requests without an answer
	anchoring bool
}

// code takes each shard's round a step further.
func (w *world) code(n *node, s *server) {
	for shard, r := range s.rounds {
		switch {
		case r == nil && s.core.Due(shard):
			w.stage(n, s, shard)
		case r == nil:
		case r.open == 0 && !r.anchoring && s.core.Staged(r.Round):
			w.anchor(n, s, r)
		case r.open == 0:
			s.core.EndRound(r.Round)
			s.rounds[shard] = nil
		}
	}
}

// ask sends a request of a round. If it fails the round anchors nobody else.
func (w *world) ask(n *node, s *server, r *round, p replica.Peer, what string, do func(*diskCopy) bool, taken func()) {
	to := w.node(p)
	r.open++
	failed := func() {
		r.open, r.anchoring = r.open-1, true
		s.core.Lost(p)
	}
	w.post(n.id, to.id, message{what: what, lost: failed, deliver: func() {
		answer := failed
		if do(&to.copies[r.Shard]) {
			answer = func() {
				r.open--
				taken()
			}
		}
		w.post(to.id, n.id, message{what: what + " answered", lost: failed, deliver: answer})
	}})
}

func (w *world) stage(n *node, s *server, shard int) {
	w.snapshots = append(w.snapshots, clone(n.own.keys[shard]))
	r := &round{Round: s.core.BeginRound(shard, uint64(len(w.snapshots))), held: n.own.held[shard]}
	s.rounds[shard] = r
	w.tell("%d codes shard %d: %v on %v", n.id, shard, r.Stripe, r.Peers)
	for i, p := range r.Peers {
		w.ask(n, s, r, p, "stage", func(c *diskCopy) bool {
			c.Seal(r.Epoch)
			c.Stage(r.Piece(i))
			return true
		}, func() {})
	}
}

func (w *world) anchor(n *node, s *server, r *round) {
	r.anchoring = true
	epoch := s.named
	for _, p := range r.Peers {
		w.ask(n, s, r, p, "anchor", func(c *diskCopy) bool {
			if _, ok := c.Piece(r.Stripe.ID); !ok || !c.Seal(epoch) {
				return false
			}
			if slices.Contains(r.Gaps, p) {
				c.Install(epoch, r.At)
				c.Floor, c.tail, c.aside = replica.Level{}, nil, r.held
			}
			if _, ok := c.Anchor(r.Stripe.ID, r.At.Level()); !ok {
				return false
			}
			c.tail = slices.DeleteFunc(slices.Clone(c.tail), func(b batch) bool { return c.Floor.Covers(b.level) })
			if c.keys = nil; !r.Stripe.Coded() {
				c.keys = w.snapshots[r.Stripe.ID-1]
			}
			return true
		}, func() { s.core.Holds(p, r.Shard, r.Stripe.Kept()) })
	}
}

// ways are those that some machines' copies of a shard give.
func (w *world) ways(copies map[int]diskCopy) []replica.Way {
	var offers []replica.Offer
	for _, n := range w.nodes {
		if c, ok := copies[n.id]; ok {
			offers = append(offers, replica.Offer{From: peer(n.id), Copy: c.Copy, Shelf: c.Shelf})
		}
	}
	return replica.Ways(offers)
}

// gather makes a shard of sealed copies, once all have answered that count and are up. Now and then the best way fails.
func (w *world) gather(shard int, copies map[int]diskCopy) (diskCopy, bool) {
	ways := w.ways(copies)
	if len(ways) == 0 {
		return diskCopy{}, false
	}
	for _, p := range w.nimbus.word.Copies[shard] {
		if _, heard := copies[w.node(p).id]; !heard && w.node(p).up {
			return diskCopy{}, false
		} else if !heard {
			w.client.torn = true
		}
	}
	if len(ways) > 1 && w.rng.IntN(20) == 0 {
		ways, w.client.torn = ways[1:], true
	}
	c := copies[w.node(ways[0].From).id]
	if c.Stripe.Coded() {
		pieces := map[int]bool{}
		for _, o := range copies {
			if p, ok := o.Piece(c.Stripe.ID); ok {
				pieces[p.Index] = true
			}
		}
		if len(pieces) < c.Stripe.Data {
			w.fail("%v is decoded from the pieces %v", c.Stripe, pieces)
		}
		c.keys = w.snapshots[c.Stripe.ID-1]
		w.decoded++
	}
	c.merge()
	return c, true
}

// audit checks Nimbus's promise on a random choice: any Need of the copies that it counts make their shard.
func (w *world) audit() {
	c, shard := w.nimbus.word, w.rng.IntN(shards)
	counted, chosen := w.counted(shard), map[int]diskCopy{}
	if len(counted) < max(c.Need, 1) {
		return
	}
	for _, i := range w.rng.Perm(len(counted))[:max(c.Need, 1)] {
		n := w.node(counted[i])
		chosen[n.id] = n.copies[shard]
	}
	if len(w.ways(chosen)) == 0 {
		w.fail("shard %d cannot be made of %+v", shard, chosen)
	}
}

// counted are the copies of a shard that a successor would rely on, and whose disks exist.
func (w *world) counted(shard int) []replica.Peer {
	c := w.nimbus.word
	peers := c.Copies[shard]
	if !c.Opened {
		peers = c.Sources[shard]
	}
	return slices.DeleteFunc(slices.Clone(peers), func(p replica.Peer) bool { return w.node(p).gone })
}
