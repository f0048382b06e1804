// SPDX-License-Identifier: Apache-2.0

package keyed

// This file lets a record enter only the later of its sliding windows, because its split has finished the others.
//
// Such a straggler cannot go into its pane, or an earlier window would count it if that happened not to have fired yet. It is sent once
// for each open window, and enters a pane that only that window reads. That pane's start is stragglerBase plus the window's end, so it
// sorts after all others and is stored like them. The time of the row is also near stragglerBase, and encodes the record's time and the window.

import "github.com/gust-stream/gust/dataflow/internal/progress"

// All times within stragglerSpan of stragglerBase lie between maxTime and rangeLimit, far from both.
const stragglerBase, stragglerSpan = 3 << 60, 1 << 59

func isStraggler(t int64) bool {
	return t > stragglerBase-stragglerSpan && t < stragglerBase+stragglerSpan
}

// depth is the greatest number of windows that contain one time.
func (s Shape) depth() int64 { return (s.size + s.slide - 1) / s.slide }

// stragglers is the Stragglers of an input to these windows.
func (s Shape) stragglers(t int64, finished progress.Ranges) (times []int64) {
	depth := s.depth()
	if limit := stragglerSpan / 2 / depth; s.calendar != nil || t <= -limit || t >= limit || finished.Covers(t-s.size, t+s.size) {
		return nil
	}
	for back, start := int64(0), s.lastStart(t); start+s.size > t; back, start = back+1, start-s.slide {
		if !finished.Covers(start, start+s.size) {
			times = append(times, stragglerBase+t*depth+back)
		}
	}
	return times
}

// addStraggler folds the row i into the pane of its window.
func addStraggler[K comparable, V, A, O any](w *windows[K, A, O], rows *columns[K, V], i int, fold step[V, A]) {
	code, depth := rows.times[i]-stragglerBase, w.shape.depth()
	whole := floor(code, 0, depth)
	rows.times[i] = whole / depth
	end := w.shape.lastStart(rows.times[i]) - (code-whole)*w.shape.slide + w.shape.size
	if w.ready.Contains(end - 1) {
		w.late++
		return
	}
	p := w.pane(stragglerBase + end)
	absorb(&p.open.table, rows, i, i+1, fold, &w.at)
	w.updated(p, 1)
}

// firstFilled returns the end of the first window that has records, among those that end at end or later.
func (w *windows[K, A, O]) firstFilled(end int64) int64 {
	filled := progress.End
	if i, _ := w.search(w.shape.startOf(end)); i < len(w.list) && !isStraggler(w.list[i].start) {
		filled = max(end, w.shape.nextEnd(w.list[i].start))
	}
	if i, _ := w.search(stragglerBase + min(max(end, -stragglerSpan), stragglerSpan)); i < len(w.list) {
		filled = min(filled, w.list[i].start-stragglerBase)
	}
	return filled
}

// stragglersOf returns the range of w.list that has the stragglers of a window. It has at most one pane.
func (w *windows[K, A, O]) stragglersOf(end int64) (from, to int) {
	from, found := w.search(stragglerBase + min(max(end, -stragglerSpan), stragglerSpan))
	if found {
		return from, from + 1
	}
	return from, from
}
