// SPDX-License-Identifier: Apache-2.0

package keyed

// This file has the arithmetic of windows that follow the calendar of a time zone.
//
// Periods are numbered. Each begins at the first moment at which the zone's clock shows its beginning or a later time. That moment exists
// even if the clock skips midnight or repeats it, and the period is empty if the clock skips all of it.

import (
	"fmt"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// Calendar divides time into periods of Days days or of Months months. The other number is 0.
type Calendar struct {
	Location     *time.Location
	Days, Months int64
	// Offset is the time on the clock by which the periods begin later, in milliseconds. Without it, one begins on 1 January 1970.
	Offset int64
}

// dayMillis is the length of a day on the clock. No zone is further from UTC than zoneReach.
const dayMillis, zoneReach = 24 * 3600 * 1000, 2 * dayMillis

// CalendarShape returns a window for each period of a calendar.
func CalendarShape(c Calendar) Shape { return Shape{calendar: &c, size: 1, slide: 1, pane: 1} }

func (c *Calendar) String() string {
	return fmt.Sprintf("days %d months %d offset %d in %s", c.Days, c.Months, c.Offset, c.Location)
}

// beginning returns the first moment of a period.
func (c *Calendar) beginning(period int64) int64 {
	clock := period * c.Days * dayMillis
	if c.Months > 0 {
		months := period * c.Months
		clock = time.Date(1970+int(months/12), time.Month(1+months%12), 1, 0, 0, 0, 0, time.UTC).UnixMilli()
	}
	clock += c.Offset
	for from := clock - zoneReach; ; {
		t := time.UnixMilli(from).In(c.Location)
		_, seconds := t.Zone()
		first := max(from, clock-int64(seconds)*1000)
		_, end := t.ZoneBounds()
		next := end.UnixMilli()
		if next <= from { // Where rules replace the table of transitions, package time ends the last zone of a leap year a day early.
			next = floor(from, 0, dayMillis) + dayMillis
		}
		if end.IsZero() || first < next {
			return first
		}
		from = next
	}
}

// around returns the beginning and the end of the period that has the time t.
func (c *Calendar) around(t int64) (start, end int64) {
	var period int64
	if c.Months > 0 {
		year, month, _ := time.UnixMilli(t - c.Offset).UTC().Date()
		period = ((int64(year)-1970)*12 + int64(month) - 1) / c.Months
	} else {
		period = (t - c.Offset) / dayMillis / c.Days
	}
	for start = c.beginning(period); start > t; start = c.beginning(period) {
		period--
	}
	for end = c.beginning(period + 1); end <= t; end = c.beginning(period + 1) {
		period, start = period+1, end
	}
	return start, end
}

// IsBound reports whether a period begins at the time t.
func (c *Calendar) IsBound(t int64) bool {
	if checkTime(t) != nil {
		return false
	}
	start, _ := c.around(t)
	return start == t
}

// isFixed reports whether there is a calendar whose zone has always had one offset, as those of time.FixedZone do.
func (c *Calendar) isFixed() bool {
	if c == nil {
		return false
	}
	start, end := time.Unix(0, 0).In(c.Location).ZoneBounds()
	return start.IsZero() && end.IsZero()
}

// checkBoundary halts the job unless a period begins at a time at which one did in the stored state. A StateType has only the name of the
// zone, which says nothing about the offset of a fixed one. Other zones are not checked, because their rules may be corrected.
func (c *Calendar) checkBoundary(operator string, t int64) error {
	if !c.isFixed() || checkTime(t) != nil {
		return nil //nolint:nilerr // A time beyond the calendar has no boundary to compare.
	}
	if c.IsBound(t) {
		return nil
	}
	return fmt.Errorf("%w: operator %q has stored a window that begins or ends at %v, so the offset of its time zone %q has changed; its state is "+
		"unchanged: restore the offset, or rename the operator and list its old name in Dataflow.Removed",
		graph.ErrHalted, operator, time.UnixMilli(t).In(c.Location).Format(time.RFC3339), c.Location)
}
