// SPDX-License-Identifier: Apache-2.0

package keyed

// This file implements the operator of tumbling and sliding windows.
//
// A window fires as soon as its own range is complete. It fires in steps, each of which merges one range of orders from the window's panes
// and emits its results. A checkpoint may come between any two steps, so it stores how far the window has come, together with the result
// times that are ready and those that have fired. The panes of a ready window never change, and are removed only after their last window.
// A restored task therefore continues with exactly the results that had not been emitted at the barrier.

import (
	"bytes"
	"cmp"
	"context"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/stateapi"
)

// cursor is the position in the window that is firing.
type cursor struct {
	active bool
	end    int64
	// The orders before from are done. If emitted is not 0, that many results of the orders before to have been emitted.
	from, to, emitted uint64
}

// windows is the operator.
type windows[K comparable, A, O any] struct {
	panes[K, A]
	shape Shape
	// take adds a batch to the panes.
	take func(input int, b graph.Batch) error
	// count returns the number of an accumulator's results. It is nil if that is always 1. result returns one of them.
	count  func(acc *A) uint64
	result func(key K, window progress.Range, acc *A, n uint64) O
	out    Buffer[O]

	// finished is the last argument of Step. ready has the result times of the complete windows, and fired those that have been emitted.
	finished, ready, fired progress.Ranges
	cursor                 cursor
	// stored is the encoding of ready, fired and cursor in the last checkpoint.
	stored []byte
	// merged has the accumulators of the cursor's range, and pending the slots of those that have results left. The first skip of those
	// results have been emitted.
	merged  table[K, A]
	pending []slot
	skip    uint64

	received, late int64
}

func newWindows[K comparable, A, O any](c graph.Context, l *lane[K, A], shape Shape, out graph.Consumer[O]) *windows[K, A, O] {
	w := &windows[K, A, O]{shape: shape}
	w.context, w.lane, w.out.To, w.merged.spread = c, l, out, mergeSpread
	w.stored = w.appendProgress(nil)
	return w
}

// Aggregate plans an aggregate over tumbling or sliding windows. kind names the fold in the StateType. result may change or keep *acc.
func Aggregate[K comparable, T, A, O any](
	s *Stage[K], key func(T) K, shape Shape, kind string, fold Fold[T, A], result func(key K, window progress.Range, acc *A) O,
) (Input[T], Plan[O]) {
	lanes := newFoldLanes(s, fold)
	storesWindows(lanes.partials, shape)
	converts[A, firstType](s, s.convertSegments)
	return lanes.input(key, fold, &shape), Plan[O]{
		StateType: fmt.Sprintf("windows/1; %v; key %s; %s %s", shape, s.keys.Signature, kind, lanes.partials.values.Signature),
		New: func(c graph.Context, out graph.Consumer[O]) Operator {
			w := newWindows(c, lanes.partials, shape, out)
			w.merge, w.clone = fold.merge, fold.clone
			w.result = func(key K, window progress.Range, acc *A, _ uint64) O { return result(key, window, acc) }
			w.take = func(_ int, b graph.Batch) error {
				if rows := lanes.partials.rowsOf(b); rows != nil {
					return addRows(w, rows, fold.merge)
				}
				if rows := lanes.records.rowsOf(b); rows != nil {
					return addRows(w, rows, fold.add)
				}
				return foreignBatch(b)
			}
			return w
		},
	}
}

// addRows folds rows into their panes. Sources hold back late records, so a row can belong to a complete window only if it comes from a
// source that an upgrade has added. It is counted as late, because a second result would have the identity of the first.
func addRows[K comparable, V, A, O any](w *windows[K, A, O], rows *columns[K, V], fold step[V, A]) error {
	for from := 0; from < len(rows.times); {
		if isStraggler(rows.times[from]) {
			addStraggler(w, rows, from, fold)
			from++
			continue
		}
		start, n, err := w.shape.samePane(rows.times[from:])
		if err != nil {
			return err
		}
		if overlaps(w.ready, w.shape.resultsOf(start)) {
			w.late += int64(n)
		} else {
			p := w.pane(start)
			absorb(&p.open.table, rows, from, from+n, fold, &w.at)
			w.updated(p, n)
		}
		from += n
	}
	return nil
}

