// SPDX-License-Identifier: Apache-2.0

// This file decides when a snapshot of a shard, full or coded, may replace a replica's data.
//
// The primary exports a snapshot while changes continue. The snapshot therefore contains everything up to the position at which it began,
// and an arbitrary part of the later changes. Applying the later changes again is harmless, but they cannot be taken out. Certain and
// Release keep a recovery from finding half of a change in a snapshot.

package replica

import "slices"

// Ahead returns a shard's position after the change in progress. Once that change is on the primary's disk, snapshots begin at this
// position, because after a restart the change in progress may already have been acknowledged.
func (o *Primary) Ahead(shard int) Position {
	at := o.shards[shard].at
	if o.current.Touches(shard) {
		at.Advance(o.current)
		at.Settle()
	}
	return at
}

// Certain reports whether a change would survive any recovery, because all awaited replicas have it. It is also true if the change does not
// touch the shard. A snapshot may contain keys of the change that was in progress when its export ended, so the snapshot is not used until
// that change is certain. Replicas that are waiting for a snapshot themselves are not counted, since they get the change with their
// snapshot.
func (o *Primary) Certain(shard int, r Change) bool {
	certain := true
	if r.Touches(shard) && r.Number == o.current.Number {
		o.each("", func(i int, _ *primaryShard, m *member) {
			certain = certain && (!m.awaited || m.lacks || !r.Touches(i) || m.taken >= r.Number)
		})
	}
	return certain
}

// Release reports whether a snapshot that began at a position may replace the replicas on some hosts, and if so records that it will. It
// refuses if keys have changed during the snapshot's export and commits wait for one of these replicas, because a recovery may read that
// replica at any moment. The next snapshot then succeeds, because no keys change while the change in progress waits for the replica.
func (o *Primary) Release(shard int, at Position, to ...Peer) bool {
	members := slices.DeleteFunc(slices.Clone(o.shards[shard].members), func(m *member) bool { return !slices.Contains(to, m.peer) })
	if at.Level() != o.Ahead(shard).Level() && slices.ContainsFunc(members, func(m *member) bool { return m.awaited }) {
		return false
	}
	for _, m := range members {
		m.lacks = false
	}
	return true
}
