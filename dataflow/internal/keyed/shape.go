// SPDX-License-Identifier: Apache-2.0

package keyed

// This file has the arithmetic of tumbling and sliding windows.

import (
	"fmt"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// Shape describes windows of one size that start at regular times. A pane is the longest period into which they can all be divided.
// A window's result time is its last millisecond.
type Shape struct {
	size, slide, offset, pane int64
	// calendar, if not nil, replaces the numbers. Each of its periods is a window and a pane.
	calendar *Calendar
}

// NewShape returns the windows that start at offset plus each multiple of slide. It needs 0 < slide <= size.
func NewShape(size, slide, offset int64) Shape {
	pane := size
	for rest := slide; rest != 0; {
		pane, rest = rest, pane%rest
	}
	return Shape{size: size, slide: slide, offset: offset - floor(offset, 0, slide), pane: pane}
}

// String describes the windows in a StateType.
func (s Shape) String() string {
	if s.calendar != nil {
		return s.calendar.String()
	}
	return fmt.Sprintf("size %d slide %d offset %d", s.size, s.slide, s.offset)
}

// floor returns the latest time up to t that is origin plus a multiple of period.
func floor(t, origin, period int64) int64 {
	rest := (t - origin) % period
	if rest < 0 {
		rest += period
	}
	return t - rest
}

// lastStart returns the latest start of a window up to t.
func (s Shape) lastStart(t int64) int64 {
	if s.calendar != nil {
		start, _ := s.calendar.around(t)
		return start
	}
	return floor(t, s.offset, s.slide)
}

// nextEnd returns the earliest end of a window after t.
func (s Shape) nextEnd(t int64) int64 {
	if s.calendar != nil {
		_, end := s.calendar.around(t)
		return end
	}
	return floor(t, s.offset+s.size, s.slide) + s.slide
}

// startOf returns the start of the window with the given end.
func (s Shape) startOf(end int64) int64 {
	if s.calendar != nil {
		return s.lastStart(end - 1)
	}
	return end - s.size
}

// endOf returns the end of the window with the given start.
func (s Shape) endOf(start int64) int64 {
	if s.calendar != nil {
		return s.nextEnd(start)
	}
	return start + s.size
}

// samePane returns the start of the pane of times[0], and the number of leading times that are in that pane.
func (s Shape) samePane(times []int64) (start int64, n int, err error) {
	if err := checkTime(times[0]); err != nil {
		return 0, 0, err
	}
	start = floor(times[0], s.offset, s.pane)
	end := start + s.pane
	if s.calendar != nil {
		start, end = s.calendar.around(times[0])
	}
	for n = 1; n < len(times) && uint64(times[n]-start) < uint64(end-start); {
		n++
	}
	return start, n, nil
}

// resultsOf returns the times from the first to the last result of the windows that contain a pane.
func (s Shape) resultsOf(pane int64) progress.Range {
	if isStraggler(pane) {
		return progress.Range{From: pane - stragglerBase - 1, To: pane - stragglerBase}
	}
	return progress.Range{From: s.nextEnd(pane) - 1, To: s.endOf(s.lastStart(pane))}
}

// rangeLimit is beyond all windows that can have records, and far from overflowing.
const rangeLimit = 2 * maxTime

// whole returns the union of the windows that lie within x.
func (s Shape) whole(x progress.Range) progress.Range {
	if x.From > rangeLimit || x.To < -rangeLimit {
		return progress.Range{}
	}
	first, last := max(x.From, -rangeLimit), min(x.To, rangeLimit)
	var from, to int64
	if s.calendar != nil {
		from, to = s.nextEnd(first-1), s.lastStart(last)
	} else {
		from, to = s.lastStart(first+s.slide-1), s.nextEnd(last)-s.slide
	}
	if s.startOf(to) < from {
		return progress.Range{}
	}
	if x.From != progress.Start {
		x.From = from
	}
	if x.To != progress.End {
		x.To = to
	}
	return x
}

// round is the Round of an edge to these windows: a tag is worth sending only when it completes a window.
func (s Shape) round(finished progress.Ranges) progress.Ranges { return finished.Map(s.whole) }

// results returns the result times of the complete windows, extended on both sides up to those of the incomplete ones.
func (s Shape) results(finished progress.Ranges) progress.Ranges {
	return finished.Map(func(x progress.Range) progress.Range {
		if x = s.whole(x); x.From == x.To {
			return x
		}
		if x.From != progress.Start {
			x.From += s.size - s.slide
		}
		if x.To != progress.End {
			x.To = s.nextEnd(x.To) - 1
		}
		return x
	})
}

func overlaps(r progress.Ranges, x progress.Range) bool {
	for _, y := range r {
		if y.From < x.To && x.From < y.To {
			return true
		}
	}
	return false
}
