// SPDX-License-Identifier: Apache-2.0

// This file has the rules for one replica of one shard: which changes it accepts, and how it fences an old primary.
//
// A replica remembers the highest epoch that it has seen, and refuses changes and snapshots from a lower epoch. A primary needs an answer
// from every replica, so a single refusal stops it from acknowledging the change. The replica host must make the updated Replica durable
// before it answers, or a restart would lift the fence.

package replica

// MaxShards bounds the number of shards of a task, so that a set of shards fits a uint64.
const MaxShards = 64

// Peer names a machine by its supervisor's id.
type Peer string

// Kind is the kind of a change.
type Kind uint8

// These are the kinds of changes. A batch is the puts and deletes of one transaction or write.
const (
	Prepare  Kind = iota + 1 // stores a batch without applying it
	Commit                   // applies the prepared batch
	Rollback                 // drops the prepared batch
	Write                    // applies a batch once all its shards have it, and leaves a prepared batch alone
	Clear                    // is like a Write, but removes all keys and the prepared batch
)

// Change describes one change of a task's state, without its batch. Comments call it a change, because "record" means the replica-set
// record (SetRecord).
type Change struct {
	Number   uint64 // the change's number, which rises with each change of the task and is never reused
	Kind     Kind
	TxID     int64  // Storm's transaction id; a Write has none
	Shards   uint64 // bit i is set if the change touches shard i
	Prepares uint64 // for a Commit or Rollback, the number of its Prepare
}

// Touches reports whether a shard has a part of the change.
func (r Change) Touches(shard int) bool { return r.Shards>>shard&1 == 1 }

// Position is the progress of one shard. The zero value is a shard without changes. Committed and Written together determine which keys it
// has.
type Position struct {
	Last        uint64 // the number of the newest change
	Committed   uint64 // the number of the Prepare that was committed last
	CommittedTx int64  // the txid of the last committed Prepare, which Storm commits again after a failure
	Written     uint64 // the number of the last Write that is final
	Pending     Change // a Prepare that is neither committed nor rolled back; its Number is 0 if there is none
	Writing     Change // a Write that some replicas may lack, so it is not final; its Number is 0 if there is none
}

// Replica is the metadata of one replica of one shard. All of it is on disk before the replica host answers a request.
type Replica struct {
	Epoch    uint64 // the highest epoch seen; requests from lower epochs are refused
	Complete bool   // false while the replica has no usable data and needs a snapshot
	Position
}

// Verdict is a replica's answer to a request.
type Verdict uint8

// These are the answers that a replica can give.
const (
	Taken   Verdict = iota + 1 // the change is on disk, or already was
	Refused                    // the replica has seen a newer epoch
	Gap                        // an earlier change is missing, so the primary must resynchronize the replica
	Behind                     // the replica cannot be read yet, because it lacks a change that the primary has decided
	Ahead                      // the replica has a change that the primary lacks; see outdated.go
)

// Effect tells the caller what to do with a shard's stored batches. The caller applies the fields in this order, atomically with the
// updated Replica.
type Effect struct {
	Writing Step // what happens to the Write that is not final
	Pending Step // what happens to the Prepare that is neither committed nor rolled back
	Keep    bool // whether the shard's part of the new change is stored as its undecided Write or Prepare
}

// Step is what happens to an undecided part, which is a shard's part of a Prepare or of a Write that is not final.
type Step uint8

// These are the possible fates of an undecided part: it is left alone, applied to the shard's keys, or forgotten.
const (
	Leave Step = iota // there is no undecided part, or it stays undecided
	Apply
	Forget
)

// Append applies a change from the primary of an epoch. It answers Refused if the replica has seen a newer epoch, and Gap if the replica is
// incomplete or lacks previous, the shard's preceding change. A duplicate is answered with Taken and has no effect.
func (c *Replica) Append(epoch uint64, r Change, previous uint64) (Verdict, Effect) {
	if epoch < c.Epoch {
		return Refused, Effect{}
	}
	c.Epoch = epoch
	switch {
	case !c.Complete, previous > c.Last:
		return Gap, Effect{}
	case r.Number <= c.Last:
		return Taken, Effect{}
	}
	return Taken, c.Advance(r)
}

