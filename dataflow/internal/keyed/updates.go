// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements windows that have early and late results.
//
// Each key has an accumulator for each of its windows, which stays until the allowed lateness has passed. All results of a window have its
// last millisecond as their time, so the frontier of the output is behind that of the input by the allowed lateness.

import (
	"context"
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/codec"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Firing has the delay of early results, or 0 for none, and the allowed lateness.
type Firing struct{ Early, Lateness int64 }

// Timing says when a result was emitted.
type Timing uint8

// The timings of results.
const (
	Early Timing = iota
	OnTime
	Late
)

// Revision is one of a window's results. Number counts them from 1.
type Revision struct {
	Window progress.Range
	Timing Timing
	Number int64
}

type revisedWindow[A any] struct {
	end, results int64
	// complete says that the window has had its result on time, or has begun too late for one.
	complete bool
	// changed says that the window has records that no early result has shown.
	changed bool
	acc     [1]A
}

// revisedWindows is the state of one key. open is sorted by end. earlyAt is the processing time of the next early results, if any are due.
type revisedWindows[A any] struct {
	open    codec.List[revisedWindow[A]]
	earlyAt int64
	due     bool
}

// updates is the operator.
type updates[K comparable, T, A, O any] struct {
	*perKey[K, revisedWindows[A]]
	lanes  foldLanes[K, T, A]
	shape  Shape
	firing Firing
	fold   Fold[T, A]
	result func(key K, r Revision, acc *A) O
	out    Buffer[O]
	at     [1]slot
	copied [1]A
	buffer []byte
	err    error
	// completeBefore is a time before which all windows have had their result on time.
	completeBefore int64
}

// Updates plans an aggregate with early and late results. The other arguments are those of Aggregate.
func Updates[K comparable, T, A, O any](
	s *Stage[K], key func(T) K, shape Shape, firing Firing, kind string, fold Fold[T, A], result func(key K, r Revision, acc *A) O,
) (Input[T], Plan[O]) {
	lanes, states := newFoldLanes(s, fold), codecOf[revisedWindows[A]](s)
	converts[revisedWindows[A], revisedWindows[firstType]](s, convertKeys)
	in := lanes.input(key, fold, nil)
	in.Admits = func(t int64, finished progress.Ranges) bool {
		return checkTime(t) == nil && shape.endOf(shape.lastStart(t))+firing.Lateness > finished.Frontier()
	}
	return in, Plan[O]{
		StateType: fmt.Sprintf("updates/1; %v; key %s; %s %s", shape, s.keys.Signature, kind, lanes.partials.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			o := &updates[K, T, A, O]{lanes: lanes, shape: shape, firing: firing, fold: fold, result: result, out: Buffer[O]{To: out}}
			o.perKey = newPerKey(c, s, states, o)
			o.takesLate = true
			o.completeBefore = progress.Start
			return o
		},
	}
}

// Open also compares a calendar in a fixed zone with the windows of one key.
func (o *updates[K, T, A, O]) Open(ctx context.Context) error {
	if err := o.perKey.Open(ctx); err != nil || !o.shape.calendar.isFixed() {
		return err
	}
	var sample revisedWindows[A]
	err := restore(o.context, func(key, value []byte) error {
		if key[0] != keyPrefix || !sample.open.Empty() {
			return nil
		}
		state, err := decodeTimes(value, new(dueTimes)[:])
		if err != nil {
			return err
		}
		return atEnd(o.states.Decode(state, &sample))
	})
	if err != nil || sample.open.Empty() {
		return err
	}
	return o.shape.calendar.checkBoundary(o.stage.name, sample.open.First().end)
}

func (o *updates[K, T, A, O]) Process(_ int, b graph.Batch) error {
	o.now = o.context.Now().UnixMilli()
	if rows := o.lanes.partials.rowsOf(b); rows != nil {
		return eachRow(o.perKey, rows, func(i int, s *revisedWindows[A]) {
			o.add(rows.keys[i], s, rows.times[i], func(acc []A) { o.fold.merge(acc, o.at[:], o.copyOf(&rows.values[i]), nil) })
		})
	}
	if rows := o.lanes.records.rowsOf(b); rows != nil {
		return eachRow(o.perKey, rows, func(i int, s *revisedWindows[A]) {
			o.add(rows.keys[i], s, rows.times[i], func(acc []A) { o.fold.add(acc, o.at[:], rows.values[i:i+1], rows.times[i:i+1]) })
		})
	}
	return foreignBatch(b)
}

// copyOf returns a copy of an accumulator, which a user's function may change. It is valid until the next call.
func (o *updates[K, T, A, O]) copyOf(acc *A) []A {
	switch c := o.lanes.partials.values; {
	case c.Flat:
		o.copied[0] = *acc
	case o.fold.clone != nil:
		o.copied[0] = o.fold.clone(*acc)
	default:
		var err error
		if o.buffer, err = c.Append(o.buffer[:0], acc); err == nil {
			err = atEnd(c.Decode(o.buffer, &o.copied[0]))
		}
		if err != nil && o.err == nil {
			o.err = fmt.Errorf("copy an accumulator: %w", err)
		}
	}
	return o.copied[:]
}

// add folds a record of the time t into those of its windows that still take records. A window whose results could be behind the output's
// frontier takes none, which matters after an upgrade has raised the lateness.
func (o *updates[K, T, A, O]) add(key K, s *revisedWindows[A], t int64, fold func(acc []A)) {
	taken := false
	for end, last := o.shape.nextEnd(t), o.shape.endOf(o.shape.lastStart(t)); end <= last; end = o.shape.nextEnd(end) {
		if end+o.firing.Lateness <= o.input || end <= o.output {
			continue
		}
		place := s.open.SearchBack(func(w *revisedWindow[A]) bool { return w.end >= end })
		w := s.open.At(place)
		if o.at[0], taken = 0, true; w == nil || w.end != end {
			w, o.at[0] = s.open.Insert(place, revisedWindow[A]{end: end, complete: end <= o.input}), freshSlot
		}
		if fold(w.acc[:]); w.complete {
			o.emit(key, w, Late)
		} else if w.changed = true; o.firing.Early > 0 && !s.due {
			s.due, s.earlyAt = true, o.now+o.firing.Early
		}
	}
	if !taken {
		o.late++
	}
}

func (o *updates[K, T, A, O]) emit(key K, w *revisedWindow[A], timing Timing) {
	w.results, w.changed = w.results+1, false
	r := Revision{progress.Range{From: o.shape.startOf(w.end), To: w.end}, timing, w.results}
	o.out.Add(o.result(key, r, &o.copyOf(&w.acc[0])[0]), w.end-1)
}

// firstIncomplete returns the place of the first window that is not complete. Complete windows precede the others, except for one that has
// begun late while an earlier one waited for its timer. The search skips those that are only kept for late records.
func (o *updates[K, T, A, O]) firstIncomplete(open *codec.List[revisedWindow[A]]) codec.Place {
	p := open.SearchBack(func(w *revisedWindow[A]) bool { return w.end > o.completeBefore })
	for w := open.At(p); w != nil && w.complete; w = open.At(p) {
		p = open.Next(p)
	}
	return p
}

func (o *updates[K, T, A, O]) due(s *revisedWindows[A]) (event, processing int64, empty bool) {
	if s.open.Empty() {
		return progress.End, progress.End, true
	}
	event, processing = s.open.First().end-1+o.firing.Lateness, progress.End
	if w := s.open.At(o.firstIncomplete(&s.open)); w != nil {
		event = min(event, w.end-1)
	}
	if s.due {
		processing = s.earlyAt
	}
	return event, processing, false
}

func (o *updates[K, T, A, O]) fire(key K, s *revisedWindows[A], c clock, t int64) {
	if c == eventClock { // Timers fire in the order of their times.
		o.completeBefore = max(o.completeBefore, t)
	}
	p := o.firstIncomplete(&s.open)
	switch w := s.open.At(p); {
	case c == processingClock:
		for s.due = false; w != nil; w = s.open.At(p) {
			if p = s.open.Next(p); w.changed {
				o.emit(key, w, Early)
			}
		}
	case w != nil && w.end-1 == t:
		w.complete = true
		o.emit(key, w, OnTime)
	default:
		s.open.Delete(codec.Place{})
	}
}

func (o *updates[K, T, A, O]) frontier(input, reminder int64) int64 {
	t := min(input, reminder)
	o.completeBefore = max(o.completeBefore, t)
	if t < -rangeLimit || t > rangeLimit {
		return t
	}
	return t - o.firing.Lateness
}

func (o *updates[K, T, A, O]) flush() error {
	if o.err != nil {
		return o.err
	}
	return o.out.Flush()
}
