// SPDX-License-Identifier: Apache-2.0

// This file decides what happens when a primary has lost its state. The state is recovered if its replicas suffice. Otherwise the task
// waits if any other data exists, or if it belongs to a dataflow, and begins empty if not.
//
// A primary also reports a loss if the epoch has risen before it first opened a new state. Config.Unwritten distinguishes that case from a
// real loss. A primary that has data repeats HasState in every epoch until Unwritten is cleared, and neither acknowledges nor shows the
// data before. A legacy primary does not repeat the report, so Nimbus clears Unwritten for its states at once.

package replica

import (
	"slices"

	"github.com/gust-stream/gust/stateapi"
)

// afterLoss applies the primary's report that its disk lacks the state. A recovery begins if the replicas suffice. Otherwise the state is
// marked Lost if another supervisor has stale data or a complete replica of some shard. A dataflow's state that has had data is marked Lost
// too, unless it will be fetched from another site. Any other state begins anew, but not while a supervisor claims a history that the
// record does not account for.
func (w SetRecord) afterLoss(v View) SetRecord {
	c := w.Config
	s := w.site(v)
	// A dataflow's state that has had data must not begin empty: the job would take that for a first start, and repeat its output.
	haltsDataflow := w.Def.Encoder == stateapi.DataflowEncoder && !c.Unwritten && v.Fetch == ""
	next, recovers := c.Succeed(s, c.Owner)
	switch {
	case recovers:
		w.Config = next
	case c.HasOtherData(), haltsDataflow:
		w.Config = c.withLoss()
	case !v.disputed: // No supervisor of this site has the state, or ever will.
		w = w.withNewHistory(s, v, c.Owner)
		// A migration of the lost state is marked as failed, so that it is not tried again. Another attempt would raise the epoch before
		// the primary has opened the new, empty state, and the primary would then report that state as lost too.
		w.Config.Heir = c.Heir.failed("the source has lost the state")
	}
	return w
}

// withLoss marks an opened state as Lost. Nobody can use the state until its primary has it again, its replica hosts return or an operator
// decides.
func (c Config) withLoss() Config {
	if c.Lost || !c.Opened {
		return c
	}
	c.Epoch++
	c.Lost = true
	c.Doubted = true
	return c
}

// withUnsound notes the sources in which a recovery has found no usable replica, so that the record says what the task waits for. They
// remain sources, because their data may only be out of reach, as on a volume that is not mounted. It returns false if no source is newly
// noted, or if the primary already accepts changes.
func (c Config) withUnsound(unsound map[int][]Peer) (Config, bool) {
	if c.Opened || c.Serves() {
		return c, false
	}
	changed := false
	for i, sources := range c.Sources {
		found, _ := partition(c.soundOf(i, sources), func(p Peer) bool { return slices.Contains(unsound[i], p) })
		c.Unsound = withEntry(c.Unsound, i, slices.Concat(ofShard(c.Unsound, i), found))
		changed = changed || len(found) > 0
	}
	c.Epoch++
	return c, changed
}

// soundOf returns the hosts that are not known to lack their replica of a shard.
func (c Config) soundOf(shard int, hosts []Peer) []Peer {
	_, sound := partition(hosts, func(p Peer) bool { return slices.Contains(ofShard(c.Unsound, shard), p) })
	return sound
}

// written notes that the state has had data, by clearing Unwritten in a new epoch. A dataflow's state then no longer begins empty after a
// loss. It does nothing if Unwritten is not set.
func (c Config) written() Config {
	if c.Unwritten {
		c.Unwritten = false
		c.Epoch++
	}
	return c
}

// showsData reports whether a report shows that the state has been on its primary's disk, so that Config.Unwritten must be cleared. A
// report from an earlier epoch of the state counts too.
func (c Config) showsData(r Report) bool {
	return r.From == c.Owner && r.Epoch >= c.Begun && (r.HasState || len(r.Ready) > 0 || r.bringsKeys())
}
