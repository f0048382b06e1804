// SPDX-License-Identifier: Apache-2.0

// This file decides which unfinished changes a new primary keeps and which it drops, given one fetched replica of each shard.

package replica

import "fmt"

// Decision is the outcome of a recovery for the changes that were undecided when the primary was lost.
type Decision struct {
	At       []Position // each shard's position after its undecided Write and Prepare have been resolved
	Writing  []Step     // by shard, whether the undecided Write is applied or dropped, before the Prepare is resolved
	Pending  []Step     // by shard, whether the pending Prepare is committed, dropped or left
	Prepared Change     // the Prepare that the bolt receives when it opens the state; its Number is 0 if there is none
	// Current is an undecided Write that the recovery keeps, but that replicas which were not read may lack. At does not include it: it
	// becomes the new primary's change in progress, and so is sent to the replicas again. Its Number is 0 if there is none.
	Current Change
}

// Resolve takes one sealed, complete replica of every shard, and settles their undecided changes in the same way for all shards:
//
//   - A Prepare that any shard has committed is committed in all.
//   - A Write is final if any shard has it as final, or has a later change.
//   - Any other Write that all its shards have is applied and sent again, because replicas that were not read may lack it.
//   - A Prepare that all its shards have stays prepared.
//   - A change that only some of its shards have was never acknowledged, or has been superseded, and is dropped.
func Resolve(found []Replica) (Decision, error) {
	d := Decision{At: make([]Position, len(found)), Writing: make([]Step, len(found)), Pending: make([]Step, len(found))}
	var newest uint64
	done := map[uint64]bool{}
	for i, c := range found {
		if !c.Complete {
			return Decision{}, fmt.Errorf("shard %d: the replica is incomplete", i)
		}
		newest = max(newest, c.Last)
		done[c.Committed], done[c.Written] = true, true
	}
	for i, c := range found {
		p := &d.At[i]
		*p = c.Position
		switch w := p.Writing; {
		case w.Number == 0:
		case done[w.Number] || newest > w.Number:
			d.Writing[i] = p.Settle()
		case isInAllShards(found, w, func(c Replica) Change { return c.Writing }):
			d.Writing[i], p.Writing, p.Last = Apply, Change{}, w.Number-1
			d.Current = w
		// The undecided Write is dropped. The shard's last change number goes back to before the Write, because a later primary may keep
		// this Write and send it again.
		default:
			d.Writing[i], p.Writing, p.Last = Forget, Change{}, w.Number-1
		}
		switch r := p.Pending; {
		case r.Number == 0:
		case done[r.Number]:
			d.Pending[i] = p.end(Apply)
		case isInAllShards(found, r, func(c Replica) Change { return c.Pending }):
			d.Prepared = r
		default:
			d.Pending[i] = p.end(Forget)
		}
	}
	return d, nil
}

// isInAllShards reports whether the undecided change r has reached every shard that it touches, so that a recovery may keep it. kept
// returns a replica's undecided change of r's kind.
func isInAllShards(found []Replica, r Change, kept func(Replica) Change) bool {
	for i, c := range found {
		if r.Touches(i) && kept(c).Number != r.Number {
			return false
		}
	}
	return true
}
