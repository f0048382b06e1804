// SPDX-License-Identifier: Apache-2.0

package keyed

// This file joins records with the row that a table had at their event time.
//
// The left side of a key's state has the records whose time is not complete. The right side has the row that is current at the frontier,
// and all later ones. A deletion is a row too, so that a late change from before it has no effect. It is forgotten after deletionMemory.

import (
	"context"
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// deletionMemory is a day of event time.
const deletionMemory = 24 * 60 * 60 * 1000

type tableJoin[K comparable, L, R, O any] struct {
	*perKey[K, timedSides[L, R]]
	records *lane[K, L]
	rows    *lane[K, R]
	deletes func(R) bool
	join    func(L, *R) O
	out     Buffer[O]
	// forgotten is a time that no forgotten deletion follows.
	forgotten int64
	// doubtKey is that of the last change that may have brought a deleted row back, and doubtAt is the processing time of its arrival.
	doubtKey K
	doubtAt  time.Time
}

// TableJoin plans a join of each record with the latest row that is not later. join receives a copy of it, or nil if there is none or if
// it is a deletion. A row is never too late. deletes may be nil.
func TableJoin[K comparable, L, R, O any](
	s *Stage[K], recordKey func(L) K, rowKey func(R) K, deletes func(R) bool, join func(L, *R) O,
) (Input[L], Input[R], Plan[O]) {
	records, rows, states := newLane[L](s, recordBatch), newLane[R](s, recordBatch), codecOf[timedSides[L, R]](s)
	converts[timedSides[L, R], timedSides[firstType, secondType]](s, convertKeys)
	changes := recordInput(rows, rowKey, toFrontier)
	changes.Admits = AdmitsAll
	return recordInput(records, recordKey, toFrontier), changes, Plan[O]{
		StateType: fmt.Sprintf("table join/1; key %s; left %s; right %s", s.keys.Signature, records.values.Signature, rows.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			j := &tableJoin[K, L, R, O]{records: records, rows: rows, deletes: deletes, join: join, out: Buffer[O]{To: out}}
			j.perKey = newPerKey(c, s, states, j)
			return j
		},
	}
}

// AdmitsAll is the Input.Admits of an input for which no record is too late.
func AdmitsAll(t int64, _ progress.Ranges) bool { return checkTime(t) == nil }

func (j *tableJoin[K, L, R, O]) Open(ctx context.Context) error {
	err := j.perKey.Open(ctx)
	if j.forgotten = progress.Start; j.deletes != nil && j.input != progress.Start {
		j.forgotten = j.input - deletionMemory
	}
	return err
}

func (j *tableJoin[K, L, R, O]) isDeletion(row R) bool { return j.deletes != nil && j.deletes(row) }

func (j *tableJoin[K, L, R, O]) Process(input int, b graph.Batch) error {
	j.takesLate = input == 1
	if rows := j.records.rowsOf(b); input == 0 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) { insertByTime(&s.left, Stamped[L]{rows.times[i], rows.values[i]}) })
	}
	if rows := j.rows.rowsOf(b); input == 1 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) { j.change(rows.keys[i], s, rows.times[i], rows.values[i]) })
	}
	return foreignBatch(b)
}

func (j *tableJoin[K, L, R, O]) change(key K, s *timedSides[L, R], t int64, row R) {
	if t < j.forgotten && (s.right.Empty() || s.right.First().time >= j.input) && !j.isDeletion(row) {
		j.doubtKey, j.doubtAt = key, j.context.Now()
	}
	insertByTime(&s.right, Stamped[R]{t, row})
}

func (j *tableJoin[K, L, R, O]) Describe(into *graph.Report) {
	if j.perKey.Describe(into); !j.doubtAt.IsZero() && j.context.Now().Sub(j.doubtAt) < time.Minute {
		into.Warning = fmt.Sprintf("a change that is more than a day late has added a row for the key %.100s. Deletions are remembered for a day, "+
			"so a newer one may have been undone; give the table's source a longer IdleAfter or more time for records out of order", fmt.Sprint(j.doubtKey))
	}
}

// obsoleteAt returns the time from which the first row is no longer needed, or progress.End.
func (j *tableJoin[K, L, R, O]) obsoleteAt(rows *codec.List[Stamped[R]]) int64 {
	if rows.Empty() {
		return progress.End
	}
	if next := rows.At(rows.Next(codec.Place{})); next != nil {
		return next.time
	}
	if first := rows.First(); j.isDeletion(first.value) {
		return first.time + deletionMemory
	}
	return progress.End
}

func (j *tableJoin[K, L, R, O]) due(s *timedSides[L, R]) (event, processing int64, empty bool) {
	if event = j.obsoleteAt(&s.right); !s.left.Empty() {
		event = min(event, s.left.First().time)
	}
	return event, progress.End, s.left.Empty() && s.right.Empty()
}

func (j *tableJoin[K, L, R, O]) fire(_ K, s *timedSides[L, R], _ clock, t int64) {
	for j.obsoleteAt(&s.right) <= t {
		at := s.right.First().time
		if s.right.Delete(codec.Place{}); s.right.Empty() {
			j.forgotten = max(j.forgotten, at)
		}
	}
	eachWithin(&s.left, t, t, func(record *Stamped[L]) {
		var row *R
		if !s.right.Empty() && s.right.First().time <= t && !j.isDeletion(s.right.First().value) {
			row = new(s.right.First().value)
		}
		defer blamePair(&record.value, &row)
		j.out.Add(j.join(record.value, row), t)
	})
	dropUpTo(&s.left, t)
}

func (j *tableJoin[K, L, R, O]) frontier(input, reminder int64) int64 { return min(input, reminder) }

func (j *tableJoin[K, L, R, O]) flush() error { return j.out.Flush() }
