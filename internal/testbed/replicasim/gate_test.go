// SPDX-License-Identifier: Apache-2.0

// This file lets the machines delete their copies through the real gate, and report them while the state is unavailable.

package replicasim

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// forget makes a machine delete the copies for which the gate opens, and report the rest if the state is unavailable. It keeps the epochs
// of deleted replicas.
func (w *world) forget(n *node) {
	record := w.nimbus.visible()
	if !n.up || n.unchecked || !n.admit(record) {
		return
	}
	confirmed := w.confirmation(record)
	for i := range n.replicas {
		c := &n.replicas[i]
		opens := record.MayDelete(replica.Held{Holder: n.name, Shard: i, Age: replica.Age{Change: c.Last}}, confirmed)
		if w.skipsGate {
			opens = !record.Config.Names(n.name, i)
		}
		if c.Complete && opens {
			w.tell("%d forgets its copy of shard %d", n.id, i)
			*c = diskReplica{Epoch: c.Epoch}
		}
	}
	if n.config.Stamp() == record.Config.Stamp() && !record.Config.Heir.Is(n.name) {
		w.relinquish(n, record)
	}
	holding := n.holding()
	isUnavailable := len(record.Missing) > 0 || !w.node(record.Config.Owner).up
	if isUnavailable && !record.HoldingOf(n.name).Equal(holding) {
		w.nimbus.holdings[n.id] = new(record.HoldingReport(holding))
	}
}

// confirmation returns the answer of the record's primary to a machine that wants to delete a copy.
func (w *world) confirmation(record replica.SetRecord) replica.Age {
	primary := w.node(record.Config.Owner)
	if primary.server == nil {
		return replica.Age{}
	}
	return primary.sent.Confirm(primary.server.Primary, record.Config.Stamp())
}

// relinquish deletes the state that a machine has as a former primary or from a migration, if the gate opens.
func (w *world) relinquish(n *node, record replica.SetRecord) {
	if n.own == nil {
		return
	}
	opens := record.MayDelete(n.heldState(), w.confirmation(record))
	if w.faults.deletesUnconfirmed {
		record.Missing = nil
		opens = !record.Needs(n.heldState())
	}
	if opens {
		w.tell("%d deletes its state", n.id)
		w.seen["states deleted through the gate"]++
		n.own = nil
	}
}

// heldState describes the state on a machine's disk for the gate.
func (n *node) heldState() replica.Held {
	return replica.Held{Holder: n.name, Shard: replica.WholeState, Age: n.own.age()}
}

// ages returns the age of each shard.
func (d *ownDisk) ages() (all []replica.Age) {
	for i, at := range d.at {
		if d.last.Touches(i) {
			at.Last = d.last.Number
		}
		all = append(all, replica.Age{Change: at.Last})
	}
	return all
}

func (d *ownDisk) age() replica.Age { return slices.MaxFunc(d.ages(), replica.Age.Compare) }

// holding returns what a machine tells Nimbus of its data.
func (n *node) holding() replica.Holding {
	h := replica.Holding{From: n.name}
	if n.own != nil {
		h.State = n.own.ages()
	}
	for i, c := range n.replicas {
		if c.Complete {
			held := replica.HeldReplica{Shard: i, Age: replica.Age{Change: c.Last}, Stripe: c.Stripe, Pieces: slices.Clone(c.Pieces)}
			h.Replicas = append(h.Replicas, held)
		}
	}
	return h
}
