// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file implements the operator that reads a source's splits in turn.

import (
	"fmt"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/dataflow/internal/eventtime"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// A step ends after this many records or calls to Read that had records. That spreads the engine's cost over enough records, and still
// lets tags and barriers follow soon. A stage that waits for another system for each record reads only slowBatch records in a step.
const (
	stepRecords = 4096
	stepReads   = 64
	slowBatch   = 64
	// A step is meant to take at most stepTime, and has at most stepGrowth times as many records as the one before.
	stepTime   = time.Second
	stepGrowth = 8
)

type sourceHead[T any] struct {
	*sourceSpec[T]
	sourceState
	discovery
	lateness
	task  *task
	timed bool
	// aligned says that the splits wait for those of other tasks, because their records lead to a keyed operator.
	aligned bool
	reader  Reader[T]
	output  Output[T]
	// budget is the number of records for the next step, and batchLength that of a full batch.
	budget, batchLength int
	// emitLate and emitRejected are nil unless the dataflow has these side outputs.
	emit, emitLate graph.Consumer[T]
	emitRejected   graph.Consumer[BadRecord]
	late           records[T]
	stamps         []time.Time
	// warnedOfZero says that the task has logged a record whose event time is the zero time.
	warnedOfZero bool
	// doubtAt is the earliest time for the next report of doubtEmitted.
	doubtAt time.Time

	// splits has all splits that the task has ever had, and live those that have not ended. turn is the index of the next one to read.
	splits map[string]*splitState[T]
	live   []*splitState[T]
	turn   int
	// ended has the splits that have ended since the last snapshot.
	ended []*splitState[T]

	// now is the processing time of the current step, and wakeAt the earliest time at which it needs another.
	now, wakeAt time.Time
	// heardAt is the processing time at which the task was opened or last had a record, and reached is what it had finished when it ended.
	heardAt time.Time
	reached progress.Ranges
	// decoding says that the record at offset is being decoded, and stamping that this has got as far as its event time.
	decoding, stamping bool
	offset             int64
	report             graph.Report
}

// splitState is a split and how far it has been read.
type splitState[T any] struct {
	// The ID of Split is the part that is shown, and key is the whole.
	Split
	key string
	lead
	reader SplitReader[T]
	clock  *eventtime.Clock
	// silentSince is the processing time since which Read has had nothing, or zero.
	silentSince time.Time
	idle, ended bool
	backlog     int64
	// dropped counts the late records that no side output has taken, and warnAt is the earliest time for the next warning of them.
	dropped int64
	warnAt  time.Time
	// position is the latest that is known, and saved is the split's entry in the last snapshot.
	position, saved []byte
}

func newSourceHead[T any](t *task, spec *sourceSpec[T]) *sourceHead[T] {
	main := spec.out.out
	h := &sourceHead[T]{sourceSpec: spec, task: t, timed: main.timed, emit: emitter(t, spec.out), splits: map[string]*splitState[T]{}}
	h.findEdges(main)
	h.aligned = h.timed && len(h.keyedEdges) > 0
	if main.late != nil && !spec.lateByWindow && h.admits == nil {
		h.keyedEdges, h.sinkEdges = nil, nil
	}
	if main.late != nil {
		h.emitLate = emitter(t, Stream[T]{main.late})
	}
	if main.rejected != nil {
		h.emitRejected = emitter(t, Stream[BadRecord]{main.rejected})
	}
	h.output, h.budget, h.batchLength = Output[T]{source: h, length: 1}, 1, batchLength[T]()
	return h
}

func (h *sourceHead[T]) wrap(action string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("source %q: %s: %w", h.task.name, action, err)
}

func (h *sourceHead[T]) Process(int, graph.Batch) error { return nil }

func (h *sourceHead[T]) Step(inherited progress.Ranges) (graph.Status, error) {
	h.now, h.wakeAt = h.task.Now(), time.Time{}
	if h.unanchored {
		var status graph.Status
		if h.savedTask == nil {
			status.Dirty = h.task.Memory() + 1 // which starts a checkpoint
		}
		return status, nil
	}
	if err := h.discover(inherited); err != nil {
		return graph.Status{}, err
	}
	before := h.report.In
	more, err := h.readSome()
	if err != nil {
		return graph.Status{}, err
	}
	h.pace(h.report.In - before)
	status := graph.Status{Idle: h.advance(h.vet(inherited)), More: more, Reached: h.reached, Pace: h.ownPace()}
	status.Waiting = status.Idle && h.waiting()
	status.Finished, status.WakeAt = h.stated, h.wakeAt
	return status, nil
}

// pace sets the length of the next step from the speed of this one. No barrier can pass during a step, so steps begin with one record, and
// stay short if the operators behind the source are slow or multiply their records.
func (h *sourceHead[T]) pace(read int64) {
	if read == 0 {
		return
	}
	budget := int64(min(stepGrowth*h.budget, stepRecords))
	if h.task.slow {
		budget = min(budget, slowBatch)
	}
	if took := h.task.Now().Sub(h.now); took > 0 {
		budget = min(budget, read*int64(stepTime)/int64(took))
	}
	h.budget = int(max(budget, 1))
	h.output.length = min(h.batchLength, h.budget)
}

func (h *sourceHead[T]) wakeBy(t time.Time) {
	if h.wakeAt.IsZero() || t.Before(h.wakeAt) {
		h.wakeAt = t
	}
}

// readSome reads the splits in turn until none has records or the step is long enough, and reports whether there may be more.
func (h *sourceHead[T]) readSome() (more bool, err error) {
	budget := h.budget
	horizon := h.horizon()
	shared := h.sharedHorizon()
	yielded := false
	for empty := 0; empty < len(h.live); {
		if budget <= 0 {
			return true, nil
		}
		h.turn %= len(h.live)
		s := h.live[h.turn]
		if s.yields(horizon, shared) {
			h.turn++
			empty++
			yielded = true
			continue
		}
		count, err := h.read(s)
		s.delivered(count, h.now)
		switch {
		case err != nil:
			return false, err
		case s.ended:
			if err := h.end(s); err != nil {
				return false, err
			}
			h.live = slices.Delete(h.live, h.turn, h.turn+1)
		case count == 0:
			h.silent(s)
			h.turn, empty = h.turn+1, empty+1
			continue
		default:
			h.turn++
		}
		empty, budget = 0, budget-max(count, stepRecords/stepReads)
	}
	return yielded && h.horizon() != horizon, nil
}

// read calls a split's Read once, and returns the number of records that it added or rejected.
func (h *sourceHead[T]) read(s *splitState[T]) (count int, err error) {
	defer func() {
		if recovered := recover(); recovered != nil {
			where := fmt.Sprintf("split %q", s.ID)
			if h.decoding {
				where += fmt.Sprintf(", offset %d", h.offset)
			}
			var record any
			if h.stamping {
				record = h.output.values[len(h.output.values)-1]
			}
			err = fmt.Errorf("%s: %w", where, panicError(h.task.name, record, recovered))
		}
	}()
	if s.idle {
		s.clock.Declare(h.stated)
	}
	out := &h.output
	out.split, out.taken = s, 0
	if err := s.reader.Read(out); err != nil && out.err == nil {
		return 0, h.wrap(fmt.Sprintf("read split %q", s.ID), err)
	}
	if out.pass(); out.taken > 0 {
		h.heard(s)
	}
	h.report.In += int64(out.taken)
	return out.taken, out.err
}

// accept passes on records that were read, except for the late ones.
func (h *sourceHead[T]) accept(s *splitState[T], values []T, times []int64) error {
	if !h.timed {
		return h.emit(values, times)
	}
	if h.timeOf != nil && h.output.stamped < len(values) {
		if err := h.stamp(values, times); err != nil {
			return err
		}
	}
	now, future := h.now.UnixMilli(), s.clock.Future
	kept := s.clock.Admit(times, now)
	for next := kept; next < len(values); {
		if keep, err := h.behind(s, values[next:next+1], times[next:next+1]); err != nil {
			return err
		} else if keep {
			values[kept], times[kept] = values[next], times[next]
			kept++
		}
		next++
		count := s.clock.Admit(times[next:], now)
		copy(values[kept:], values[next:next+count])
		copy(times[kept:], times[next:next+count])
		kept, next = kept+count, next+count
	}
	if future == 0 && s.clock.Future > 0 {
		h.warnOfJump(s)
	}
	h.report.Future += s.clock.Future - future
	if err := h.emit(values[:kept], times[:kept]); err != nil || h.emitLate == nil {
		return err
	}
	return h.late.drain(h.emitLate)
}

// warnOfJump shows the split's event time, because that is the wrong one if an earlier record lacked its time and so got the year 1970.
func (h *sourceHead[T]) warnOfJump(s *splitState[T]) {
	fields := []zap.Field{zap.String("split", s.ID)}
	if t := s.clock.Watermark(); t != progress.Start {
		fields = append(fields, zap.Time("event_time", time.UnixMilli(t).UTC()))
	}
	h.task.Log().Warn("a record is too far ahead to advance event time; its time or an earlier record's may be wrong, or MaxJump too small", fields...)
}

func (h *sourceHead[T]) stamp(values []T, times []int64) error {
	h.stamps = slices.Grow(h.stamps[:0], len(values))[:len(values)]
	if err := applyEach(h.task.name, h.timeOf, values, h.stamps); err != nil {
		return err
	}
	for i := range h.stamps {
		times[i] = h.stamps[i].UnixMilli()
	}
	// These records were not added by Output.Decode, so they cannot be rejected with their offsets. One of each batch is enough for a warning.
	if len(h.stamps) > 0 && h.stamps[0].IsZero() && !h.warnedOfZero {
		h.warnedOfZero = true
		h.task.Log().Warn("a record's event time is the zero time; its field may be missing from the input, or have another name there",
			zap.String("split", h.output.split.ID))
	}
	if len(times) > 0 && nearEpoch(times[0]) {
		h.doubtEmitted()
	}
	return nil
}

func (h *sourceHead[T]) reject(bad BadRecord, reason error) error {
	h.report.Rejected++
	if h.emitRejected != nil {
		return h.emitRejected([]BadRecord{bad}, []int64{0})
	}
	return Halt(fmt.Errorf("source %q: the record at offset %d of split %q cannot be decoded: %w; the record is %q; use dataflow.Rejected to "+
		"set such records aside", h.task.name, bad.Offset, bad.Split, reason, abbreviate(string(bad.Data))))
}

func (h *sourceHead[T]) Describe(into *graph.Report) {
	*into = h.report
	for _, s := range h.live {
		backlog := s.backlog
		if reporter, ok := s.reader.(BacklogReporter); ok {
			backlog = reporter.Backlog()
		}
		into.Splits = append(into.Splits, graph.Split{ID: s.ID, Frontier: max(s.clock.Watermark(), h.stated.Frontier()), Backlog: backlog, Idle: s.idle})
	}
	for _, id := range h.recent {
		into.Splits = append(into.Splits, graph.Split{ID: id, Frontier: progress.End, Ended: true})
	}
}

func (h *sourceHead[T]) Close() error {
	h.background.close()
	if h.reader == nil {
		return nil
	}
	return h.wrap("close", h.reader.Close())
}
