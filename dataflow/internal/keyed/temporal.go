// SPDX-License-Identifier: Apache-2.0

package keyed

// This file joins records with the row that a table had at their event time.
//
// The left side of a key's state has the records whose time is not complete. The right side has the row that is current at the frontier,
// unless that is a deletion, and all later ones.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

type tableJoin[K comparable, L, R, O any] struct {
	*perKey[K, timedSides[L, R]]
	records *lane[K, L]
	rows    *lane[K, R]
	deletes func(R) bool
	join    func(L, *R) O
	out     Buffer[O]
}

// TableJoin plans a join of each record with the latest row that is not later. join receives a copy of it, or nil if there is none or if
// it is a deletion. A row is never too late.
func TableJoin[K comparable, L, R, O any](
	s *Stage[K], recordKey func(L) K, rowKey func(R) K, deletes func(R) bool, join func(L, *R) O,
) (Input[L], Input[R], Plan[O]) {
	records, rows, states := newLane[L](s, recordBatch), newLane[R](s, recordBatch), codecOf[timedSides[L, R]](s)
	converts[timedSides[L, R], timedSides[firstType, secondType]](s, convertKeys)
	changes := recordInput(rows, rowKey, toFrontier)
	changes.Admits = func(t int64, _ progress.Ranges) bool { return checkTime(t) == nil }
	return recordInput(records, recordKey, toFrontier), changes, Plan[O]{
		StateType: fmt.Sprintf("table join/1; key %s; left %s; right %s", s.keys.Signature, records.values.Signature, rows.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			j := &tableJoin[K, L, R, O]{records: records, rows: rows, deletes: deletes, join: join, out: Buffer[O]{To: out}}
			j.perKey = newPerKey(c, s, states, j)
			return j
		},
	}
}

func (j *tableJoin[K, L, R, O]) Process(input int, b graph.Batch) error {
	j.takesLate = input == 1
	if rows := j.records.rowsOf(b); input == 0 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) { insertByTime(&s.left, Stamped[L]{rows.times[i], rows.values[i]}) })
	}
	if rows := j.rows.rowsOf(b); input == 1 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) { insertByTime(&s.right, Stamped[R]{rows.times[i], rows.values[i]}) })
	}
	return foreignBatch(b)
}

// obsoleteAt returns the time from which the first row is no longer needed, or progress.End.
func (j *tableJoin[K, L, R, O]) obsoleteAt(rows *codec.List[Stamped[R]]) int64 {
	if rows.Empty() {
		return progress.End
	}
	if first := rows.First(); j.deletes(first.value) {
		return first.time
	}
	if next := rows.At(rows.Next(codec.Place{})); next != nil {
		return next.time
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
		s.right.Delete(codec.Place{})
	}
	eachWithin(&s.left, t, t, func(record *Stamped[L]) {
		var row *R
		if !s.right.Empty() && s.right.First().time <= t {
			row = new(s.right.First().value)
		}
		defer blamePair(&record.value, &row)
		j.out.Add(j.join(record.value, row), t)
	})
	dropUpTo(&s.left, t)
}

func (j *tableJoin[K, L, R, O]) frontier(input, reminder int64) int64 { return min(input, reminder) }

func (j *tableJoin[K, L, R, O]) flush() error { return j.out.Flush() }
