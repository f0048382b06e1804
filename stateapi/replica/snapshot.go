// SPDX-License-Identifier: Apache-2.0

// This file says when a snapshot of a shard, whole or coded, may become a copy's. It is taken while records go on: it has all up to the position
// at its beginning, and any part of later ones.

package replica

import "slices"

// Ahead is how far a shard has come with the record under way. Once that is on the owner's disk, snapshots begin here: after a restart it may be
// one that was answered for.
func (o *Owner) Ahead(shard int) Position {
	at := o.shards[shard].at
	if o.current.Touches(shard) {
		at.Advance(o.current)
		at.Settle()
	}
	return at
}

// Certain says whether every successor will find a record, if it touches the shard. A snapshot waits for this of the record that was under way at
// its end, whose keys nobody could take out again. Copies that wait for a snapshot themselves get the record with theirs.
func (o *Owner) Certain(shard int, r Record) bool {
	certain := true
	if r.Touches(shard) && r.Number == o.current.Number {
		o.each("", func(i int, _ *ownedShard, m *member) {
			certain = certain && (!m.awaited || m.lacks || !r.Touches(i) || m.taken >= r.Number)
		})
	}
	return certain
}

// Release says whether a snapshot that began at a position may replace what some peers have, and if so expects that. A successor may read a copy
// that counts the moment after, so it gets none that keys have changed behind. The change waits for that copy, so the next snapshot will do.
func (o *Owner) Release(shard int, at Position, to ...Peer) bool {
	members := slices.DeleteFunc(slices.Clone(o.shards[shard].members), func(m *member) bool { return !slices.Contains(to, m.peer) })
	if at.Level() != o.Ahead(shard).Level() && slices.ContainsFunc(members, func(m *member) bool { return m.awaited }) {
		return false
	}
	for _, m := range members {
		m.lacks = false
	}
	return true
}
