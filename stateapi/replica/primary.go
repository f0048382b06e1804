// SPDX-License-Identifier: Apache-2.0

// This file has the rules for the primary: which replicas receive a change, and when the change may be acknowledged.
//
// The caller takes each change through these steps:
//
//  1. It waits until the primary is Idle, and numbers the change with Propose.
//  2. It writes the change to its own disk. This comes first so that no replica knows more than its primary, which can therefore resend the
//     change after a restart (see NewPrimary). If MaySendEarly, step 3 need not wait for this one, but step 4 does.
//  3. It sends what Sends lists, and passes each verdict to Answered. Shard 0 receives every change, so that a change without keys is
//     replicated too.
//  4. It acknowledges the change when Done returns true.
//
// If the primary is lost during step 3, the change is unacknowledged and may be on only some replicas. Resolve then decides whether it is
// kept.

package replica

import (
	"cmp"
	"slices"
)

// numberBits is the number of low bits of a change's number that count changes. The bits above hold an epoch; see FirstNumber.
const numberBits = 40

// FirstNumber returns the number after which a primary that begins in an epoch numbers its changes. The number contains the epoch, so that
// no two primaries give the same number to a change.
func FirstNumber(epoch uint64) uint64 { return epoch << numberBits }

// EpochOf returns the epoch that FirstNumber put into a change's number.
func EpochOf(number uint64) uint64 { return number >> numberBits }

// Send is the part of a change that is to be sent to one replica of one shard.
type Send struct {
	To       Peer
	Shard    int
	Epoch    uint64
	Record   Change // the change of which a part is sent
	Previous uint64 // the number of the shard's preceding change, by which the replica detects a gap
}

// Sync is a request that compares one replica with the primary's position, so that the replica can receive changes again. If the replica
// answers Gap, it needs a snapshot first.
type Sync struct {
	To       Peer
	Shard    int
	Epoch    uint64
	Position Position
	Current  uint64 // the number of the change in progress if it touches the shard, or 0
	// Knows lets the replica detect an outdated primary. It is zero for a learner, which may have data that an unrelated primary has left.
	Knows Knowledge
}

// Primary is the primary's view of a state's shards and their replicas. It has at most one change in progress, which the caller writes to
// its own disk before sending it. A Primary is not safe for concurrent use.
type Primary struct {
	shards     []primaryShard
	number     uint64 // the number of the newest change
	current    Change // the change in progress; its Number is 0 if there is none
	lastDone   Change // the last change that reached all replicas; MaySendEarly depends on its kind
	resent     uint64 // the number of the change that an earlier primary or process left unfinished
	syncedOnce bool   // every awaited replica has been in sync once; no change may begin before that
	fenced     bool   // a replica has seen a newer epoch, so nothing is acknowledged any more
	data       int    // the k of the erasure code (Config.Data)
	full       []Peer // the replica hosts whose disks are full (Config.Full)

	knows      Knowledge
	unverified bool // the primary's data may be older than the replicas, which have yet to be asked
}

type primaryShard struct {
	epoch   uint64
	at      Position // the shard's position before the change in progress
	members []*member
	coding
}

// member is the primary's view of one replica or learner of a shard.
type member struct {
	peer    Peer
	learner bool   // the member is a learner (Config.Learners), not yet a replica
	awaited bool   // commits wait for the member; false only for a learner that was never in sync
	synced  bool   // the member is in sync in this epoch and on this connection, so it is sent changes
	lacks   bool   // the member needs a snapshot, and Primary.Release has approved none yet
	failed  bool   // a request to the member has failed since it was last in sync
	taken   uint64 // the number of the newest change that the member has confirmed
	// due is the number of the change that was in progress when the member came in sync. A learner is not reported to Nimbus until it has
	// that change.
	due uint64
	memberSnapshot

	compared bool // the member has answered a Sync, and so is not ahead of the primary
}

// NewPrimary returns the primary of a task whose shards are at the given positions. current is a change that may not be on all replicas
// yet, and is sent again: the last change on this primary's disk, or the Write that a recovery has kept. The primary skips one number after
// the newest known change, because an earlier process may have sent a change with that number before writing it, and then lost it.
func NewPrimary(at []Position, number uint64, current Change) *Primary {
	o := &Primary{shards: make([]primaryShard, len(at)), number: max(number, current.Number) + 1, current: current, resent: current.Number}
	o.knows = Knowledge{Below: o.number, Restarted: true}
	for i := range at {
		o.shards[i].at = at[i]
	}
	return o
}

