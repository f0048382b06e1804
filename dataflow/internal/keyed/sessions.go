// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements session windows.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// session extends from its first record to the gap after its last. A record at its end still joins it, as in Flink, so it fires when the
// frontier has passed its end.
type session[A any] struct {
	start, end int64
	acc        [1]A
}

// sessions is the operator. The state of a key is its open sessions, sorted by time.
type sessions[K comparable, T, A, O any] struct {
	*perKey[K, codec.List[session[A]]]
	lanes  foldLanes[K, T, A]
	gap    int64
	fold   Fold[T, A]
	result func(key K, window progress.Range, acc *A) O
	out    Buffer[O]
	at     [1]slot
}

// Sessions plans an aggregate over the runs of a key's records that are at most gap apart. The other arguments are those of Aggregate.
func Sessions[K comparable, T, A, O any](
	s *Stage[K], key func(T) K, gap int64, kind string, fold Fold[T, A], result func(key K, window progress.Range, acc *A) O,
) (Input[T], Plan[O]) {
	lanes, states := newFoldLanes(s, fold), codecOf[codec.List[session[A]]](s)
	converts[codec.List[session[A]], codec.List[session[firstType]]](s, convertKeys)
	return lanes.input(key, fold, nil), Plan[O]{
		StateType: fmt.Sprintf("sessions/1; gap %d; key %s; %s %s", gap, s.keys.Signature, kind, lanes.partials.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			o := &sessions[K, T, A, O]{lanes: lanes, gap: gap, fold: fold, result: result, out: Buffer[O]{To: out}}
			o.perKey = newPerKey(c, s, states, o)
			return o
		},
	}
}

func (o *sessions[K, T, A, O]) Process(_ int, b graph.Batch) error {
	if rows := o.lanes.partials.rowsOf(b); rows != nil {
		return eachRow(o.perKey, rows, func(i int, open *codec.List[session[A]]) {
			o.fold.merge(o.extend(open, rows.times[i]), o.at[:], rows.values[i:i+1], nil)
		})
	}
	if rows := o.lanes.records.rowsOf(b); rows != nil {
		return eachRow(o.perKey, rows, func(i int, open *codec.List[session[A]]) {
			o.fold.add(o.extend(open, rows.times[i]), o.at[:], rows.values[i:i+1], rows.times[i:i+1])
		})
	}
	return foreignBatch(b)
}

// extend makes a session include the time t, returns its accumulator, and sets o.at to the slot of that.
func (o *sessions[K, T, A, O]) extend(open *codec.List[session[A]], t int64) []A {
	reaches := func(s *session[A]) bool { return s.end >= t }
	place, end := open.Search(reaches), t+o.gap
	s := open.At(place)
	if s == nil || s.start > end {
		o.at[0] = freshSlot
		return open.Insert(place, session[A]{start: t, end: end}).acc[:]
	}
	s.start, s.end, o.at[0] = min(s.start, t), max(s.end, end), 0
	place = open.Next(place)
	if next := open.At(place); next != nil && next.start <= end {
		s.end = next.end
		o.fold.merge(s.acc[:], o.at[:], next.acc[:], nil)
		open.Delete(place)
		s = open.At(open.Search(reaches))
	}
	return s.acc[:]
}

func (o *sessions[K, T, A, O]) due(open *codec.List[session[A]]) (event, processing int64, empty bool) {
	if open.Empty() {
		return progress.End, progress.End, true
	}
	return open.First().end, progress.End, false
}

func (o *sessions[K, T, A, O]) fire(key K, open *codec.List[session[A]], _ clock, _ int64) {
	s := open.First()
	o.out.Add(o.result(key, progress.Range{From: s.start, To: s.end}, &s.acc[0]), s.end-1)
	open.Delete(codec.Place{})
}

// frontier is the result time of the earliest session that is open or could still begin.
func (o *sessions[K, T, A, O]) frontier(input, reminder int64) int64 {
	if input != progress.Start && input < rangeLimit {
		input += o.gap - 1
	}
	if reminder != progress.End {
		return min(input, reminder-1)
	}
	return input
}

func (o *sessions[K, T, A, O]) flush() error { return o.out.Flush() }