// Advance moves a position past a change, and returns what must happen to the shard's stored batches. Both replicas and primaries use it.
func (p *Position) Advance(r Change) Effect {
	// A primary begins a change only after the previous one is on all replicas, so any new change makes the last Write final.
	e := Effect{Writing: p.Settle()}
	switch r.Kind {
	case Prepare:
		e.Pending, e.Keep = p.end(Forget), true
		p.Pending = r
	case Write:
		e.Keep = true
		p.Writing = r
	case Clear:
		e.Pending, e.Keep = p.end(Forget), true
		p.Writing = r
	case Commit:
		if p.Pending.Number == r.Prepares {
			e.Pending = p.end(Apply)
		}
	case Rollback:
		e.Pending = p.end(Forget)
	}
	p.Last = r.Number
	return e
}

// Settle makes the last Write final, and returns Apply, or Leave if no Write was undecided. The caller knows that the Write is on all
// replicas.
func (p *Position) Settle() Step {
	if p.Writing.Number == 0 {
		return Leave
	}
	p.Written, p.Writing = p.Writing.Number, Change{}
	return Apply
}

// end commits the pending Prepare if s is Apply, and otherwise drops it. It returns s, or Leave if no Prepare is pending.
func (p *Position) end(s Step) Step {
	if p.Pending.Number == 0 {
		return Leave
	}
	if s == Apply {
		p.Committed, p.CommittedTx = p.Pending.Number, p.Pending.TxID
	}
	p.Pending = Change{}
	return s
}

// Seal makes the replica refuse all epochs below the given epoch. It returns false if the replica has already seen a newer epoch.
func (c *Replica) Seal(epoch uint64) bool {
	if epoch < c.Epoch {
		return false
	}
	c.Epoch = epoch
	return true
}

// Sync brings a replica in sync with its primary by applying or dropping its undecided parts, without any keys being sent. p is the
// primary's position before the change in progress, and current is that change's number, or 0. Sync answers Gap if the replica needs a
// snapshot instead, and Refused if it has seen a newer epoch.
func (c *Replica) Sync(epoch uint64, p Position, current uint64) (Verdict, Effect) {
	if epoch < c.Epoch {
		return Refused, Effect{}
	}
	c.Epoch = epoch
	if !c.Complete {
		return Gap, Effect{}
	}
	if current != 0 && c.Last == current {
		// The replica already has the change in progress. It was in sync when it accepted that change, and numbers are never reused, so it
		// is still in sync.
		return Taken, Effect{}
	}
	if current != 0 && c.Written == current { // a new primary is resending a Write that is already final here
		p.Last, p.Written = current, current
	}
	e, ok := c.stepsTo(p)
	if !ok {
		return Gap, Effect{}
	}
	c.Position = p
	return Taken, e
}

// stepsTo finds out how a replica at position p can reach the target position, to, without being sent keys. It returns whether to apply,
// drop or leave the replica's undecided Write and Prepare. It returns false if no combination of these steps gives the target's keys and
// undecided parts.
func (p Position) stepsTo(to Position) (Effect, bool) {
	for _, writing := range []Step{Leave, Apply, Forget} {
		for _, pending := range []Step{Leave, Apply, Forget} {
			next, e := p, Effect{}
			switch writing {
			case Apply:
				e.Writing = next.Settle()
			case Forget:
				e.Writing, next.Writing = Forget, Change{}
			case Leave:
			}
			if pending != Leave {
				e.Pending = next.end(pending)
			}
			if next.Committed == to.Committed && next.Written == to.Written &&
				next.Pending.Number == to.Pending.Number && next.Writing.Number == to.Writing.Number {
				return e, true
			}
		}
	}
	return Effect{}, false
}

// Install replaces the replica with a snapshot at position p. It returns false if the replica has seen a newer epoch.
func (c *Replica) Install(epoch uint64, p Position) bool {
	if epoch < c.Epoch {
		return false
	}
	*c = Replica{Epoch: epoch, Complete: true, Position: p}
	return true
}
