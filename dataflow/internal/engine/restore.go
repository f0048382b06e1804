// SPDX-License-Identifier: Apache-2.0

package engine

// This file brings the tasks of a new attempt to the last committed checkpoint, and closes those of an abandoned one.
//
// Every worker opens its stores, which fences whoever had them, and reports what they show. What it remembers of its own calls does not
// count, because a prepare that failed may be durable. With all reports, each worker verifies that it has not been fenced since. Otherwise
// another set of processes may have run between two of the opens, and the reports would show different moments.
//
// Every worker then computes the same decision and applies it. Operators are opened only when all workers have applied it:
// a sink aborts or commits output when it opens, and a task that prepared again too early could be mistaken for part of the interrupted
// checkpoint. Package recovery explains why a crash at any step leaves the decision intact.

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/recovery"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/topology"
)

// The keys of the engine's records. Each checkpoint writes its id, and the first of an attempt also writes the build, the retired
// stages if there are any, and the types of the stage's migration functions if it has any. Those are a result of statetype.JoinLines
// without a description.
const (
	keyTxID       = "\x00txid"
	keyBuild      = "\x00build"
	keyRetired    = "\x00retired"
	keyMigrations = "\x00migrations"
)

// callFor runs a blocking call for a task, and then done, unless the call has failed or the attempt has been abandoned. action is
// empty for a call whose errors say what it was doing.
func (e *Engine) callFor(t *task, action string, run func() error, done func()) {
	t.calls++
	e.driver.call(run, func(err error) {
		t.calls--
		if err != nil && action != "" {
			err = fmt.Errorf("%s: %w", action, err)
		}
		if e.survives(t, err) {
			done()
		}
	})
}

// survives handles the outcome of a call or a turn, and reports whether the task goes on.
func (e *Engine) survives(t *task, err error) bool {
	if err != nil {
		t.failed = true
		err = t.blame(err)
	}
	switch {
	case t.abandoned:
		if errors.Is(err, stateapi.ErrFenced) {
			e.end(err)
		}
		e.closeTask(t)
	case err != nil:
		e.fail(t, err)
	}
	return !t.abandoned
}

// blame adds the task to an error, and its stage unless the error names that already.
func (t *task) blame(err error) error {
	if errcode.NamesStage(err, t.stage.Name) {
		return fmt.Errorf("task %d: %w", t.index, err)
	}
	return fmt.Errorf("task %d of %q: %w", t.index, t.stage.Name, err)
}

func (e *Engine) openStores(a *attempt) {
	ctx, cancel := context.WithCancel(context.Background())
	a.cancel, a.pending = cancel, len(a.tasks)
	e.totals.Attempt = e.counter
	for _, t := range a.tasks {
		e.callFor(t, "open the state", func() error { return t.openStore(ctx, e.config.Stores) }, func() { a.pending-- })
	}
}

func (t *task) openStore(ctx context.Context, stores Stores) error {
	store, err := stores.Open(ctx, t.stage.index, t.index)
	if err != nil {
		return err
	}
	t.store = store
	if txid, ok := store.Prepared(); ok {
		if t.found.Prepared = recovery.TxID(txid); t.found.Prepared.Checkpoint() < 1 {
			return fmt.Errorf("%w: transaction %d was not prepared by a dataflow", ErrHalted, txid)
		}
	}
	txid, ok, err := store.Get(nil, []byte(keyTxID))
	if err != nil || !ok {
		return err
	}
	build, _, err := store.Get(nil, []byte(keyBuild))
	if err != nil {
		return err
	}
	retired, hasRetired, err := store.Get(nil, []byte(keyRetired))
	if err != nil {
		return err
	}
	if t.found.Committed, err = recovery.DecodeTxID(txid); err == nil {
		t.foundBuild, err = recovery.DecodeBuild(build)
	}
	if err == nil && hasRetired {
		t.foundRetired, err = recovery.DecodeRetired(retired)
	}
	if err != nil {
		return fmt.Errorf("%w: %w", ErrHalted, err)
	}
	return nil
}