func (w *windows[K, A, O]) Process(input int, b graph.Batch) (err error) {
	defer rescue(w.lane.stage.blame, &err)
	w.received += int64(b.Len())
	return w.take(input, b)
}

func (w *windows[K, A, O]) Step(finished progress.Ranges) (status graph.Status, err error) {
	defer rescue(w.lane.stage.blame, &err)
	if !finished.Equal(w.finished) {
		w.finished, w.ready = finished, w.ready.Union(w.shape.results(finished))
	}
	for budget := w.lane.stage.limits.step; w.cursor.active || w.nextWindow(); {
		if status.More = budget <= 0; status.More {
			break
		}
		work, err := w.fire()
		if err != nil {
			return status, err
		}
		budget -= work
	}
	// A table that was kept is not dirty again, because another checkpoint would not free its memory.
	status.Finished, status.Dirty = w.fired, max(w.grown, 0)+int64(len(w.obsolete)*len(segmentKey{}))
	return status, w.out.Flush()
}

// nextWindow sets the cursor to the earliest window that is ready and has records, and marks the empty ones before it as fired.
func (w *windows[K, A, O]) nextWindow() bool {
	if w.fired.Equal(w.ready) {
		return false
	}
	for _, x := range w.ready.Intersect(w.fired.Complement()) {
		end := w.firstFilled(w.shape.nextEnd(min(max(x.From, -rangeLimit), rangeLimit)))
		if end != progress.End && end > x.From && end <= x.To {
			w.fired, w.cursor = w.fired.Union(progress.Between(x.From, end-1)), cursor{active: true, end: end}
			return true
		}
		w.fired = w.fired.Union(progress.Ranges{x})
	}
	return false
}

// fire advances the cursor, and returns a measure of the work that it has done.
func (w *windows[K, A, O]) fire() (work int, err error) {
	c := &w.cursor
	first, _ := w.search(w.shape.startOf(c.end))
	last, _ := w.search(c.end)
	ownFirst, ownLast := w.stragglersOf(c.end)
	if len(w.pending) == 0 {
		list := append(w.list[first:last:last], w.list[ownFirst:ownLast]...) //nolint:gocritic // it copies only if there are stragglers
		if err := w.prepare(list); err != nil {
			return 0, err
		}
		work = w.merged.len * len(list)
	}
	work += 1 + w.emit()
	if len(w.pending) > 0 {
		return work, nil
	}
	w.merged.reset()
	if c.from, c.emitted = c.to, 0; c.from == orderEnd {
		end := c.end
		w.fired, *c = w.fired.Union(progress.Between(end-1, end)), cursor{}
		w.remove(first, last, func(start int64) bool {
			results := w.shape.resultsOf(start)
			return w.fired.Covers(results.From, results.To)
		})
		if ownFirst < ownLast {
			ownFirst, ownLast = w.stragglersOf(end)
			w.remove(ownFirst, ownLast, func(int64) bool { return true })
		}
	}
	return work, nil
}

// prepare merges the cursor's range, and lists its slots.
func (w *windows[K, A, O]) prepare(list []*pane[K, A]) error {
	c := &w.cursor
	if c.emitted == 0 {
		c.to = w.rangeEnd(list, c.from)
	}
	for _, p := range list {
		if err := w.gather(&w.merged, p, c.from, c.to); err != nil {
			return err
		}
	}
	w.pending, w.skip = w.merged.between(0, orderEnd, w.pending), c.emitted
	if w.count == nil {
		return nil
	}
	// The results of a join may take several steps. A restored task must list them in the same order to skip the right ones.
	w.pending = slices.DeleteFunc(w.pending, func(i slot) bool { return w.count(&w.merged.values[i]) == 0 })
	var failure error
	slices.SortFunc(w.pending, func(a, b slot) int {
		if order := cmp.Compare(w.merged.orders[a], w.merged.orders[b]); order != 0 {
			return order
		}
		first, errA := w.lane.stage.keys.Append(nil, &w.merged.keys[a])
		second, errB := w.lane.stage.keys.Append(nil, &w.merged.keys[b])
		failure = cmp.Or(failure, errA, errB)
		return bytes.Compare(first, second)
	})
	return failure
}

