// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements windowed joins and interval joins.

import (
	"fmt"
	"slices"
	"sort"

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
	left, right, both := newLane[L](s, recordBatch), newLane[R](s, recordBatch), newLane[sides[L, R]](s, partialBatch)
	storesWindows(both, shape)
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
	return recordInput(left, leftKey, shape.round), recordInput(right, rightKey, shape.round), Plan[O]{
		StateType: fmt.Sprintf("window join/1; %v; key %s; left %s; right %s", shape, s.keys.Signature, left.values.Signature, right.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			w := newWindows(c, both, shape, out)
			w.merge = merging(func(a, b sides[L, R]) sides[L, R] {
				return sides[L, R]{append(a.left, b.left...), append(a.right, b.right...)}
			})
			w.clone = func(a sides[L, R]) sides[L, R] { return sides[L, R]{slices.Clip(a.left), slices.Clip(a.right)} }
			w.count = func(a *sides[L, R]) uint64 { return uint64(len(a.left)) * uint64(len(a.right)) }
			w.result = func(_ K, window progress.Range, a *sides[L, R], n uint64) O {
				l, r := &a.left[n/uint64(len(a.right))], &a.right[n%uint64(len(a.right))]
				defer blamePair(l, r)
				return join(window, *l, *r)
			}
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

// intervalJoin keeps the records of each side, sorted by time, until no partner for them can arrive.
type intervalJoin[K comparable, L, R, O any] struct {
	*perKey[K, sides[Stamped[L], Stamped[R]]]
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
	left, right, states := newLane[L](s, recordBatch), newLane[R](s, recordBatch), codecOf[sides[Stamped[L], Stamped[R]]](s)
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
		return eachRow(j.perKey, rows, func(i int, s *sides[Stamped[L], Stamped[R]]) {
			t := rows.times[i]
			for _, r := range within(s.right, t+j.lower, t+j.upper) {
				j.out.Add(j.join(rows.values[i], r.value), max(t, r.time))
			}
			s.left = insertByTime(s.left, Stamped[L]{t, rows.values[i]})
		})
	}
	if rows := j.right.rowsOf(b); input == 1 && rows != nil {
		return eachRow(j.perKey, rows, func(i int, s *sides[Stamped[L], Stamped[R]]) {
			t := rows.times[i]
			for _, l := range within(s.left, t-j.upper, t-j.lower) {
				j.out.Add(j.join(l.value, rows.values[i]), max(t, l.time))
			}
			s.right = insertByTime(s.right, Stamped[R]{t, rows.values[i]})
		})
	}
	return foreignBatch(b)
}

// countUpTo returns the number of records whose time is t or earlier.
func countUpTo[T any](records []Stamped[T], t int64) int {
	return sort.Search(len(records), func(i int) bool { return records[i].time > t })
}

func within[T any](records []Stamped[T], first, last int64) []Stamped[T] {
	return records[countUpTo(records, first-1):countUpTo(records, last)]
}

func insertByTime[T any](records []Stamped[T], record Stamped[T]) []Stamped[T] {
	return slices.Insert(records, countUpTo(records, record.time), record)
}

func dropUpTo[T any](records []Stamped[T], t int64) []Stamped[T] {
	n := countUpTo(records, t)
	if n == len(records) {
		return nil
	}
	clear(records[:n])
	return records[n:]
}

func (j *intervalJoin[K, L, R, O]) due(s *sides[Stamped[L], Stamped[R]]) (event, processing int64, empty bool) {
	event = progress.End
	if len(s.left) > 0 {
		event = s.left[0].time + j.upper
	}
	if len(s.right) > 0 {
		event = min(event, s.right[0].time-j.lower)
	}
	return event, progress.End, len(s.left)+len(s.right) == 0
}

func (j *intervalJoin[K, L, R, O]) fire(_ K, s *sides[Stamped[L], Stamped[R]], _ clock, _ int64) {
	complete := min(j.input, rangeLimit) - 1
	s.left, s.right = dropUpTo(s.left, complete-j.upper), dropUpTo(s.right, complete+j.lower)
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
