// SPDX-License-Identifier: Apache-2.0

package engine

// This file takes checkpoints.
//
// Any worker may start checkpoint n+1 once all tasks have committed n, and the others follow when they see it in its status. Barriers
// then flow from the sources. At its barrier a task seals its changes, and goes on working while they are prepared. Checkpoint n is
// committed as soon as every task has prepared it. A worker learns that from the statuses of all others, or from one that has started n+1.
// Each task then commits its store and tells its operator, and only after that may it pass the next barrier, so a store never has two
// prepared batches. A crash leaves every task with n either committed or prepared, or else leaves none with n committed.
//
// An inbox commits n only after all other tasks have. If it alone had committed n, an upgrade that removes it would drop n, and the entries
// that it has acknowledged would be missing when it returns.
//
// Starting n+1 as soon as all tasks have prepared n would be safe too. But a task whose commit waits for a lost replica host would then
// stop at the next barrier, and the job would have no output until that host was replaced. Waiting until all operators have been told
// would be too late: a task that a slow sink holds up within a turn is told only after it, and the sink's work counts as progress only
// before a barrier.
//
// A move or a graceful stop ends the attempt with a last checkpoint, after whose barrier tasks do nothing. All workers must know that it
// is the last before they start it. A worker that has prepared n therefore proposes n+2: nobody can start that before this worker has said
// that it has prepared n+1, and that status, like any that passes the news on, carries the proposal. The lowest proposal wins.

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/recovery"
	"github.com/gust-stream/gust/topology"
)

const (
	// restFactor stretches the interval while nothing happens, so that an idle job rarely wakes and writes.
	restFactor = 10
	// A task with more than largeChanges, or than its share of the memory, starts a checkpoint. One with more than hugeChanges pauses the
	// sources. Both leave room below the 256 MiB that a state server accepts at once.
	largeChanges = 32 << 20
	hugeChanges  = 96 << 20
	// pulsesPerTimeout limits how often a worker tells the others that a checkpoint is making progress.
	pulsesPerTimeout = 16
	// pollsPerTimeout is how often the stores of a checkpoint that takes long are asked for their progress.
	pollsPerTimeout = 4
	// maxHistory is the number of checkpoints in Stats.
	maxHistory = 32
)

// checkpoints is what an attempt knows about its checkpoints.
type checkpoints struct {
	txid recovery.TxID // names the attempt and the checkpoint from which it continues
	// The latest checkpoints that have started, that this worker's tasks have prepared, that all tasks have prepared, and of whose commit
	// this worker's operators have been told.
	started, prepared, committed, notified int64
	unprepared, uncommitted, unnotified    int // tasks
	startedAt                              time.Time
	progressAt                             time.Time // when the latest checkpoint started, or was last seen to make progress
	polledAt                               time.Time // when the stores were last asked for their progress
	pulse                                  bool      // the value of flagPulse
	last                                   int64     // the checkpoint with which the attempt ends, or 0
	changed                                bool      // a task has worked since the latest start
	urgent                                 bool      // a task has asked for a checkpoint since then

	// inboxes counts the worker's inboxes that have yet to commit the latest checkpoint, and inboxesWait says that they have not been asked.
	inboxes     int
	inboxesWait bool
	hasInboxes  bool // in any worker

	endedTasks, finalTasks int   // tasks that have ended, and those that have passed a barrier after that
	final                  int64 // the checkpoint that has the final state of this worker's tasks, or 0

	dirty, sealed int64 // bytes of changes before and after their barrier
	large, huge   int   // tasks
	full, paused  bool
	inactive      bool

	// emitted counts the batches that tasks have sent, and drained is its value when Drain started a checkpoint, or -1.
	emitted, drained int64
}

// resumeAt sets the checkpoint from which the attempt continues.
func (a *attempt) resumeAt(txid recovery.TxID) {
	n := txid.Checkpoint()
	a.txid, a.drained = txid, -1
	a.started, a.prepared, a.committed, a.notified = n, n, n, n
	a.hasInboxes = slices.ContainsFunc(a.stages, (*stage).isInbox)
	for _, s := range a.stages {
		s.aligned, s.passed = n, n
		for _, in := range s.inlets {
			in.barrier = n
		}
	}
	for _, t := range a.tasks {
		t.passed, t.committed, t.notified = n, n, n
	}
}

func (a *attempt) ended() bool   { return a.endedTasks == len(a.tasks) }
func (a *attempt) settled() bool { return a.final != 0 && a.notified >= a.final }
func (a *attempt) stopped() bool { return a.last != 0 && a.notified == a.last }

// lagging returns another worker whose tasks have not all committed the latest checkpoint, or nil.
func (a *attempt) lagging() *peer {
	for _, m := range a.members {
		if s := &m.peer.status; s.attempt == a.id && s.flags&flagCommitted == 0 {
			return m.peer
		}
	}
	return nil
}

func (s *stage) isInbox() bool { return topology.IsInboxLabel(s.StateType) }

// isAhead reports whether the worker's tasks have committed the latest checkpoint, apart from its inboxes.
func (a *attempt) isAhead() bool { return a.committed == a.started && a.uncommitted == a.inboxes }

