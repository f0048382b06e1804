// SPDX-License-Identifier: Apache-2.0

// This file says what a successor makes of the copies that it finds, one of each shard.

package replica

import "fmt"

// Decision is what a task's state is after the loss of its owner.
type Decision struct {
	At       []Position // by shard, after the steps
	Writing  []Step     // by shard, for the Write that did not count yet; it comes first
	Pending  []Step     // by shard, for what was prepared
	Prepared Record     // what the bolt is handed at open; Number 0: nothing
	Current  Record     // a Write that the steps apply and At has not: the successor's record under way; Number 0: none
}

// Resolve looks at one sealed, complete copy of every shard. What some shard has committed is committed in all. A Write after which the owner
// went on counts. One that all its shards have is sent again, since copies that were not read may lack it. A Prepare that all its shards have stays
// prepared. What only some have was never answered for, or was replaced, and is dropped.
func Resolve(found []Copy) (Decision, error) {
	d := Decision{At: make([]Position, len(found)), Writing: make([]Step, len(found)), Pending: make([]Step, len(found))}
	var newest uint64
	done := map[uint64]bool{}
	for i, c := range found {
		if !c.Complete {
			return Decision{}, fmt.Errorf("shard %d: the copy is not complete", i)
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
		case everywhere(found, w, func(c Copy) Record { return c.Writing }):
			d.Writing[i], p.Writing, p.Last = Apply, Record{}, w.Number-1
			d.Current = w
		default: // Last goes back here too: the next successor may send it again
			d.Writing[i], p.Writing, p.Last = Forget, Record{}, w.Number-1
		}
		switch r := p.Pending; {
		case r.Number == 0:
		case done[r.Number]:
			d.Pending[i] = p.end(Apply)
		case everywhere(found, r, func(c Copy) Record { return c.Pending }):
			d.Prepared = r
		default:
			d.Pending[i] = p.end(Forget)
		}
	}
	return d, nil
}

// everywhere says whether every shard of a record has it kept aside.
func everywhere(found []Copy, r Record, kept func(Copy) Record) bool {
	for i, c := range found {
		if r.Touches(i) && kept(c).Number != r.Number {
			return false
		}
	}
	return true
}
