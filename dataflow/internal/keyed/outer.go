// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements outer joins. They have a result for each left record without a partner, and a full join also for each right one.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

func outerKind(full bool) string {
	if full {
		return "full"
	}
	return "left"
}

// OuterWindowJoin is like WindowJoin. join receives copies of the records, and nil for a missing one.
func OuterWindowJoin[K comparable, L, R, O any](
	s *Stage[K], leftKey func(L) K, rightKey func(R) K, shape Shape, full bool, join func(progress.Range, *L, *R) O,
) (Input[L], Input[R], Plan[O]) {
	count := func(a *sides[L, R]) uint64 {
		if len(a.left) == 0 && !full {
			return 0
		}
		return uint64(max(len(a.left), 1)) * uint64(max(len(a.right), 1))
	}
	result := func(_ K, window progress.Range, a *sides[L, R], n uint64) O {
		width := uint64(max(len(a.right), 1))
		l, r := copyAt(a.left, n/width), copyAt(a.right, n%width)
		defer blamePair(&l, &r)
		return join(window, l, r)
	}
	return planWindowJoin(s, leftKey, rightKey, shape, outerKind(full)+" window join", count, result)
}

func copyAt[T any](records []T, i uint64) *T {
	if len(records) == 0 {
		return nil
	}
	return new(records[i])
}

// candidate is a record of an outer interval join.
type candidate[T any] struct {
	record  T
	matched bool
}

// outerIntervalJoin is like intervalJoin. It emits a record without a partner when it deletes it.
type outerIntervalJoin[K comparable, L, R, O any] struct {
	*perKey[K, timedSides[candidate[L], candidate[R]]]
	left         *lane[K, L]
	right        *lane[K, R]
	lower, upper int64
	full         bool
	join         func(*L, *R) O
	out          Buffer[O]
}

// OuterIntervalJoin is like IntervalJoin. join receives copies of the records, and nil for a missing one.
func OuterIntervalJoin[K comparable, L, R, O any](
	s *Stage[K], leftKey func(L) K, rightKey func(R) K, lower, upper int64, full bool, join func(*L, *R) O,
) (Input[L], Input[R], Plan[O]) {
	left, right, states := newLane[L](s, recordBatch), newLane[R](s, recordBatch), codecOf[timedSides[candidate[L], candidate[R]]](s)
	converts[timedSides[candidate[L], candidate[R]], timedSides[candidate[firstType], candidate[secondType]]](s, convertKeys)
	return recordInput(left, leftKey, toFrontier), recordInput(right, rightKey, toFrontier), Plan[O]{
		StateType: fmt.Sprintf("%s interval join/1; from %d to %d; key %s; left %s; right %s",
			outerKind(full), lower, upper, s.keys.Signature, left.values.Signature, right.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			j := &outerIntervalJoin[K, L, R, O]{left: left, right: right, lower: lower, upper: upper, full: full, join: join, out: Buffer[O]{To: out}}
			j.perKey = newPerKey(c, s, states, j)
			return j
		},
	}
}

func (j *outerIntervalJoin[K, L, R, O]) Process(input int, b graph.Batch) error {
	if rows := j.left.rowsOf(b); input == 0 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[candidate[L], candidate[R]]) {
			meet(&s.left, &s.right, rows.values[i], rows.times[i], j.lower, j.upper, func(l L, r R, t int64) { j.out.Add(j.join(&l, &r), t) })
		})
	}
	if rows := j.right.rowsOf(b); input == 1 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[candidate[L], candidate[R]]) {
			meet(&s.right, &s.left, rows.values[i], rows.times[i], -j.upper, -j.lower, func(r R, l L, t int64) { j.out.Add(j.join(&l, &r), t) })
		})
	}
	return foreignBatch(b)
}

// meet pairs a record of the time t with the others that are from lower to upper after it, and adds it to its own side.
func meet[T, U any](
	own *codec.List[Stamped[candidate[T]]], others *codec.List[Stamped[candidate[U]]], record T, t, lower, upper int64, pair func(T, U, int64),
) {
	matched := false
	eachWithin(others, t+lower, t+upper, func(other *Stamped[candidate[U]]) {
		matched, other.value.matched = true, true
		pair(record, other.value.record, max(t, other.time))
	})
	insertByTime(own, Stamped[candidate[T]]{t, candidate[T]{record, matched}})
}

func (j *outerIntervalJoin[K, L, R, O]) due(s *timedSides[candidate[L], candidate[R]]) (event, processing int64, empty bool) {
	return s.due(j.lower, j.upper)
}

// fire deletes the records whose last possible partner has the time t.
func (j *outerIntervalJoin[K, L, R, O]) fire(_ K, s *timedSides[candidate[L], candidate[R]], _ clock, t int64) {
	eachWithin(&s.left, progress.Start, t-j.upper, func(l *Stamped[candidate[L]]) {
		if !l.value.matched {
			j.out.Add(j.join(new(l.value.record), nil), max(t, l.time))
		}
	})
	eachWithin(&s.right, progress.Start, t+j.lower, func(r *Stamped[candidate[R]]) {
		if j.full && !r.value.matched {
			j.out.Add(j.join(nil, new(r.value.record)), max(t, r.time))
		}
	})
	dropUpTo(&s.left, t-j.upper)
	dropUpTo(&s.right, t+j.lower)
}

func (j *outerIntervalJoin[K, L, R, O]) frontier(input, reminder int64) int64 {
	return min(input, reminder)
}

func (j *outerIntervalJoin[K, L, R, O]) flush() error { return j.out.Flush() }