func (a *attempt) flags() flags {
	var f flags
	// In the order of the flags' bits.
	for i, set := range [...]bool{a.full, a.inherits, a.ended(), a.settled(), a.stopped(), false, a.pulse, a.uncommitted == 0} {
		if set {
			f |= 1 << i
		}
	}
	if a.hasInboxes && a.isAhead() {
		f |= flagAhead
	}
	return f
}

// checkpoint takes the steps that the statuses of the workers and the time allow.
func (e *Engine) checkpoint(a *attempt) {
	started := a.started
	for _, m := range a.members {
		if s := &m.peer.status; s.attempt == a.id {
			started = max(started, s.started)
			a.propose(s.last)
			if pulse := s.flags&flagPulse != 0; pulse != m.pulse {
				m.pulse, a.progressAt = pulse, e.now
			}
		}
	}
	if started > a.started && (started != a.prepared+1 || !a.open) {
		e.restart(fmt.Errorf("%w: checkpoint %d has started, but this worker has prepared only %d", ErrMalformed, started, a.prepared))
		return
	}
	if a.prepared > a.committed &&
		(started > a.started || a.all(func(s *status) bool { return s.prepared >= a.prepared }) || e.tuning.Broken == RuleAllPrepared) {
		e.commit(a)
	}
	if a.inboxesWait && a.isAhead() && a.all(func(s *status) bool { return s.started == a.started && s.flags&flagAhead != 0 }) {
		e.commitInboxes(a)
	}
	if a.last == 0 && a.steady && (e.stopping || e.canMove(a)) {
		a.propose(a.prepared + 2)
	}
	if started > a.started || a.steady && a.uncommitted == 0 && a.lagging() == nil && e.wantsCheckpoint(a) {
		e.start(a)
	}
	e.pollStores(a)
	switch {
	case (a.notified < a.started || a.lagging() != nil) && e.due(a.progressAt.Add(e.timeout)):
		e.fail(a.slowest(), fmt.Errorf("checkpoint %d has made no progress for more than %v: %s", a.started, e.timeout, a.holdup()))
	case !e.config.Retry && a.settled() && a.allHave(flagSettled):
		e.complete = true
		e.end(nil)
	case a.stopped() && a.allHave(flagStopped):
		e.publish() // The others must not take the new counter for a failure.
		e.restart(errors.New("the attempt has taken its last checkpoint"))
	}
}

// progressed postpones the timeout in all workers, because a task has done work that the checkpoint waits for. A rollback would only make
// a job that is merely slow repeat that work, and never get further.
func (e *Engine) progressed(a *attempt) {
	if e.now.Sub(a.progressAt) >= e.timeout/pulsesPerTimeout {
		a.progressAt, a.pulse = e.now, !a.pulse
	}
}

// pollStores counts the progress of a store's long work as progress of the checkpoint that waits for it.
func (e *Engine) pollStores(a *attempt) {
	if a.unprepared == 0 && a.uncommitted == 0 {
		return
	}
	if a.polledAt.Before(a.startedAt) {
		a.polledAt = a.startedAt
	}
	if !e.due(a.polledAt.Add(e.timeout / pollsPerTimeout)) {
		return
	}
	a.polledAt = e.now
	e.driver.alarm(e.now.Add(e.timeout / pollsPerTimeout))
	for _, t := range a.tasks {
		if slow, ok := t.store.(SlowStore); ok && slow.Advanced() {
			e.progressed(a)
		}
	}
}

func (a *attempt) propose(last int64) {
	if last != 0 && (a.last == 0 || last < a.last) {
		a.last = last
	}
}

// canMove reports whether there is a new placement, and all its workers are waiting for it.
func (e *Engine) canMove(a *attempt) bool {
	return e.target.hash != a.layout.hash && !slices.ContainsFunc(e.target.workers, func(name Worker) bool {
		p := e.peer(name)
		return name != e.config.Self && (p == nil || p.status.target != e.target.hash || p.status.fingerprint != e.fingerprint)
	})
}

// wantsCheckpoint reports whether this worker should start a checkpoint, given that the previous one is committed.
func (e *Engine) wantsCheckpoint(a *attempt) bool {
	switch {
	case a.last != 0:
		return a.started < a.last
	case a.urgent, a.large > 0 || a.dirty > e.config.Memory/4, a.final == 0 && a.ended() && a.allHave(flagEnded):
		return true
	case len(e.drains) > 0 && a.busy == 0 && a.notified == a.started:
		if a.drained != a.emitted {
			a.drained = a.emitted
			return true
		}
		// The last checkpoint began when all tasks were at rest, and flushed nothing.
		for _, done := range e.drains {
			close(done)
		}
		e.drains = nil
	}
	if a.changed {
		return e.due(a.startedAt.Add(e.interval))
	}
	return e.due(a.startedAt.Add(e.interval * min(restFactor, max(1, time.Hour/e.interval))))
}