// emit emits pending results, and returns their number. If each accumulator has one result, it emits them all.
func (w *windows[K, A, O]) emit() (emitted int) {
	window := progress.Range{From: w.shape.startOf(w.cursor.end), To: w.cursor.end}
	keys, accs, i := w.merged.keys, w.merged.values, 0
	defer annotateKey(keys, &i)
	if w.count == nil {
		for _, s := range w.pending {
			i = s.index()
			w.out.Add(w.result(keys[i], window, &accs[i], 0), window.To-1)
		}
		emitted, w.pending = len(w.pending), w.pending[:0]
		return emitted
	}
	for ; len(w.pending) > 0; w.pending = w.pending[1:] {
		i = w.pending[0].index()
		count := w.count(&accs[i])
		for ; w.skip < count; w.skip++ {
			if emitted == w.lane.stage.limits.step {
				return emitted
			}
			w.out.Add(w.result(keys[i], window, &accs[i], w.skip), window.To-1)
			w.cursor.emitted++
			emitted++
		}
		w.skip -= count
	}
	return emitted
}

func (w *windows[K, A, O]) appendProgress(dst []byte) []byte {
	dst = w.fired.Append(w.ready.Append(dst))
	if c := w.cursor; c.active {
		dst = binary.AppendVarint(dst, c.end)
		dst = binary.AppendUvarint(binary.AppendUvarint(binary.AppendUvarint(dst, c.from), c.to), c.emitted)
	}
	return dst
}

func (w *windows[K, A, O]) restoreProgress(src []byte) (err error) {
	w.stored = bytes.Clone(src)
	if w.ready, src, err = progress.Decode(src); err != nil {
		return err
	}
	if w.fired, src, err = progress.Decode(src); err != nil || len(src) == 0 {
		return err
	}
	c := cursor{active: true}
	var n int
	if c.end, n = binary.Varint(src); n <= 0 {
		return errMalformed
	}
	for _, field := range []*uint64{&c.from, &c.to, &c.emitted} {
		src = src[n:]
		if *field, n = binary.Uvarint(src); n <= 0 {
			return errMalformed
		}
	}
	if c.end < -rangeLimit || c.end > rangeLimit || c.from >= orderEnd || c.to > orderEnd || c.emitted > 0 && c.to <= c.from {
		return errMalformed
	}
	w.cursor = c
	return atEnd(src[n:], nil)
}

func (w *windows[K, A, O]) Open(context.Context) error {
	byStart := map[int64]*pane[K, A]{}
	_, err := restoreListed(w.context, func(e storedEntry) error {
		switch e.key[0] {
		case windowsPrefix:
			value, err := e.value(w.context)
			if err != nil {
				return err
			}
			return w.restoreProgress(value)
		case segmentPrefix:
			return restoreSegment(byStart, e)
		}
		return errMalformed
	})
	w.adopt(byStart)
	if err != nil {
		return err
	}
	return w.checkZone()
}

// checkZone compares the calendar with the first open window, or else with the next one to fire.
func (w *windows[K, A, O]) checkZone() error {
	switch {
	case len(w.list) > 0:
		return w.shape.calendar.checkBoundary(w.lane.stage.name, w.list[0].start)
	case len(w.ready) > 0 && w.ready[0].To != progress.End:
		return w.shape.calendar.checkBoundary(w.lane.stage.name, w.ready[0].To+1)
	}
	return nil
}

func (w *windows[K, A, O]) Snapshot(_ int64, changes *stateapi.Batch) (err error) {
	defer rescue(w.lane.stage.blame, &err)
	if now := w.appendProgress(nil); !bytes.Equal(now, w.stored) {
		w.stored = now
		changes.Put([]byte{windowsPrefix}, now)
	}
	return w.snapshot(changes)
}

func (w *windows[K, A, O]) Committed(int64) error {
	w.committed()
	return nil
}

func (w *windows[K, A, O]) Describe(into *graph.Report) {
	into.In, into.Late, into.Cached = w.received, w.late, w.cached+w.uncommitted
}

func (w *windows[K, A, O]) Close() error { return nil }
