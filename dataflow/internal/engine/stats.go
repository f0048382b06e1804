// SPDX-License-Identifier: Apache-2.0

package engine

// This file collects statistics.

import (
	"fmt"
	"maps"
	"slices"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// tally is the statistics of one task over all attempts of this process.
type tally struct {
	closed, current graph.Report // of the operators that have been closed, and of the one that is open
	busy, blocked   time.Duration
	frontier        int64
	stepped         bool // frontier is valid
	// running is the task whose turn has begun, even if its attempt has been abandoned. shown is the last result of busyAt.
	running *task
	shown   time.Duration
	// received is TaskStats.Received.
	received map[int]int64
}

// countInput adds the batches of a turn.
func (t *tally) countInput(batches []item) {
	if t.received == nil {
		t.received = map[int]int64{}
	}
	for i := range batches {
		t.received[batches[i].inlet.From] += int64(batches[i].records)
	}
}

// busyAt returns the busy time including that of a turn which has not ended, because a user's function may never return.
func (t *tally) busyAt(now time.Time) time.Duration {
	busy := t.busy
	if r := t.running; r != nil {
		if !r.blockedAt.IsZero() {
			now = r.blockedAt
		}
		busy += now.Sub(r.turn.began) - r.turn.stalled
	}
	t.shown = max(t.shown, busy)
	return t.shown
}

// sum returns the report r with the counters of earlier added.
func sum(r, earlier graph.Report) graph.Report {
	r.In += earlier.In
	r.Out += earlier.Out
	r.Late += earlier.Late
	r.Rejected += earlier.Rejected
	r.Future += earlier.Future
	return r
}

// retire takes in the last report of an operator.
func (t *tally) retire(last graph.Report) {
	t.closed, t.current = sum(last, t.closed), graph.Report{}
}

// Stats returns the engine's state. It waits for no operator, so the counters of a task that is running may be 100 ms old.
func (e *Engine) Stats() Stats {
	var resting []*task
	e.event(func() {
		if a := e.attempt; a != nil {
			for _, t := range a.tasks {
				if t.open && !t.scheduled && !t.frozen {
					t.scheduled, resting = true, append(resting, t)
					a.busy++
				}
			}
		}
	})
	for _, t := range resting {
		t.instance.describe()
	}
	var stats Stats
	e.event(func() {
		for _, t := range resting {
			t.scheduled, t.tally.current = false, t.instance.report
			if t.attempt.busy--; e.survives(t, nil) {
				e.consider(t)
			}
		}
		stats = e.totals
		stats.Checkpoints, stats.Tasks = slices.Clone(stats.Checkpoints), e.taskStats()
		stats.Phase, stats.Reason = e.phase()
	})
	return stats
}

func (e *Engine) taskStats() []TaskStats {
	a, l := e.attempt, e.target
	if a != nil {
		l = a.layout
	}
	if l == nil {
		return nil
	}
	var tasks []TaskStats
	l.each(e.config.Self, func(stage, index int) {
		t := &e.tallies[stage][index]
		s := TaskStats{Stage: stage, Index: index, Report: sum(t.current, t.closed), Busy: t.busyAt(e.now), Blocked: t.blocked, Frontier: progress.Start}
		s.Received = maps.Clone(t.received)
		if t.stepped {
			s.Frontier = t.frontier
		}
		if a != nil && !a.tasks[len(tasks)].blockedAt.IsZero() {
			s.Blocked += e.now.Sub(a.tasks[len(tasks)].blockedAt)
		}
		tasks = append(tasks, s)
	})
	return tasks
}

func (e *Engine) phase() (phase, reason string) {
	a := e.attempt
	switch {
	case e.halted != nil:
		return "halted", e.halted.Error()
	case e.ending && e.result != nil:
		return "ended", e.result.Error()
	case e.ending && !e.complete:
		return "ended", "the worker has been stopped"
	case a != nil && a.last != 0:
		return "running", "taking a last checkpoint before a move or a stop"
	case e.ending || a != nil && a.settled() && a.allHave(flagSettled):
		return "ended", ""
	case a != nil && a.steady && (a.full || a.anyHas(flagFull)):
		return "running", "the sources are paused until a checkpoint has freed memory"
	case a != nil && a.steady && a.congestion() != nil:
		return "running", fmt.Sprintf("the sources that feed %q are paused until site %s has caught up", a.congestion().Operator, a.congestion().To)
	case a != nil && a.steady && e.target.hash != a.layout.hash:
		return "running", "waiting for the workers of a new placement"
	case a != nil && a.steady:
		return "running", ""
	}
	for _, p := range e.peers {
		if a == nil && p.status.phase == phaseHalted && e.target.has(p.name) {
			return "halted", fmt.Sprintf("worker %s: %s", p.name, p.status.reason)
		}
	}
	if e.cause != nil {
		return "recovering", fmt.Sprintf("%s, after: %v", e.awaited(), e.cause)
	}
	return "starting", e.awaited()
}

// awaited says what keeps the job from running.
func (e *Engine) awaited() string {
	switch a := e.attempt; {
	case a != nil && a.pending > 0 && a.released:
		return "opening " + count(a.pending, "operator")
	case a != nil && a.pending > 0:
		return "waiting for the state of " + count(a.pending, "task")
	case a != nil:
		return "waiting for the other workers to restore their tasks"
	case e.closing > 0:
		return "closing " + count(e.closing, "task")
	case !e.target.has(e.config.Self):
		return "waiting for a placement that gives this worker tasks"
	}
	for _, name := range e.target.workers {
		if why := e.obstacle(name); why != "" && name != e.config.Self {
			return fmt.Sprintf("waiting for worker %s, which %s", name, why)
		}
	}
	return "waiting to try again"
}

func count(n int, noun string) string {
	if n == 1 {
		return "1 " + noun
	}
	return fmt.Sprintf("%d %ss", n, noun)
}