func (e *Engine) start(a *attempt) {
	a.started++
	a.unprepared, a.uncommitted = len(a.tasks), len(a.tasks)
	a.startedAt, a.progressAt, a.changed, a.urgent = e.now, e.now, false, false
	if len(e.totals.Checkpoints) == maxHistory {
		e.totals.Checkpoints = slices.Delete(e.totals.Checkpoints, 0, 1)
	}
	e.totals.Checkpoints = append(e.totals.Checkpoints, CheckpointStats{Number: a.started, Started: e.now})
	for _, t := range a.sources {
		e.consider(t)
	}
}

// latest returns the statistics of the checkpoint that has started last.
func (e *Engine) latest() *CheckpointStats { return &e.totals.Checkpoints[len(e.totals.Checkpoints)-1] }

// prepare makes the changes durable that a task has sealed at its barrier.
func (e *Engine) prepare(t *task) {
	a, batch := t.attempt, t.changes.Bytes()
	t.passed++
	// What every checkpoint writes does not count as sealed, or checkpoints that follow each other closely could pause the sources for good.
	t.frozen, t.sealed = t.passed == a.last, t.dirty
	a.sealed += t.sealed
	t.setDirty(0)
	e.latest().Bytes += int64(len(batch))
	if t.ended && !t.final {
		t.final = true
		if a.finalTasks++; a.finalTasks == len(a.tasks) {
			a.final = t.passed
		}
	}
	txid := int64(a.txid.At(t.passed))
	e.callFor(t, "prepare a checkpoint", func() error { return t.store.Prepare(txid, batch) }, func() {
		t.recycleChanges()
		if a.unprepared--; a.unprepared == 0 {
			a.prepared = a.started
		}
	})
}

func (e *Engine) commit(a *attempt) {
	n := a.prepared
	a.committed, a.unnotified = n, len(a.tasks)
	e.latest().Committed, e.latest().Duration = true, e.now.Sub(a.startedAt)
	for _, t := range a.tasks {
		if t.stage.isInbox() {
			a.inboxes++
			a.inboxesWait = true
		} else {
			e.commitStore(t)
		}
	}
}

func (e *Engine) commitInboxes(a *attempt) {
	a.inboxesWait = false
	for _, t := range a.tasks {
		if t.stage.isInbox() {
			e.commitStore(t)
		}
	}
}

func (e *Engine) commitStore(t *task) {
	a := t.attempt
	n := a.committed
	txid := int64(a.txid.At(n))
	e.callFor(t, "commit a checkpoint", func() error { return t.store.Commit(txid) }, func() {
		t.committed = n
		e.known = n
		a.uncommitted--
		if t.stage.isInbox() {
			a.inboxes--
		}
		e.consider(t)
	})
}

// notified records that a task's operator has been told of a commit.
func (e *Engine) notified(t *task) {
	a := t.attempt
	a.sealed -= t.sealed
	t.notified, t.sealed = t.committed, 0
	if a.unnotified--; a.unnotified == 0 {
		a.notified, e.failures, e.cause = t.notified, 0, nil
	}
}

func (t *task) setDirty(bytes int64) {
	a := t.attempt
	crossed := func(limit int64) int {
		switch {
		case t.dirty <= limit && bytes > limit:
			return 1
		case t.dirty > limit && bytes <= limit:
			return -1
		}
		return 0
	}
	a.large += crossed(min(largeChanges, a.memory))
	a.huge += crossed(hugeChanges)
	a.dirty, t.dirty = a.dirty+bytes-t.dirty, bytes
}

// throttle pauses the sources while the job is inactive, or any worker has more changes than it may keep in memory.
// They also wait until all operators of this worker are open, because the tasks of a file source share what they have restored.
func (e *Engine) throttle(a *attempt) {
	a.full = a.huge > 0 || a.dirty+a.sealed > e.config.Memory/2
	if paused := !a.open || a.full || a.anyHas(flagFull); paused != a.paused || a.inactive == e.active {
		a.paused, a.inactive = paused, !e.active
		for _, t := range a.sources {
			e.consider(t)
		}
	}
}

// slowest returns a task that holds the current checkpoint up. It prefers one that is in a call, and among those the one furthest
// downstream, because that is where back-pressure begins.
func (a *attempt) slowest() *task {
	for _, t := range slices.Backward(a.tasks) {
		if t.calls > 0 || t.scheduled && (t.passed < a.started || t.committed > t.notified) {
			return t
		}
	}
	return a.tasks[0]
}

// holdup says what the current checkpoint is waiting for.
func (a *attempt) holdup() string {
	switch t := a.slowest(); {
	case t.calls > 0:
		return fmt.Sprintf("the state server has not answered task %d of %q", t.index, t.stage.Name)
	case t.scheduled && (t.passed < a.started || t.committed > t.notified):
		return fmt.Sprintf("task %d of %q is still working", t.index, t.stage.Name)
	}
	for _, m := range a.members {
		if m.peer.status.prepared < a.started {
			return fmt.Sprintf("worker %s has not prepared it", m.peer.name)
		}
	}
	if p := a.lagging(); p != nil && a.committed == a.started {
		return fmt.Sprintf("worker %s has not committed it", p.name)
	}
	return "its barriers have not reached all tasks"
}
