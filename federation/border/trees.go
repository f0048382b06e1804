// SPDX-License-Identifier: Apache-2.0

// This file decides which tuple from another site goes to its bolt when, and when it is done. It does what a spout does; time comes as a value.

package border

import (
	"math"
	"math/rand/v2"
	"slices"
	"time"

	"github.com/gust-stream/gust/tuple"
)

// A root is a batch's id, the tuple's index in it and the attempt, so answers need no table by root and every root of a tuple stays valid. It is
// multiplied by scatter, since ackers are chosen and hash by it; gather is the inverse modulo 2^64.
const (
	indexBits   = 12
	attemptBits = 16
	idMask      = 1<<(64-indexBits-attemptBits) - 1
	scatter     = 0x9E3779B97F4A7C15
	gather      = 0xF1DE83E19937733D
)

// Bounds of how many tuples one task has been given and not finished.
const (
	leastPending = 1
	firstPending = 256
	mostPending  = 64 << 10
)

type stage uint8

const (
	queued  stage = iota // in its lane
	pending              // with the workers until due
	resting              // failed, and queued again when due
	done
)

// held is a tuple of a batch.
type held struct {
	due      time.Duration
	at       uint32 // in the batch's body
	task     uint16
	attempt  uint16
	failures uint16
	stage    stage
}

// batch is one that has come and is not released.
type batch struct {
	from   *inlet
	id     uint64
	end    uint64
	body   []byte
	tuples []held
	open   int           // tuples that are not done
	due    time.Duration // none of them is due before
}

// cost is what a batch counts against the credit: no more than it takes in the sender's buffer, and something if it is empty.
func (b *batch) cost() int { return len(b.body) + 64 }

// ref names a tuple.
type ref struct {
	batch *batch
	index int
}

func (r ref) held() *held { return &r.batch.tuples[r.index] }

func (r ref) root() int64 {
	return int64(((r.batch.id<<indexBits|uint64(r.index))<<attemptBits | uint64(r.held().attempt)) * scatter)
}

// lane is the way to one task.
type lane struct {
	queue          []ref // from head on
	head           int
	pending, limit int
	busy           bool // it is in trees.busy
}

// answer is an acker's word on a tree: stream is tuple.AckStream, FailStream or ResetStream.
type answer struct {
	root   int64
	acker  int32
	stream string
}

// trees are all tuples that have come and are not done.
type trees struct {
	timeout     time.Duration
	least, most int    // of a lane's limit
	failures    uint16 // after which a tuple is given up, 0 for never
	lanes       []lane
	busy        []uint16 // tasks with a queue
	batches     map[uint64]*batch
	lastID      uint64
}

// newTrees is for task ids below tasks. fixed is the limit of each lane; 0 has it follow how long tuples take.
func newTrees(tasks int, timeout time.Duration, fixed int) *trees {
	t := &trees{timeout: timeout, least: leastPending, most: mostPending, lanes: make([]lane, tasks), batches: map[uint64]*batch{}, lastID: rand.Uint64()}
	if fixed > 0 {
		t.least, t.most = fixed, fixed
	}
	for i := range t.lanes {
		t.adjust(&t.lanes[i], firstPending)
	}
	return t
}

func (t *trees) adjust(l *lane, by int) { l.limit = min(max(l.limit+by, t.least), t.most) }

// add queues the tuples of a batch.
func (t *trees) add(b *batch) {
	if b.open = len(b.tuples); b.open == 0 {
		b.from.advance()
		return
	}
	t.lastID = (t.lastID + 1) & idMask
	b.id, b.due = t.lastID, math.MaxInt64
	t.batches[b.id] = b
	for i := range b.tuples {
		l := t.wake(b.tuples[i].task)
		l.queue = append(l.queue, ref{b, i})
	}
}

// wake gives the lane of a task, which is about to get a tuple.
func (t *trees) wake(task uint16) *lane {
	l := &t.lanes[task]
	if !l.busy {
		l.busy, t.busy = true, append(t.busy, task)
	}
	return l
}