// Configure sets a shard's epoch and replica hosts from the replica-set record. It ignores an epoch that is not newer. Afterwards every
// host needs a Sync; see Syncs.
func (o *Primary) Configure(shard int, epoch uint64, replicas, joining, learners []Peer) {
	s := &o.shards[shard]
	if epoch <= s.epoch {
		return
	}
	s.epoch = epoch
	old := s.members
	s.members = nil
	add := func(names []Peer, learner bool) {
		for _, name := range names {
			m := &member{peer: name}
			if i := slices.IndexFunc(old, func(m *member) bool { return m.peer == name }); i >= 0 {
				m = old[i]
			}
			// If commits already wait for a learner, they keep waiting in the new epoch, because the learner may have been reported to
			// Nimbus as in sync a moment ago.
			m.learner, m.awaited = learner, m.awaited || !learner
			// Every member needs a Sync in the new epoch. The Sync carries the new record, which a replica host must have before any change
			// made under that record. It also detects a learner that has deleted its replica under a record that this primary never saw.
			m.synced = false
			s.members = append(s.members, m)
		}
	}
	add(replicas, false)
	add(joining, false)
	add(learners, true)
	o.unblock(shard)
}

// Syncs lists the Sync requests that are due for the replicas on a host, or on all hosts if the name is empty. It leaves out the replicas
// that wait for a round of erasure coding. While the primary's data may be outdated, it lists only the replicas of shard 0.
func (o *Primary) Syncs(to Peer) []Sync {
	var out []Sync
	unverified := o.Doubting()
	o.each(to, func(shard int, s *primaryShard, m *member) {
		isAskedFirst := shard == 0 && !m.learner
		if unverified && !isAskedFirst {
			return
		}
		if !m.synced && !m.gap {
			y := Sync{To: m.peer, Shard: shard, Epoch: s.epoch, Position: s.at}
			if o.current.Touches(shard) {
				y.Current = o.current.Number
			}
			if !m.learner {
				y.Knows = o.knows
			}
			out = append(out, y)
		}
	})
	return out
}

// Synced records that a replica has reached position at through a Sync or a snapshot, so that it is sent changes and commits wait for it.
// It does nothing if the shard's epoch or last change differs by now, in which case the replica needs another Sync.
func (o *Primary) Synced(from Peer, shard int, epoch uint64, at Position) {
	s := &o.shards[shard]
	if epoch != s.epoch || at.Last != s.at.Last {
		return // the shard has advanced in the meantime, so another Sync is needed
	}
	if m := s.member(from); m != nil {
		m.synced, m.awaited, m.lacks = true, true, false
		m.taken, m.due = at.Last, o.current.Number
		m.failed = false
	}
}

// Lost records that the connection to a host is gone, so that its replicas need a Sync. An empty name stands for all hosts.
func (o *Primary) Lost(peer Peer) {
	o.each(peer, func(_ int, _ *primaryShard, m *member) {
		m.synced = false
		m.stripeKnown = false
		m.gap = false
		m.failed = m.failed || peer != ""
	})
}

// Idle reports whether a change may begin: no change is in progress, and every awaited replica has been in sync once. Until they have been,
// some replicas may lack a change that an earlier primary left unacknowledged. A new change would wrongly make that change count as final,
// because a recovery takes any later change as proof that all replicas have every earlier Write.
func (o *Primary) Idle() bool {
	if o.current.Number != 0 {
		return false
	}
	o.syncedOnce = o.syncedOnce || len(o.Waiting()) == 0
	return o.syncedOnce
}

// Propose numbers a new change and makes it the change in progress. It goes to the shards that its keys touch, and always to shard 0, so
// that a change without keys is replicated too. The primary must be Idle. The caller writes the change to its own disk before it sends what
// Sends lists.
func (o *Primary) Propose(kind Kind, txid int64, shards, prepares uint64) Change {
	o.number++
	o.knows = Knowledge{Below: o.number + 1}
	o.current = Change{Number: o.number, Kind: kind, TxID: txid, Shards: shards | 1, Prepares: prepares}
	return o.current
}

// MaySendEarly reports whether the change in progress may be sent before it is on the primary's disk. A power loss then leaves replicas with
// a change that their primary lacks, which is harmless on two conditions:
//
//   - A Sync can take the change back. That holds for a Write, which is not final until the next change. The preceding change must be a
//     Write too, because the restarted primary may send the preceding change again, and a replica that is past it recognizes only a Write.
//   - The change's number is never used again. It must therefore directly follow the number of a change that is on the disk; see
//     NewPrimary.
func (o *Primary) MaySendEarly() bool {
	return o.current.Kind == Write && o.lastDone.Kind == Write && o.current.Number == o.lastDone.Number+1
}

