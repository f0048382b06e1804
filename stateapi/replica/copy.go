// SPDX-License-Identifier: Apache-2.0

// This file has the rules of a copy: which records of a shard it takes, and from whom.

package replica

// MaxShards bounds the shards of a task, so that the shards of a record fit one word.
const MaxShards = 64

// Peer names a machine by its supervisor's id.
type Peer string

// Kind says what a record does.
type Kind uint8

// The kinds of records.
const (
	Prepare  Kind = iota + 1 // the batch is kept aside
	Commit                   // what was prepared becomes part of the state
	Rollback                 // what was prepared is dropped
	Write                    // the batch is part of the state as soon as all its shards have it; what is prepared stays so
	Clear                    // a Write that removes all keys, and what is prepared with them
)

// Record is a change of one task's state, without its batch.
type Record struct {
	Number   uint64 // counts the records of the task, from 1; never given twice
	Kind     Kind
	TxID     int64  // Storm's; no meaning for a Write
	Shards   uint64 // bit i: shard i has a part of it
	Prepares uint64 // Commit, Rollback: the number of the Prepare that is meant
}

// Touches says whether shard has a part of the record.
func (r Record) Touches(shard int) bool { return r.Shards>>shard&1 == 1 }

// Position is how far a shard has come. The zero value is a shard without a record. Committed and Written together say which keys it has.
type Position struct {
	Last        uint64 // the newest record's number
	Committed   uint64 // the number of the Prepare that was committed last
	CommittedTx int64  // its txid; Storm commits it again after failures
	Written     uint64 // the number of the last Write that counts
	Pending     Record // a Prepare that is neither committed nor rolled back; Number 0: none
	Writing     Record // a Write that may not be everywhere yet, so that it does not count yet; Number 0: none
}

// Copy is what a copy knows of one shard besides the keys. All of it is on disk before an answer leaves.
type Copy struct {
	Epoch    uint64 // the newest seen
	Complete bool   // the keys are here
	Position
}

// Verdict is a copy's answer to a record.
type Verdict uint8

// The verdicts.
const (
	Taken   Verdict = iota + 1 // on disk, or was already
	Refused                    // a newer epoch was seen
	Gap                        // an earlier record is missing: the owner must bring the copy in step
)

// Effect is what the caller does with the batches of a shard, in this order, in one step with the new Copy.
type Effect struct {
	Writing Step // what becomes of the Write that does not count yet
	Pending Step // what becomes of the Prepare that is neither committed nor rolled back
	Keep    bool // the record's own part is kept as the one or the other, as its Kind says
}

// Step is what becomes of a part that is kept aside.
type Step uint8

// The steps.
const (
	Leave Step = iota // there is none, or it stays
	Apply
	Forget
)

// Append judges a record of an owner; previous is the number of the record that this shard should have got before.
func (c *Copy) Append(epoch uint64, r Record, previous uint64) (Verdict, Effect) {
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

// Advance moves a position on by a record; owners, who keep positions too, use it as copies do.
func (p *Position) Advance(r Record) Effect {
	// An owner goes on only after a Write was everywhere, so its next record says that the Write counts.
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

// Settle notes that a Write is everywhere.
func (p *Position) Settle() Step {
	if p.Writing.Number == 0 {
		return Leave
	}
	p.Written, p.Writing = p.Writing.Number, Record{}
	return Apply
}

// end commits or forgets what is prepared.
func (p *Position) end(s Step) Step {
	if p.Pending.Number == 0 {
		return Leave
	}
	if s == Apply {
		p.Committed, p.CommittedTx = p.Pending.Number, p.Pending.TxID
	}
	p.Pending = Record{}
	return s
}

// Seal lets nobody with an older epoch write any more. It answers false when a newer one was seen.
func (c *Copy) Seal(epoch uint64) bool {
	if epoch < c.Epoch {
		return false
	}
	c.Epoch = epoch
	return true
}

// Sync brings a copy in step with an owner whose shard was at position p before the record under way (current, 0: none), if that takes no
// keys from elsewhere. Gap asks for an image.
func (c *Copy) Sync(epoch uint64, p Position, current uint64) (Verdict, Effect) {
	if epoch < c.Epoch {
		return Refused, Effect{}
	}
	c.Epoch = epoch
	if !c.Complete {
		return Gap, Effect{}
	}
	if current != 0 && c.Last == current {
		return Taken, Effect{} // it took the record in step, and numbers are never given twice
	}
	if current != 0 && c.Written == current { // a successor sends a Write again that is known here to count
		p.Last, p.Written = current, current
	}
	e, ok := c.toward(p)
	if !ok {
		return Gap, Effect{}
	}
	c.Position = p
	return Taken, e
}

// toward finds what makes a position's keys and batches those of another one, to which every Write before it counts.
func (p Position) toward(to Position) (Effect, bool) {
	for _, writing := range []Step{Leave, Apply, Forget} {
		for _, pending := range []Step{Leave, Apply, Forget} {
			next, e := p, Effect{}
			switch writing {
			case Apply:
				e.Writing = next.Settle()
			case Forget:
				e.Writing, next.Writing = Forget, Record{}
			case Leave:
			}
			if pending != Leave {
				e.Pending = next.end(pending)
			}
			if next.Committed == to.Committed && next.Written == to.Written && next.Pending.Number == to.Pending.Number && next.Writing.Number == to.Writing.Number {
				return e, true
			}
		}
	}
	return Effect{}, false
}

// Install replaces what the copy has by an image at position p, unless a newer epoch was seen.
func (c *Copy) Install(epoch uint64, p Position) bool {
	if epoch < c.Epoch {
		return false
	}
	*c = Copy{Epoch: epoch, Complete: true, Position: p}
	return true
}