// move takes a tuple to a stage.
func (t *trees) move(r ref, to stage, due time.Duration) {
	h, b := r.held(), r.batch
	if h.stage == pending {
		t.lanes[h.task].pending--
	}
	h.stage, h.due = to, due
	switch to {
	case pending:
		t.lanes[h.task].pending++
		b.due = min(b.due, due)
	case resting:
		b.due = min(b.due, due)
	case queued:
		h.attempt++
		b.from.repeats++
	case done:
		if b.open--; b.open == 0 {
			delete(t.batches, b.id)
			b.from.advance()
		}
	}
}

// deliver offers give the tuples whose turn it is, each task's in order, and takes each to the stage that it answers: queued stops that lane.
func (t *trees) deliver(now time.Duration, give func(r ref) stage) {
	t.busy = slices.DeleteFunc(t.busy, func(task uint16) bool {
		l := &t.lanes[task]
		for ; l.head < len(l.queue); l.head++ {
			if r := l.queue[l.head]; r.held().stage == queued { // else an earlier attempt was acked meanwhile
				if l.pending >= l.limit {
					break
				}
				to := give(r)
				if to == queued {
					break
				}
				t.move(r, to, now+t.timeout)
			}
		}
		if l.head > len(l.queue)/2 {
			l.queue, l.head = slices.Delete(l.queue, 0, l.head), 0
		}
		l.busy = len(l.queue) > 0
		return !l.busy
	})
}

// hear takes an answer, and says whether it is about a tuple that is not done.
func (t *trees) hear(a answer, now time.Duration) bool {
	plain := uint64(a.root) * gather
	r := ref{t.batches[plain>>(indexBits+attemptBits)], int(plain >> attemptBits % batchTuples)}
	if r.batch == nil || r.index >= len(r.batch.tuples) || r.held().stage == done {
		return false
	}
	h := r.held()
	l, latest := &t.lanes[h.task], h.stage == pending && h.attempt == uint16(plain)
	switch {
	case a.stream == tuple.AckStream:
		// One more for each ack doubles the limit a round, so a third of the timeout leaves room for the last doubling.
		if took := now - (h.due - t.timeout); latest && took < t.timeout/3 && l.busy {
			t.adjust(l, 1)
		} else if latest && took > t.timeout/2 {
			t.adjust(l, -1)
		}
		t.move(r, done, 0)
	case latest && a.stream == tuple.FailStream:
		if h.failures++; h.failures == t.failures && t.failures > 0 {
			r.batch.from.abandoned++
			t.move(r, done, 0)
			break
		}
		t.move(r, resting, now+min(tick<<min(h.attempt, 16)-tick, t.timeout))
	case latest && a.stream == tuple.ResetStream:
		h.due = now + t.timeout
	}
	return true
}

// expire queues again what of an inlet is due, in front of the rest: an acker forgets a tree without a word. With all set nothing is waited for.
func (t *trees) expire(in *inlet, now time.Duration, all bool) {
	again := map[uint16][]ref{}
	for _, b := range in.batches {
		if b.due > now && !all {
			continue
		}
		b.due = math.MaxInt64
		for i := range b.tuples {
			switch h := &b.tuples[i]; {
			case h.stage == queued || h.stage == done:
			case h.due > now && !all:
				b.due = min(b.due, h.due)
			default:
				if h.stage == pending && !all {
					t.adjust(&t.lanes[h.task], -1)
				}
				t.move(ref{b, i}, queued, 0)
				again[h.task] = append(again[h.task], ref{b, i})
			}
		}
	}
	for task, refs := range again {
		l := t.wake(task)
		l.queue = slices.Insert(l.queue, l.head, refs...)
	}
}

// drop forgets all that an inlet holds.
func (t *trees) drop(in *inlet) {
	for _, b := range slices.Clone(in.batches) {
		for i := range b.tuples {
			if b.tuples[i].stage != done {
				t.move(ref{b, i}, done, 0)
			}
		}
	}
	for _, task := range t.busy {
		l := &t.lanes[task]
		l.queue, l.head = slices.DeleteFunc(l.queue[l.head:], func(r ref) bool { return r.batch.from == in }), 0
	}
}
