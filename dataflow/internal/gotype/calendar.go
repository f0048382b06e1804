// SPDX-License-Identifier: Apache-2.0

package gotype

// This file gives the bounds of calendar windows their dates. The bounds are in UTC, where the day of 30 March in London begins on 29 March.
// A time has no room for more, so a sink learns from its dataflow which calendars lie before it.

import (
	"context"
	"fmt"
	"time"
)

// Calendar is that of an operator's windows.
type Calendar struct {
	Zone *time.Location
	// IsBound reports whether a window begins at a time, in milliseconds since 1970.
	IsBound func(millis int64) bool
}

// Calendars has those of the operators before a sink.
type Calendars []*Calendar

type calendarsKey struct{}

// WithCalendars returns the context with which a sink is opened.
func WithCalendars(ctx context.Context, c Calendars) context.Context {
	return context.WithValue(ctx, calendarsKey{}, c)
}

// CalendarsFrom returns the calendars of the sink that was opened with ctx.
func CalendarsFrom(ctx context.Context) Calendars {
	c, _ := ctx.Value(calendarsKey{}).(Calendars)
	return c
}

// ForDate returns t in the location whose date it has. That is its own, unless t is in UTC and is the bound of a calendar's window.
func (c Calendars) ForDate(t time.Time) time.Time {
	if t.Location() != time.UTC || t.Nanosecond()%int(time.Millisecond) != 0 {
		return t
	}
	for _, calendar := range c {
		if local := t.In(calendar.Zone); local.Day() != t.Day() && calendar.IsBound(t.UnixMilli()) {
			return local
		}
	}
	return t
}

// Days returns the date of a time, by [Calendars.ForDate], as the number of days since 1970.
func (c Calendars) Days(t time.Time) (int32, error) {
	year, month, day := c.ForDate(t).Date()
	days := time.Date(year, month, day, 0, 0, 0, 0, time.UTC).Unix() / int64(Day/time.Second)
	if days != int64(int32(days)) {
		return 0, fmt.Errorf("%v is too far from 1970 for a date", t)
	}
	return int32(days), nil
}