// restore takes the steps of recovery that have become possible.
func (e *Engine) restore(a *attempt) {
	if a.report == nil && a.pending == 0 {
		e.sendReport(a)
	}
	missing := func(m *member) bool { return m.peer.report == nil || m.peer.report.attempt != a.id }
	if a.report != nil && !a.reported && !slices.ContainsFunc(a.members, missing) {
		a.reported = true
		for _, t := range a.tasks {
			if e.tuning.Broken != RuleVerify {
				a.pending++
				e.callFor(t, "verify the session", t.store.Verify, func() { a.pending-- })
			}
		}
	}
	a.verified = a.verified || a.reported && a.pending == 0
	if a.verified && a.decision == nil && a.all(func(s *status) bool { return s.phase >= phaseVerified }) {
		e.publish() // The others must reach the decision too, also if it halts the job.
		if e.decide(a); e.attempt != a {
			return
		}
	}
	a.applied = a.applied || a.decision != nil && a.pending == 0 && e.closing == 0
	if a.applied && !a.released && a.all(func(s *status) bool { return s.phase >= phaseApplied }) {
		a.released, a.pending, e.known = true, len(a.tasks), a.committed
		for _, t := range a.tasks {
			e.openOperator(t)
		}
	}
	a.open = a.released && a.pending == 0
	if a.steady = a.open && a.all(func(s *status) bool { return s.phase == phaseOpen }); a.steady {
		a.startedAt = e.now
		e.log.Info("the dataflow is running", zap.Int64("attempt", e.counter), zap.Int64("checkpoint", a.committed), zap.Int("tasks", len(a.tasks)))
	}
}

func (e *Engine) sendReport(a *attempt) {
	a.report = &report{attempt: a.id, known: e.known}
	var latest recovery.TxID
	for _, t := range a.tasks {
		a.report.tasks = append(a.report.tasks, t.found)
		if t.found.Committed > latest {
			latest = t.found.Committed
			a.report.build = t.foundBuild
			a.report.retired = t.foundRetired
		}
	}
	body := a.report.append(nil)
	for _, m := range a.members {
		e.send(m.peer, kindReport, body)
	}
}

// decide makes and applies the decision.
func (e *Engine) decide(a *attempt) {
	in, err := e.gather(a)
	if err != nil {
		e.fail(a.tasks[0], err)
		return
	}
	d, err := recovery.Decide(in)
	if err != nil {
		e.fail(a.tasks[0], fmt.Errorf("%w: %w", ErrHalted, err))
		return
	}
	a.decision = &d
	a.resumeAt(recovery.NewTxID(d.Commit.Checkpoint(), e.build, e.counter))
	e.discard(func(o *instance) bool { return o.txid != d.Commit })
	for _, t := range a.tasks {
		switch t.found.Prepared {
		case 0:
			continue
		case d.Commit, d.Returning[t.stage.index]:
			e.callFor(t, "commit the interrupted checkpoint", func() error { return t.store.Commit(int64(t.found.Prepared)) }, func() { a.pending-- })
		default:
			e.callFor(t, "drop the interrupted checkpoint", t.store.Rollback, func() { a.pending-- })
		}
		a.pending++
	}
}

