// SPDX-License-Identifier: Apache-2.0

// This file models keys, and the replicas of them that a machine stores.

package replicasim

import (
	"cmp"

	"github.com/gust-stream/gust/stateapi/replica"
)

// keys maps each key to the number of the batch that set it, or to 0. Key i belongs to shard i % shards.
type keys [3 * shards]int16

// with returns the keys after a batch is applied.
func (k keys) with(batch keys) keys {
	for i, v := range batch {
		if v != 0 {
			k[i] = v
		}
	}
	return k
}

// of returns the keys of one shard.
func (k keys) of(shard int) (part keys) {
	for i := shard; i < len(k); i += shards {
		part[i] = k[i]
	}
	return part
}

// diskReplica is a replica of a shard on a disk.
type diskReplica struct {
	replica.Replica
	replica.Shelf
	keys             keys // the snapshot, unless it is erasure-coded
	tail             []batch
	writing, pending keys
	finals           replica.Finals
	damaged          bool
}

// batch is an applied batch that follows a replica's snapshot.
type batch struct {
	level replica.Level
	keys  keys
}

// take applies an Effect to a replica. part is this shard's part of the record, which is of that kind.
func (c *diskReplica) take(e replica.Effect, kind replica.Kind, part keys) {
	if e.Writing == replica.Apply {
		c.tail = append(c.tail, batch{replica.Level{Written: c.Written}, c.writing})
	}
	if e.Pending == replica.Apply {
		c.tail = append(c.tail, batch{replica.Level{Committed: c.Committed}, c.pending})
	}
	if e.Writing != replica.Leave {
		c.writing = keys{}
	}
	if e.Pending != replica.Leave {
		c.pending = keys{}
	}
	switch {
	case e.Keep && kind == replica.Prepare:
		c.pending = part
	case e.Keep:
		c.writing = part
	}
}

// noteFinals keeps the final changes that a replica of shard 0 has seen.
func (c *diskReplica) noteFinals(shard int, before replica.Position, e replica.Effect) {
	if shard == 0 {
		c.finals = c.finals.After(before, e)
	}
}

// merge compacts the tail into the keys, as a replica host does with a full snapshot.
func (c *diskReplica) merge() {
	for _, b := range c.tail {
		c.keys, c.Floor = c.keys.with(b.keys), c.Floor.With(b.level)
	}
	c.tail = nil
}

// tidy simulates a replica host that finds a tail too long.
func (w *world) tidy(n *node) {
	shard := w.rng.IntN(shards)
	c, s := &n.replicas[shard], w.node(w.nimbus.Config.Owner).server
	if !c.Stripe.Coded() {
		c.merge()
	} else if s != nil {
		s.Renew(n.name, shard, c.Stripe)
	}
}

// damage restarts a replica host with an unreadable journal.
func (w *world) damage(n *node) {
	w.tell("the copies of %d are damaged", n.id)
	w.seen["damaged keepers"]++
	w.crash(n, false)
	for i, c := range n.replicas {
		n.replicas[i] = diskReplica{Epoch: c.Epoch, Pieces: c.Pieces, damaged: true}
	}
	w.restart(n)
}

// damaged reports whether Nimbus may count on a replica that is damaged.
func (w *world) damaged() bool {
	if w.holder().gone { // it did not then, and no learner has joined since
		return false
	}
	return w.anyDamage()
}

// holder is the last primary that Nimbus knows to have had the state.
func (w *world) holder() *node { return w.node(cmp.Or(w.nimbus.Config.Former, w.nimbus.Config.Owner)) }
