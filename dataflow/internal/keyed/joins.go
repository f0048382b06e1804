// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements windowed joins and interval joins.

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// sides has the records of one key from both inputs.
type sides[L, R any] struct {
	left  []L
	right []R
}

// blamePair adds a pair of records to a panic. It must itself be the deferred function.
func blamePair[L, R any](left *L, right *R) {
	if cause := recover(); cause != nil {
		panic(recordPanic{[]any{*left, *right}, cause})
	}
}

// WindowJoin plans a join over tumbling or sliding windows. It is an aggregate that collects both sides, and has a result for each pair.
func WindowJoin[K comparable, L, R, O any](
	s *Stage[K], leftKey func(L) K, rightKey func(R) K, shape Shape, join func(progress.Range, L, R) O,
) (Input[L], Input[R], Plan[O]) {
	count := func(a *sides[L, R]) uint64 { return uint64(len(a.left)) * uint64(len(a.right)) }
	return planWindowJoin(s, leftKey, rightKey, shape, "window join", count, func(_ K, window progress.Range, a *sides[L, R], n uint64) O {
		l, r := &a.left[n/uint64(len(a.right))], &a.right[n%uint64(len(a.right))]
		defer blamePair(l, r)
		return join(window, *l, *r)
	})
}

// planWindowJoin plans a join whose count and result are those of windows.
func planWindowJoin[K comparable, L, R, O any](
	s *Stage[K], leftKey func(L) K, rightKey func(R) K, shape Shape, kind string,
	count func(*sides[L, R]) uint64, result func(K, progress.Range, *sides[L, R], uint64) O,
) (Input[L], Input[R], Plan[O]) {
	left, right, both := newLane[L](s, recordBatch), newLane[R](s, recordBatch), newLane[sides[L, R]](s, partialBatch)
	storesWindows(both, shape)
	converts[sides[L, R], sides[firstType, secondType]](s, s.convertSegments)
	addLeft := func(accs []sides[L, R], at []slot, values []L, _ []int64) {
		for i, s := range at {
			accs[s.index()].left = append(accs[s.index()].left, values[i])
		}
	}
	addRight := func(accs []sides[L, R], at []slot, values []R, _ []int64) {
		for i, s := range at {
			accs[s.index()].right = append(accs[s.index()].right, values[i])
		}
	}
	lefts, rights := recordInput(left, leftKey, shape.round), recordInput(right, rightKey, shape.round)
	lefts.Stragglers, rights.Stragglers = shape.stragglers, shape.stragglers
	return lefts, rights, Plan[O]{
		StateType: fmt.Sprintf("%s/1; %v; key %s; left %s; right %s", kind, shape, s.keys.Signature, left.values.Signature, right.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			w := newWindows(c, both, shape, out)
			w.merge = merging(func(a, b sides[L, R]) sides[L, R] {
				return sides[L, R]{append(a.left, b.left...), append(a.right, b.right...)}
			})
			w.clone = func(a sides[L, R]) sides[L, R] { return sides[L, R]{slices.Clip(a.left), slices.Clip(a.right)} }
			w.count, w.result = count, result
			w.take = func(input int, b graph.Batch) error {
				if rows := left.rowsOf(b); input == 0 && rows != nil {
					return addRows(w, rows, addLeft)
				}
				if rows := right.rowsOf(b); input == 1 && rows != nil {
					return addRows(w, rows, addRight)
				}
				return foreignBatch(b)
			}
			return w
		},
	}
}

// timedSides is the state of one key in an interval join.
type timedSides[L, R any] struct {
	left  codec.List[Stamped[L]]
	right codec.List[Stamped[R]]
}

// intervalJoin keeps the records of each side, sorted by time, until no partner for them can arrive.
type intervalJoin[K comparable, L, R, O any] struct {
	*perKey[K, timedSides[L, R]]
	left         *lane[K, L]
	right        *lane[K, R]
	lower, upper int64
	join         func(L, R) O
	out          Buffer[O]
}

