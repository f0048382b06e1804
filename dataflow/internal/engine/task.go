// SPDX-License-Identifier: Apache-2.0

package engine

// This file decides when a task gets a turn and what it does in it, and takes in the results. All of it runs under the engine's lock.

import (
	"slices"
	"sync/atomic"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
	"github.com/gust-stream/gust/stateapi"
)

const (
	// maxSkips is the number of turns in a row in which a task that has more to do leaves its batches waiting.
	maxSkips = 7
	// turnTime is how long the batches of one turn should take at most.
	turnTime = time.Second
	// describeInterval is how old the statistics of a busy task may be.
	describeInterval = 100 * time.Millisecond
)

// task is one task in one attempt.
type task struct {
	attempt     *attempt
	stage       *stage
	index, rank int       // among the stage's tasks in the job and in this worker
	outlets     []*outlet // those to which it may send
	tally       *tally
	behind      *task // the next in the queue of the runners

	// These belong to the call or the turn that is running, and otherwise to the lock.
	store        Store
	found        recovery.Report
	foundBuild   recovery.Build
	foundRetired recovery.Retired
	hidden       bool // the store still has a state that the user has abandoned
	// converted has the entries that the store still has in the types of an earlier build.
	converted map[string][]byte
	instance  *instance
	links     []link // by edge
	changes   stateapi.Batch
	status    graph.Status // of the last step
	turn      turn

	queue  []item
	head   int          // the first item of queue that has not been taken
	queued atomic.Int64 // the number of batches in queue, which a turn reads to see whether it is the last for now

	open, scheduled, failed, abandoned bool
	calls                              int
	finished                           progress.Ranges // for the next step
	// The reasons for a step: something has happened, a checkpoint has been committed, or the last step has asked for it.
	wantsStep, afterCommit, more bool
	wakeAt                       time.Time
	owesIdle                     bool
	skips                        int
	intake                       int // the bytes of batches that a turn may take, apart from its last batch
	blockedAt, describedAt       time.Time

	// The latest checkpoints whose barrier the task has passed, that its store has committed, and of which its operator has been told.
	passed, committed, notified int64
	frozen                      bool // it has passed the attempt's last barrier
	ended, final                bool // it will do nothing more, and it has passed a barrier since
	dirty, sealed               int64
	full                        bool // Status.Full, as the other workers have been told

	// What a source has said in its last step.
	stated summary
	idle   bool
	pace   graph.Pace
}

// link is a task's own part of an edge on which it sends.
type link struct {
	output  *output
	forward int // the receiver, on a Forward edge
	// tag is the latest, which was made from the ranges of at the time at. tagged says that it has not been dispatched yet.
	tag, of progress.Ranges
	at      time.Time
	tagged  bool
}

func (e *Engine) enqueue(t *task, it item) {
	if last := len(t.queue) - 1; it.kind == kindTag && last >= t.head && t.queue[last].kind == kindTag {
		t.queue[last] = it
		return
	}
	if len(t.queue) == cap(t.queue) && t.head >= len(t.queue)/2 {
		t.queue, t.head = slices.Delete(t.queue, 0, t.head), 0
	}
	if t.queue = append(t.queue, it); it.kind == kindBatch {
		t.queued.Add(1)
	}
	e.consider(t)
}

// next takes in the tags at the head of the queue, and returns the kind of the item that follows, or 0.
func (t *task) next() kind {
	for t.head < len(t.queue) {
		if k := t.queue[t.head].kind; k != kindTag {
			return k
		}
		t.finished, t.wantsStep = t.finished.Union(t.take().finished), true
	}
	return 0
}

func (t *task) take() item {
	it := t.queue[t.head]
	t.queue[t.head] = item{}
	if t.head++; t.head == len(t.queue) {
		t.queue, t.head = t.queue[:0], 0
	}
	return it
}

// atBarrier reports whether the task's next barrier is due, and its store has committed the previous checkpoint.
func (t *task) atBarrier() bool {
	if t.stage.Kind == graph.Source {
		return t.committed == t.passed && t.attempt.started > t.passed
	}
	return t.next() == kindBarrier && t.committed == t.passed
}

func (t *task) needsStep() bool {
	return (t.wantsStep || t.afterCommit || t.more) && (t.stage.Kind != graph.Source || !t.paused())
}

// consider gives a task a turn if it has work that it may do. It must be called after every change that can make this so.
func (e *Engine) consider(t *task) {
	if !t.open || t.scheduled || t.abandoned {
		return
	}
	switch {
	case t.passed > t.stage.passed && len(t.outlets) > 0 && e.tuning.Broken != RuleAlignSenders:
		return
	case t.committed > t.notified || t.atBarrier():
	case t.frozen || t.next() != kindBatch && !t.needsStep() && !t.owesIdle:
		e.unblock(t)
		return
	case !e.hasRoom(t):
		if t.blockedAt.IsZero() {
			t.blockedAt = e.now
		}
		return
	}
	e.unblock(t)
	t.scheduled = true
	t.attempt.busy++
	e.driver.schedule(t)
}

