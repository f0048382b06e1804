// SPDX-License-Identifier: Apache-2.0

// This file fails the trees of a spout that were lost with another worker, without waiting for their timeout. Package inquiry decides which.

package executor

import (
	"math/rand/v2"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/netio/inquiry"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/tuple"
	"github.com/gust-stream/gust/worker/acker"
	"github.com/gust-stream/gust/worker/transfer"
)

// Operation is what an operator or Nimbus does to the topology's workers on purpose.
type Operation int32

// The operations.
const (
	NoOperation Operation = iota
	Migration
	Rebalance
)

const (
	// operationEcho is how long after an operation a loss still counts as its own, because workers report it only once all are connected.
	operationEcho = 10 * time.Second
	// maxNotes bounds the notes that wait for a spout that is blocked.
	maxNotes = 2 * inquiry.MaxMembers
)

// lastOperation is the latest operation other than NoOperation. ended is zero while it lasts.
type lastOperation struct {
	Operation
	ended time.Time
}

// SetOperation says what is being done to the topology. One goroutine calls it.
func (e *Engine) SetOperation(op Operation) {
	last := e.operation.Load()
	switch {
	case op != NoOperation:
		e.operation.Store(&lastOperation{Operation: op})
	case last != nil && last.ended.IsZero():
		e.operation.Store(&lastOperation{Operation: last.Operation, ended: time.Now()})
	}
}

func (e *Engine) recentOperation() Operation {
	last := e.operation.Load()
	switch {
	case last == nil:
		return NoOperation
	case last.ended.IsZero(), time.Since(last.ended) < operationEcho:
		return last.Operation
	}
	return NoOperation
}

// Inform passes a Loss or a Joined to all spouts, and a Report to the spout that has asked.
func (e *Engine) Inform(n inquiry.Note) {
	op := e.recentOperation()
	settings := inquiry.Eligibility{
		HasTimeouts: e.timeout > 0, ReplaysEarly: e.config.Conf.Bool(config.GustStateReplayEarly, true),
		FollowsRebalances: e.config.Conf.Bool(config.GustRebalanceReplayEarly, true),
	}
	if e.config.Mesh == nil || len(e.ackers) == 0 || !settings.MayFail(op == Rebalance) {
		return
	}
	for _, r := range e.crew.Load().runners {
		c := r.base()
		isAddressed := n.Kind != inquiry.Report || n.Asker == c.first
		if c.tasks[0].spout == nil || !isAddressed {
			continue
		}
		c.notes.change(func(all []spoutNote) []spoutNote {
			return withNote(all, spoutNote{Note: n, isPlanned: op != NoOperation})
		})
		c.nudge()
	}
}

// IsInOperation reports whether a move or a rebalance is replacing workers, or has just done so.
func (e *Engine) IsInOperation() bool { return e.recentOperation() != NoOperation }

// lossFigures is what a spout's asker has last said. lostAt is the time of its last loss.
type lossFigures struct {
	isDelaying bool
	held       int
	lostAt     int64
}

// holderEcho is how long a bolt counts as a holder after a search has found a suspect there.
const holderEcho = 5 * second

// Losses returns what the worker reports of the trees that were lost with other workers.
func (e *Engine) Losses() (d monitor.Delivery) {
	d.FailedEarly, d.FailedEarlyAgoSecs = e.failedEarly.Read()
	for _, r := range e.crew.Load().runners {
		c := r.base()
		if at := c.heldSuspectAt.Load(); at != 0 && c.now()-at < holderEcho {
			d.Holders = append(d.Holders, c.first)
		}
		figures := c.losses.Load()
		if figures == nil {
			continue
		}
		d.DelaysReplay = d.DelaysReplay || figures.isDelaying
		if figures.held > 0 {
			d.Held += int64(figures.held)
			d.HeldSecs = max(d.HeldSecs, (c.now()-figures.lostAt)/second)
		}
	}
	return d
}

// spoutNote is a note that waits for a spout.
type spoutNote struct {
	inquiry.Note
	isPlanned bool
}

// withNote adds a note to those that wait. A loss replaces them, because it abandons the round that they are about.
func withNote(waiting []spoutNote, n spoutNote) []spoutNote {
	switch {
	case n.Kind != inquiry.Report:
		return []spoutNote{n}
	case len(waiting) < maxNotes:
		return append(waiting, n)
	}
	return waiting
}

// nudge makes a spout read its inbox, with an answer for the root 0, which no tree has.
func (c *core) nudge() {
	c.inbox.Put(&transfer.Batch{Trees: []acker.Message{{Kind: acker.Ack}}})
}

// earlyFailure connects one life of a spout to its asker. It is an inquiry.Spout.
type earlyFailure struct {
	*spout
	asker  *inquiry.Asker
	alarm  *time.Timer
	lostAt int64
}

func newEarlyFailure(s *spout) *earlyFailure {
	f := &earlyFailure{spout: s}
	f.asker = inquiry.NewAsker(s.engine.config.Mesh, f, s.first, s.engine.timeout, rand.Int64)
	s.losses.Store(nil)
	return f
}

// take handles an answer for a tree that is not pending, which may be a nudge or a probe.
func (f *earlyFailure) take(root int64) {
	now := time.Duration(f.now())
	if root != 0 && !f.asker.Answer(root, now) {
		return
	}
	for _, n := range f.notes.take() {
		if n.Kind == inquiry.Report {
			f.asker.Report(n.Note)
		} else {
			f.asker.Suspect(now, n.isPlanned)
			f.lostAt = int64(now)
		}
	}
	f.router.Flush() // The tuples of all pending trees precede the Ask.
	if f.alarm != nil {
		f.alarm.Stop()
	}
	if next := f.asker.Advance(now); next != inquiry.Never {
		f.alarm = time.AfterFunc(next-now, f.nudge)
	}
	f.losses.Store(&lossFigures{isDelaying: f.asker.IsDelaying(now), held: f.asker.Held(), lostAt: f.lostAt})
}

// Pending implements inquiry.Spout.
func (f *earlyFailure) Pending() []int64 { return f.pending.Roots() }

// IsPending implements inquiry.Spout.
func (f *earlyFailure) IsPending(root int64) bool { return f.pending.Get(root) != nil }

// Probe implements inquiry.Spout.
func (f *earlyFailure) Probe() []int64 {
	roots := make([]int64, len(f.engine.ackers))
	for missing := len(roots); missing > 0; {
		root := f.ids.next()
		if i := tuple.AckerIndex(root, len(roots)); roots[i] == 0 {
			roots[i] = root
			missing--
			f.notifyAcker(f.tasks[0], acker.Message{Root: root, Task: f.first, Kind: acker.Init})
		}
	}
	return roots
}

// Fail implements inquiry.Spout.
func (f *earlyFailure) Fail(root int64) {
	if p, ok := f.pending.Remove(root); ok {
		f.engine.failedEarly.Add()
		f.settle(&p, false, 0)
	}
}
