// SPDX-License-Identifier: Apache-2.0

// This file transfers snapshots to replicas, either whole or as a round of erasure-coded pieces. The coding is not computed: the
// simulation stores each coded snapshot, and returns it to whoever has k different pieces.

package replicasim

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// transfer is a snapshot in transit. If Peers is nil it is not a round, but a full image for the single peer in Gaps.
type transfer struct {
	replica.Round
	keys, pending keys
	exported      bool
	under         replica.Change // at the end of the export
	open          int            // requests without an answer
	over          bool           // no more are sent
}

// replaces reports whether a peer's replica is about to be replaced.
func (s *server) replaces(p replica.Peer, shard int) bool {
	return slices.ContainsFunc(s.transfers, func(t *transfer) bool { return t.Shard == shard && slices.Contains(t.Gaps, p) })
}

// export begins to read a shard.
func (w *world) export(n *node, r replica.Round) {
	n.synced = nil // A snapshot has only what is synced.
	w.tell("%d exports shard %d: %v on %v, for %v", n.id, r.Shard, r.Stripe, r.Peers, r.Gaps)
	n.server.transfers = append(n.server.transfers, &transfer{Round: r, keys: n.own.keys.of(r.Shard), pending: n.own.prepared.of(r.Shard)})
}

// transfer takes each snapshot a step further, and begins the rounds that are due.
func (w *world) transfer(n *node, s *server) {
	s.transfers = slices.DeleteFunc(s.transfers, func(t *transfer) bool {
		switch {
		case t.open > 0:
		case t.over:
			if t.Peers != nil {
				s.EndRound(t.Round)
			}
			return true
		case !t.exported:
			w.stage(n, t)
		case s.Certain(t.Shard, t.under):
			if t.over = true; t.Peers == nil && s.Release(t.Shard, t.At, t.Gaps...) {
				w.install(n, t)
			} else if t.Peers != nil && s.Staged(t.Round) {
				w.anchor(n, t)
			}
		case w.filling && w.oneIn(20): // The wait for a stalled change times out.
			t.over = true
		}
		return false
	})
	for shard := range shards {
		if s.Due(shard) {
			w.snapshots = append(w.snapshots, keys{})
			w.export(n, s.BeginRound(shard, uint64(len(w.snapshots)), s.Ahead(shard)))
		}
	}
}

// ask sends a request of a transfer, which ends if it fails.
func (w *world) ask(n *node, t *transfer, p replica.Peer, what string, do func(*diskReplica) bool) {
	s, to, last := n.server, w.node(p), t.over
	t.open++
	failed := func() {
		t.open, t.over = t.open-1, true
		s.Lost(p)
	}
	w.call(n, to, func() func() {
		if w.refusesWrites(to) || !do(&to.replicas[t.Shard]) {
			return failed
		}
		w.tell("%d %s shard %d at %d", n.id, what, t.Shard, to.id)
		return func() {
			if t.open--; last {
				s.Holds(p, t.Shard, t.Stripe.Kept())
			}
		}
	}, failed)
}

// stage ends the export, which has read some keys late, and sends the pieces of a round.
func (w *world) stage(n *node, t *transfer) {
	for i := t.Shard; i < len(t.keys); i += shards {
		if w.oneIn(2) {
			t.keys[i] = n.own.keys[i]
		}
	}
	t.exported, t.under = true, n.server.Current()
	for i, p := range t.Peers {
		w.snapshots[t.Stripe.ID-1] = t.keys
		w.ask(n, t, p, "stages", func(c *diskReplica) bool {
			c.Seal(t.Epoch)
			c.Stage(t.Piece(i))
			return true
		})
	}
}

func (w *world) install(n *node, t *transfer) {
	epoch := n.config.Epoch
	w.ask(n, t, t.Gaps[0], "installs", func(c *diskReplica) bool {
		ok := c.Install(epoch, t.At)
		if ok {
			*c = diskReplica{Replica: c.Replica, Floor: t.At.Level(), keys: t.keys, pending: t.pending}
		}
		return ok
	})
}

func (w *world) anchor(n *node, t *transfer) {
	epoch := n.config.Epoch
	for _, p := range t.Peers {
		w.ask(n, t, p, "anchors", func(c *diskReplica) bool {
			if _, ok := c.Piece(t.Stripe.ID); !ok || !c.Seal(epoch) {
				return false
			}
			if slices.Contains(t.Gaps, p) {
				*c = diskReplica{Pieces: c.Pieces, pending: t.pending}
				c.Install(epoch, t.At)
			}
			if !c.Complete {
				return false
			}
			if _, ok := c.Anchor(t.Stripe.ID, t.At.Level()); !ok {
				return false
			}
			for len(c.tail) > 0 && c.Floor.Covers(c.tail[0].level) {
				c.tail = c.tail[1:]
			}
			if c.keys = (keys{}); !t.Stripe.Coded() {
				c.keys = t.keys
			}
			return true
		})
	}
}