func (e *Engine) unblock(t *task) {
	if !t.blockedAt.IsZero() {
		t.tally.blocked += e.now.Sub(t.blockedAt)
		t.blockedAt = time.Time{}
	}
}

// begin plans a task's turn.
func (e *Engine) begin(t *task) {
	u := &t.turn
	u.plan, t.tally.running = plan{began: e.now, void: t.abandoned}, t
	if t.abandoned {
		return
	}
	if t.committed > t.notified {
		u.committed, t.afterCommit = t.committed, true
	}
	if !t.frozen && e.hasRoom(t) {
		e.planWork(t)
	}
	if t.atBarrier() {
		if u.barrier = t.passed + 1; t.stage.Kind != graph.Source {
			t.take()
		}
	}
	if u.barrier != 0 || u.committed != 0 || e.now.Sub(t.describedAt) >= describeInterval {
		u.describe, t.describedAt = true, e.now
	}
}

// planWork adds the work that needs credit to a turn.
func (e *Engine) planWork(t *task) {
	u := &t.turn
	u.room = true
	// A task that is firing windows takes little input, so that its backlog causes back-pressure. It takes some, so that barriers move.
	if t.more && t.skips < maxSkips {
		t.skips++
	} else {
		t.skips = 0
		for bytes := 0; bytes <= t.intake && t.next() == kindBatch; {
			it := t.take()
			bytes += it.cost
			u.batches, t.wantsStep = append(u.batches, it), true
			t.queued.Add(-1)
		}
	}
	if t.next(); t.needsStep() {
		t.attempt.changed = t.attempt.changed || t.wantsStep || t.more
		u.step, u.finished = true, t.finished
		u.slowest = t.attempt.allSlowest[t.stage.index]
		t.wantsStep, t.afterCommit = false, false
		t.instance.woken.Store(false)
	}
}

// finish takes in the results of a task's turn.
func (e *Engine) finish(t *task) {
	u := &t.turn
	defer u.reset()
	t.scheduled, t.tally.running = false, nil
	t.attempt.busy--
	t.tally.busy += e.now.Sub(u.began) - u.stalled
	t.tally.countInput(u.batches)
	if u.describe && u.err == nil {
		t.tally.current = t.instance.report
	}
	if !e.survives(t, u.err) {
		return
	}
	// The task counts as scheduled until its state is complete, because credit and barriers make the engine consider its whole stage.
	t.scheduled = true
	if u.committed != 0 {
		e.notified(t)
	}
	if u.step {
		e.stepped(t)
	}
	t.owesIdle = !u.idled && (t.owesIdle || u.step)
	e.dispatch(t)
	if len(u.batches) > 0 {
		e.processed(t)
	}
	if u.barrier != 0 {
		e.prepare(t)
		e.pass(t.stage)
	}
	t.scheduled = false
	e.consider(t)
}

// processed takes in the batches of a turn. Their speed decides how many the next one takes, so that a slow task has short turns too.
func (e *Engine) processed(t *task) {
	u, bytes := &t.turn, int64(0)
	for i := range u.batches {
		bytes += int64(u.batches[i].cost)
		e.consumed(&u.batches[i])
	}
	t.intake = int(min(int64(e.tuning.Window/8), bytes*int64(turnTime)/max(int64(e.now.Sub(u.began)), 1)))
	if t.passed < t.attempt.started {
		e.progressed(t.attempt)
	}
}

// stepped takes in the status of a step.
func (e *Engine) stepped(t *task) {
	a, u, s := t.attempt, &t.turn, &t.status
	t.more, t.wakeAt, a.urgent = s.More, time.Time{}, a.urgent || s.Urgent
	if t.setDirty(s.Dirty); s.Full != t.full {
		e.congest(t)
	}
	if !s.WakeAt.IsZero() {
		if t.wakeAt = e.now.Add(u.delay); a.wakeAt.IsZero() || t.wakeAt.Before(a.wakeAt) {
			a.wakeAt = t.wakeAt
		}
	}
	complete := u.finished
	if t.stage.Kind == graph.Source {
		complete = s.Finished
		a.state(t)
		a.paced(t)
	}
	t.tally.frontier, t.tally.stepped = complete.Frontier(), true
	if !t.ended && !s.More && !s.Undelivered && complete.IsAll() && (s.Finished.IsAll() || len(t.outlets) == 0) {
		t.ended = true
		a.endedTasks++
	}
}

// wakeDue steps the tasks whose time has come.
func (e *Engine) wakeDue(a *attempt) {
	if a.wakeAt.IsZero() || !e.due(a.wakeAt) {
		return
	}
	a.wakeAt = time.Time{}
	for _, t := range a.tasks {
		switch {
		case t.wakeAt.IsZero():
		case e.due(t.wakeAt):
			t.wakeAt, t.wantsStep = time.Time{}, true
			e.consider(t)
		case a.wakeAt.IsZero() || t.wakeAt.Before(a.wakeAt):
			a.wakeAt = t.wakeAt
		}
	}
}
