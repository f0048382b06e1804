// SPDX-License-Identifier: Apache-2.0

package engine

// This file runs a task's turn, without the engine's lock. It calls the operator, and collects what the operator sends.

import (
	"fmt"
	"runtime/debug"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/stateapi"
)

const (
	// tagInterval is the least time between two tags of a busy task on one edge, because each tag cuts the edge's batches short.
	tagInterval = 2 * time.Millisecond
	// maxBuffer is the size of the largest buffer that a task keeps when it has not needed much of it.
	maxBuffer = 256 << 10
)

// plan is what a turn does, in the order of its fields.
type plan struct {
	began     time.Time
	void      bool  // the task has been abandoned
	committed int64 // a checkpoint of which to tell the operator, or 0
	room      bool  // the task may send
	step      bool
	finished  progress.Ranges
	slowest   int64 // the result of graph.Aligner
	barrier   int64 // a checkpoint to take, or 0
	describe  bool
}

// turn is the input and the output of a task's turn. Its buffers are reused.
type turn struct {
	plan
	batches []item

	sent    []sent
	encoded []byte
	cost    int           // of all batches in sent
	stalled time.Duration // spent waiting for room
	mute    bool          // the operator must not send now
	delay   time.Duration // until Status.WakeAt
	idled   bool
	err     error
}

// sent is a batch for a task of this worker, or else the place of its record's body in turn.encoded.
type sent struct {
	outlet            *outlet
	index, cost       int
	batch             graph.Batch
	from, to, records int
}

func (u *turn) reset() {
	clear(u.batches)
	u.resetOutput()
	if cap(u.encoded) > 4*maxBuffer {
		u.encoded = nil
	}
	u.batches, u.idled, u.stalled = u.batches[:0], false, 0
}

func (u *turn) resetOutput() {
	clear(u.sent)
	u.sent, u.encoded, u.cost = u.sent[:0], u.encoded[:0], 0
}

// catch turns a panic into an error.
func catch(err *error) {
	if p := recover(); p != nil {
		*err = fmt.Errorf("panic: %v\n%s", p, debug.Stack())
	}
}

func (t *task) run() {
	if t.turn.void {
		return
	}
	if err := t.work(); t.turn.err == nil {
		t.turn.err = err
	}
}

func (t *task) work() (err error) {
	defer catch(&err)
	u, op := &t.turn, t.instance.operator
	if u.committed != 0 {
		t.hidden, t.converted, u.mute = false, nil, true
		if err := op.Committed(u.committed); err != nil {
			return fmt.Errorf("complete checkpoint %d: %w", u.committed, err)
		}
		u.mute = false
	}
	if err := t.process(); err != nil {
		return err
	}
	if u.step {
		if t.status, err = op.Step(u.finished); err != nil {
			return err
		}
		if !t.status.WakeAt.IsZero() {
			u.delay = min(t.status.WakeAt.Sub(t.instance.Now()), time.Hour)
		}
	}
	// A turn with room but without a step has found nothing that it may do, as when a source has been paused.
	if u.idled = u.room && (!u.step || !t.status.More && t.queued.Load() == 0); u.idled {
		if err := op.Idle(); err != nil {
			return err
		}
	}
	if err := t.flush(); err != nil {
		return err
	}
	if u.barrier != 0 && u.err == nil {
		if err := t.snapshot(); err != nil {
			return fmt.Errorf("take checkpoint %d: %w", u.barrier, err)
		}
	}
	if u.describe && u.err == nil {
		t.instance.describe()
	}
	return nil
}

func (t *task) process() error {
	for i := range t.turn.batches {
		it := &t.turn.batches[i]
		batch := it.batch
		if batch == nil {
			var err error
			if batch, err = it.inlet.Decode(it.data); err != nil {
				return fmt.Errorf("decode a batch from worker %s: %w", it.inlet.peer.name, err)
			}
		}
		it.records = batch.Len()
		if err := t.instance.operator.Process(it.inlet.Input, batch); err != nil {
			return err
		}
		batch.Release()
	}
	return nil
}

// flush flushes the edges that get a tag or a barrier, and makes their tags.
func (t *task) flush() error {
	u := &t.turn
	flush := t.instance.operator.Flush
	if holder, ok := t.instance.operator.(graph.Holder); ok {
		flush = holder.FlushReady
		if err := t.release(holder); err != nil {
			return err
		}
	}
	for _, out := range t.stage.outputs {
		l := &t.links[out.index]
		if (u.idled || u.barrier != 0 || u.began.Sub(l.at) >= tagInterval) && !l.of.Equal(t.status.Finished) {
			tag := t.status.Finished
			if l.of = tag; out.Round != nil {
				tag = out.Round(tag)
			}
			if !l.tag.Includes(tag) {
				l.tag, l.at, l.tagged = l.tag.Union(tag), u.began, true
			}
		}
		broken := t.instance.engine.tuning.Broken
		if l.tagged && broken != RuleFlushTag || u.barrier != 0 && broken != RuleFlushBarrier {
			if err := flush(out.index); err != nil {
				return err
			}
		}
	}
	return nil
}

// release lets the tags before a barrier have the progress that has waited for held records, because a source may be paused after it.
func (t *task) release(holder graph.Holder) error {
	if t.turn.barrier == 0 {
		return nil
	}
	finished, err := holder.Release()
	t.status.Finished = t.status.Finished.Union(finished)
	return err
}

func (t *task) snapshot() error {
	u, txid := &t.turn, t.attempt.txid
	u.mute = true
	if err := t.instance.operator.Snapshot(u.barrier, &t.changes); err != nil {
		return err
	}
	u.mute = false
	encoded := txid.At(u.barrier).Append(nil)
	if c := t.instance.catalog; c != nil {
		if err := c.Follow(&t.changes, t.stamp(encoded)); err != nil {
			return err
		}
	}
	t.changes.Put([]byte(keyTxID), encoded)
	if u.barrier == txid.Checkpoint()+1 {
		t.changes.Put([]byte(keyBuild), t.instance.engine.build.Append(nil))
		if retired := t.attempt.decision.Retired; len(retired) > 0 {
			t.changes.Put([]byte(keyRetired), retired.Append(nil))
		} else if len(t.foundRetired) > 0 {
			t.changes.Delete([]byte(keyRetired))
		}
		if len(t.stage.Migrations) > 0 {
			t.changes.Put([]byte(keyMigrations), []byte(statetype.JoinLines("", t.stage.Migrations)))
		}
	}
	return nil
}

// recycleChanges empties the batch that has been prepared. A large buffer is kept only while checkpoints fill it.
func (t *task) recycleChanges() {
	if b := t.changes.Bytes(); cap(b) > max(maxBuffer, 4*len(b)) {
		t.changes = stateapi.Batch{}
	}
	t.changes.Reset()
}