// Abandon forgets the change in progress, which is not on the primary's disk. If a part of it was sent, the primary must begin no further
// change.
func (o *Primary) Abandon() { o.current = Change{} }

// Sends lists the parts of the change in progress that a host has not confirmed, for its replicas that are in sync. An empty name stands
// for all hosts.
func (o *Primary) Sends(to Peer) []Send {
	var out []Send
	o.each(to, func(shard int, s *primaryShard, m *member) {
		if m.synced && o.current.Touches(shard) && m.taken < o.current.Number {
			out = append(out, Send{To: m.peer, Shard: shard, Epoch: s.epoch, Record: o.current, Previous: s.at.Last})
		}
	})
	return out
}

// Answered records a replica's verdict on a change. Taken confirms the change, and Gap makes the replica need a Sync. Refused fences this
// Primary permanently, because a newer epoch has begun. A verdict on a request from another epoch than the shard's current epoch is
// ignored.
func (o *Primary) Answered(from Peer, shard int, epoch, number uint64, v Verdict) {
	if v == Refused {
		o.fenced = o.fenced || epoch == o.shards[shard].epoch
		return
	}
	o.each(from, func(i int, s *primaryShard, m *member) {
		switch {
		case i != shard || epoch != s.epoch:
		case v == Gap:
			m.synced = false
		default:
			m.taken = max(m.taken, number)
		}
	})
}

// Done reports whether the change in progress is on every awaited replica, and so may be acknowledged. If it is, Done advances the shards'
// positions and ends the change. It returns false for a fenced primary, and until Configure has been called for every shard.
func (o *Primary) Done() bool {
	unnamed := slices.ContainsFunc(o.shards, func(s primaryShard) bool { return s.epoch == 0 })
	if o.fenced || unnamed || o.current.Number == 0 || len(o.Waiting()) > 0 {
		return false
	}
	o.syncedOnce = true
	for i := range o.shards {
		o.shards[i].at = o.Ahead(i)
	}
	o.lastDone = o.current
	o.current = Change{}
	return true
}

// Waiting returns the sorted hosts for which the change in progress is waiting. Before the first change, it also returns the awaited hosts
// that are not in sync.
func (o *Primary) Waiting() []Peer {
	var names []Peer
	o.each("", func(shard int, _ *primaryShard, m *member) {
		lacks := o.current.Touches(shard) && m.taken < o.current.Number
		if m.awaited && (lacks || !o.syncedOnce && !m.synced) {
			names = append(names, m.peer)
		}
	})
	slices.Sort(names)
	return slices.Compact(names)
}

// Ready lists, by shard, the learners that have everything that a recovery needs. The caller reports them to Nimbus under the newest epoch.
// No learner is ready while the primary is still resending a change that an earlier primary or process left unfinished, because a learner
// may have taken that change as final before all replicas have it.
func (o *Primary) Ready() map[int][]Peer {
	ready := map[int][]Peer{}
	o.each("", func(shard int, s *primaryShard, m *member) {
		ahead := o.current.Number == o.resent && !o.Certain(shard, o.current)
		behind := o.current.Touches(shard) && o.current.Number == m.due && m.taken < m.due
		if m.learner && m.synced && !behind && !ahead && s.hasUsableSnapshot(m, o.data) {
			ready[shard] = append(ready[shard], m.peer)
		}
	})
	return ready
}

// Fenced reports whether a replica has refused this primary because it has seen a newer epoch. The primary then acknowledges nothing more.
func (o *Primary) Fenced() bool { return o.fenced }

// Current returns the change in progress. Its Number is 0 if there is none.
func (o *Primary) Current() Change { return o.current }

// Number returns the number after which the next change is numbered.
func (o *Primary) Number() uint64 { return o.number }

// Position returns a shard's position before the change in progress.
func (o *Primary) Position(shard int) Position { return o.shards[shard].at }

// each calls do for every replica on a host. An empty name stands for all hosts.
func (o *Primary) each(peer Peer, do func(shard int, s *primaryShard, m *member)) {
	for i := range o.shards {
		s := &o.shards[i]
		for _, m := range s.members {
			if cmp.Or(peer, m.peer) == m.peer {
				do(i, s, m)
			}
		}
	}
}