// IntervalJoin plans a join of each left record with the right records whose time is from lower to upper after its own, inclusively.
func IntervalJoin[K comparable, L, R, O any](
	s *Stage[K], leftKey func(L) K, rightKey func(R) K, lower, upper int64, join func(L, R) O,
) (Input[L], Input[R], Plan[O]) {
	left, right, states := newLane[L](s, recordBatch), newLane[R](s, recordBatch), codecOf[timedSides[L, R]](s)
	converts[timedSides[L, R], timedSides[firstType, secondType]](s, convertKeys)
	return recordInput(left, leftKey, toFrontier), recordInput(right, rightKey, toFrontier), Plan[O]{
		StateType: fmt.Sprintf("interval join/1; from %d to %d; key %s; left %s; right %s",
			lower, upper, s.keys.Signature, left.values.Signature, right.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			j := &intervalJoin[K, L, R, O]{left: left, right: right, lower: lower, upper: upper, join: join, out: Buffer[O]{To: out}}
			j.perKey = newPerKey(c, s, states, j)
			return j
		},
	}
}

func (j *intervalJoin[K, L, R, O]) Process(input int, b graph.Batch) error {
	if rows := j.left.rowsOf(b); input == 0 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) {
			t := rows.times[i]
			eachWithin(&s.right, t+j.lower, t+j.upper, func(r *Stamped[R]) {
				j.out.Add(j.join(rows.values[i], r.value), max(t, r.time))
			})
			insertByTime(&s.left, Stamped[L]{t, rows.values[i]})
		})
	}
	if rows := j.right.rowsOf(b); input == 1 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *timedSides[L, R]) {
			t := rows.times[i]
			eachWithin(&s.left, t-j.upper, t-j.lower, func(l *Stamped[L]) {
				j.out.Add(j.join(l.value, rows.values[i]), max(t, l.time))
			})
			insertByTime(&s.right, Stamped[R]{t, rows.values[i]})
		})
	}
	return foreignBatch(b)
}

// eachWithin visits the records whose times are from first to last, inclusively.
func eachWithin[T any](records *codec.List[Stamped[T]], first, last int64, visit func(*Stamped[T])) {
	for p := records.Search(func(r *Stamped[T]) bool { return r.time >= first }); ; p = records.Next(p) {
		r := records.At(p)
		if r == nil || r.time > last {
			return
		}
		visit(r)
	}
}

func insertByTime[T any](records *codec.List[Stamped[T]], record Stamped[T]) {
	records.Insert(records.Search(func(r *Stamped[T]) bool { return r.time > record.time }), record)
}

func dropUpTo[T any](records *codec.List[Stamped[T]], t int64) {
	for !records.Empty() && records.First().time <= t {
		records.Delete(codec.Place{})
	}
	if records.Empty() {
		*records = codec.List[Stamped[T]]{}
	}
}

func (j *intervalJoin[K, L, R, O]) due(s *timedSides[L, R]) (event, processing int64, empty bool) {
	return s.due(j.lower, j.upper)
}

// due returns the earliest time that the last possible partner of a record can have.
func (s *timedSides[L, R]) due(lower, upper int64) (event, processing int64, empty bool) {
	event = progress.End
	if !s.left.Empty() {
		event = s.left.First().time + upper
	}
	if !s.right.Empty() {
		event = min(event, s.right.First().time-lower)
	}
	return event, progress.End, s.left.Empty() && s.right.Empty()
}

func (j *intervalJoin[K, L, R, O]) fire(_ K, s *timedSides[L, R], _ clock, _ int64) {
	complete := min(j.input, rangeLimit) - 1
	dropUpTo(&s.left, complete-j.upper)
	dropUpTo(&s.right, complete+j.lower)
}

// frontier is that of the input, because a result is no earlier than the record that completes it. The task ends only when it has
// deleted its records, so that the last checkpoint of a job leaves none in the store.
func (j *intervalJoin[K, L, R, O]) frontier(input, reminder int64) int64 {
	if input == progress.End && reminder != progress.End {
		return j.output
	}
	return input
}

func (j *intervalJoin[K, L, R, O]) flush() error { return j.out.Flush() }
