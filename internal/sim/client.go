// SPDX-License-Identifier: Apache-2.0

// This file has the bolt: it prepares and commits as Storm's checkpoints make it, and knows what it was answered.

package sim

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// keyCount is how many keys there are, spread over the shards.
const keyCount = 12

type phase int

const (
	idle phase = iota
	preparing
	prepared
	committing
	rollingBack
)

// client is the one bolt of the task, wherever it runs.
type client struct {
	at      int // the machine, -1: nowhere
	phase   phase
	truth   keys   // every value that was answered for
	batch   keys   // of the txid under way
	extra   keys   // of a plain write under way, nil: none. It may come between a prepare and its commit.
	doubts  []keys // what else the state may be: until an owner answers for something, the next may judge an unanswered write otherwise
	torn    bool   // a successor has passed over a copy since the last answer: the next may find an unanswered write in some shards only
	value   int
	txid    int64
	prepare replica.Record
	commits int
}

// leave takes note that the server on a machine is no more the bolt's.
func (c *client) leave(machine int) {
	if c.at == machine {
		c.at = -1
	}
}

// some makes a batch with a value that no other one has.
func (c *client) some(w *world) keys {
	c.value++
	batch := keys{}
	for range w.rng.IntN(5) {
		batch[w.rng.IntN(keyCount)] = c.value
	}
	return batch
}

// step lets the bolt do something: open where Nimbus says that the owner is, or go on.
func (c *client) step(w *world) {
	if c.truth == nil {
		c.truth = keys{}
	}
	if c.at < 0 {
		c.open(w)
		return
	}
	n := w.nodes[c.at]
	if n.server == nil || n.server.core == nil || n.server.core.Current().Number != 0 {
		return
	}
	if (c.phase == idle || c.phase == prepared) && w.rng.IntN(4) == 0 {
		c.extra = c.some(w)
		w.propose(n, replica.Write, 0, c.extra, replica.Record{})
		return
	}
	switch c.phase {
	case idle:
		c.batch, c.phase = c.some(w), preparing
		c.txid++
		w.propose(n, replica.Prepare, c.txid, c.batch, replica.Record{})
		c.prepare = n.own.last
	case prepared:
		c.phase = committing
		kind := replica.Commit
		if w.rng.IntN(6) == 0 {
			c.phase, kind = rollingBack, replica.Rollback
		}
		w.propose(n, kind, c.txid, nil, c.prepare)
	case preparing, committing, rollingBack:
	}
}

// answered takes the answer to what the bolt had asked for. succeeded: Nimbus has named another owner already.
func (c *client) answered(r replica.Record, succeeded bool) {
	c.doubts, c.torn = nil, c.torn && succeeded
	switch {
	case r.Kind == replica.Write && c.extra != nil:
		maps.Copy(c.truth, c.extra)
		c.extra = nil
		c.commits++
	case c.phase == preparing && r.Kind == replica.Prepare:
		c.phase = prepared
	case c.phase == committing && r.Kind == replica.Commit:
		maps.Copy(c.truth, c.batch)
		c.commits++
		c.phase = idle
	case c.phase == rollingBack && r.Kind == replica.Rollback:
		c.phase = idle
	}
}

// open is newState at the present owner: the state must hold all that was answered for, and what was under way wholly or not at all.
func (c *client) open(w *world) {
	n := w.node(w.nimbus.word.Owner)
	if !n.up || n.server == nil || n.server.core == nil || n.server.core.Fenced() || n.server.core.Current().Number != 0 {
		return // a record of the server before is still under way: the new process sees to it first
	}
	have := keys{}
	for i := range shards {
		maps.Copy(have, n.own.keys[i])
	}
	first := n.server.core.Position(0)
	// One thing was under way at most.
	under := c.extra
	committed := c.phase == committing && first.CommittedTx == c.txid
	if committed {
		if len(n.server.core.Waiting()) > 0 {
			return // a commit is answered again only when the copies have it
		}
		under = c.batch
	}
	c.at = n.id
	with := maps.Clone(c.truth)
	maps.Copy(with, under)
	if committed {
		c.doubts = []keys{with}
	} else {
		c.doubts = append(c.doubts, c.truth, with)
	}
	if !c.possible(have) {
		w.fail("the state is %v, answered for was %v, under way %v in phase %d", have, c.truth, under, c.phase)
	}
	c.truth, c.extra = have, nil
	c.resume(w, n, first.Pending, committed)
}

// possible says whether a state is among the doubts, or made of them where a write may be torn.
func (c *client) possible(have keys) bool {
	for key := range keyCount {
		if !slices.ContainsFunc(c.doubts, func(k keys) bool { return k[key] == have[key] }) {
			return false
		}
	}
	return c.torn || slices.ContainsFunc(c.doubts, func(k keys) bool { return maps.Equal(k, have) })
}

// resume goes on as Storm does: a commit is repeated until it succeeds, anything else begins with a rollback.
func (c *client) resume(w *world, n *node, pending replica.Record, committed bool) {
	there := pending.Number != 0 && pending.TxID == c.txid
	switch {
	case committed:
		c.phase = idle
	case c.phase == committing && there:
		c.prepare = pending
		w.propose(n, replica.Commit, c.txid, nil, pending)
	case (c.phase == committing || c.phase == prepared) && !there:
		w.fail("batch %d was prepared, answered for, and is gone", c.txid)
	case pending.Number != 0:
		c.phase = rollingBack
		w.propose(n, replica.Rollback, pending.TxID, nil, pending)
	default:
		c.phase = idle
	}
	w.tell("the bolt opens at %d, phase %d", n.id, c.phase)
}
