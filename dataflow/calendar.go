// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file defines windows that follow the calendar of a time zone.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/gotype"
	"github.com/gust-stream/gust/dataflow/internal/keyed"
)

// Days returns a window for each day in a time zone, from one midnight to the next. A day on which the clocks change is shorter or longer
// than 24 hours. [Windows.Offset] moves the boundary to another time on the clock, such as 06:00.
//
// The location must have a name, and so cannot be [time.Local], which may differ between workers. Import time/tzdata if a worker may lack
// the time zone database.
func Days(in *time.Location) Windows { return Windows{location: in, days: 1} }

// Weeks is like [Days] for weeks that begin with the given day.
func Weeks(in *time.Location, first time.Weekday) Windows {
	return Windows{location: in, days: 7, offset: time.Duration(first-time.Thursday) * 24 * time.Hour} // 1 January 1970 was a Thursday
}

// Months is like [Days] for periods of count months, of which one begins with each January. So 3 gives quarters, and 12 gives years.
func Months(in *time.Location, count int) Windows {
	if count < 1 {
		count = -1 // 0 would mean that these are no calendar windows
	}
	return Windows{location: in, months: count}
}

func (b *keyedBuilder[K]) calendar(w Windows) keyed.Shape {
	switch {
	case w.location == nil:
		b.checks.require(false, "time zone")
	case w.location == time.Local:
		b.checks.failf("its time zone is time.Local, which may differ between workers; load one by name with time.LoadLocation")
	case w.months < 0 || w.months > 0 && 12%w.months != 0:
		b.checks.failf("the number of months in its windows must be 1, 2, 3, 4, 6 or 12")
	default:
		c := keyed.Calendar{Location: w.location, Days: int64(w.days), Months: int64(w.months), Offset: b.millis("offset", w.offset)}
		b.spec.calendar = &gotype.Calendar{Zone: w.location, IsBound: c.IsBound}
		return keyed.CalendarShape(c)
	}
	return keyed.NewShape(1, 1, 0)
}