// gather combines the reports of all workers.
func (e *Engine) gather(a *attempt) (recovery.Input, error) {
	in := recovery.Input{Build: e.build, Removed: e.graph.Removed}
	in.Outlives = func(s recovery.Stage) bool { return topology.IsInboxLabel(s.StateType) }
	in.Convertible = func(stage int, stateType string) error {
		_, err := conversion(&e.graph.Stages[stage], stateType)
		return err
	}
	for _, s := range e.build {
		in.Reports = append(in.Reports, make([]recovery.Report, s.Tasks))
	}
	var latest recovery.TxID
	for _, name := range a.layout.workers {
		r := a.report
		if name != e.config.Self {
			r = e.peer(name).report
		}
		in.Known = max(in.Known, r.known)
		n := 0
		a.layout.each(name, func(stage, index int) {
			if n++; n <= len(r.tasks) {
				found := r.tasks[n-1]
				in.Reports[stage][index] = found
				if found.Committed > latest {
					latest = found.Committed
					in.Previous = r.build
					in.Retired = r.retired
				}
			}
		})
		if n != len(r.tasks) {
			return in, fmt.Errorf("%w: worker %s has reported %d tasks in place of %d", ErrMalformed, name, len(r.tasks), n)
		}
	}
	return in, nil
}

// openOperator resumes the task's operator if it has been kept, and otherwise creates one.
func (e *Engine) openOperator(t *task) {
	a := t.attempt
	opened := func() {
		a.pending--
		t.open, t.wantsStep = true, true
		e.consider(t)
	}
	if i := slices.IndexFunc(e.kept, func(o *instance) bool { return o.id.Stage == t.stage.index && o.id.Index == t.index }); i >= 0 {
		t.instance = e.kept[i]
		t.finished, t.instance.task = t.instance.task.finished, t
		e.kept = slices.Delete(e.kept, i, i+1)
		opened()
		return
	}
	ctx, cancel := context.WithCancel(context.Background())
	t.instance = e.newInstance(t, cancel)
	t.hidden = a.decision.Fresh[t.stage.index] && !t.instance.id.Returning && t.found.Committed != 0
	stored := a.decision.Convert[t.stage.index]
	e.callFor(t, "", func() (err error) {
		defer catch(&err)
		if stored != "" {
			if err := t.convert(stored); err != nil {
				return err
			}
		}
		if t.hidden {
			// The abandoned state is deleted by the first checkpoint, so it is still there if the upgrade is undone before that.
			if err := t.store.Each(func(key, _ []byte) error { t.changes.Delete(key); return nil }); err != nil {
				return err
			}
		}
		t.instance.operator = t.stage.New(t.instance)
		return t.instance.operator.Open(ctx)
	}, opened)
}

// abandon interrupts a task, and closes it as soon as nothing runs for it.
func (e *Engine) abandon(t *task) {
	t.abandoned, t.queue = true, nil
	e.room.Broadcast()
	e.unblock(t)
	e.closing++
	switch o := t.instance; {
	case o == nil:
	case t.frozen && t.notified == t.passed && !t.scheduled && !t.failed:
		o.txid, t.instance = t.attempt.txid.At(t.passed), nil
		e.kept = append(e.kept, o)
	default:
		o.cancel()
	}
	e.closeTask(t)
}

func (e *Engine) closeTask(t *task) {
	if !t.scheduled && t.calls == 0 {
		e.close(t.instance, t.open && !t.failed, t.store)
	}
}

// discard closes some of the operators that have been kept.
func (e *Engine) discard(unwanted func(*instance) bool) {
	e.kept = slices.DeleteFunc(e.kept, func(o *instance) bool {
		if !unwanted(o) {
			return false
		}
		e.closing++
		o.cancel()
		e.close(o, false, nil)
		return true
	})
}

// close closes an operator and a store, either of which may be nil. The caller has counted it in e.closing.
func (e *Engine) close(o *instance, describe bool, store Store) {
	e.driver.call(func() error {
		var err error
		if o != nil && o.operator != nil {
			err = o.close(describe)
		}
		if store != nil {
			err = errors.Join(err, store.Close())
		}
		return err
	}, func(err error) {
		if e.closing--; o != nil {
			e.tallies[o.id.Stage][o.id.Index].retire(o.report)
		}
		if err != nil {
			e.log.Warn("cannot close a task of the dataflow", zap.Error(err))
		}
	})
}
