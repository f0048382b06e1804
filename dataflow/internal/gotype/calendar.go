// SPDX-License-Identifier: Apache-2.0

package gotype

// This file lets the bounds of a calendar window keep their date. They show the clock of UTC, which existing jobs store and print. But the day
// of 30 March in London begins on 29 March by that clock. So their location is a copy of UTC whose name has the calendar's zone.

import (
	"bytes"
	"fmt"
	"strconv"
	"strings"
	"sync"
	"time"
)

// calendarPrefix begins the name of such a location. The rest is the name of a zone, or its offset in seconds. States store these names.
const calendarPrefix = "UTC for "

// calendarZones has the zone for each such name, because to load one reads a file.
var calendarZones sync.Map //nolint:gochecknoglobals // a time has no room for more than the name

// CalendarUTC returns the location for the bounds of windows that follow the calendar of a zone.
func CalendarUTC(zone *time.Location) *time.Location {
	name := zone.String()
	epoch := time.Unix(0, 0).In(zone)
	if start, end := epoch.ZoneBounds(); start.IsZero() && end.IsZero() {
		_, offset := epoch.Zone()
		if offset == 0 {
			return time.UTC
		}
		name = strconv.Itoa(offset)
	}
	calendarZones.LoadOrStore(name, zone)
	return namedUTC(calendarPrefix + name)
}

// namedLocations has the results of namedUTC, because the operator == and maps compare a time's location by its address.
var namedLocations sync.Map //nolint:gochecknoglobals // Like time.UTC, each exists once in a process.

// namedUTC differs from time.FixedZone in that times still print with the abbreviation UTC.
func namedUTC(name string) *time.Location {
	known, ok := namedLocations.Load(name)
	if !ok {
		known, _ = namedLocations.LoadOrStore(name, newUTC(name))
	}
	location, _ := known.(*time.Location)
	return location
}

func newUTC(name string) *time.Location {
	// This is the header of RFC 8536, the counts for one type of time with four bytes of abbreviations, that type, and its abbreviation.
	data := bytes.Join([][]byte{[]byte("TZif"), make([]byte, 32), {0, 0, 0, 1, 0, 0, 0, 4}, make([]byte, 6), []byte("UTC\x00")}, nil)
	location, _ := time.LoadLocationFromTZData(name, data) // The data is valid.
	return location
}

// LoadLocation is like time.LoadLocation, but also knows the results of [CalendarUTC].
func LoadLocation(name string) (*time.Location, error) {
	if strings.HasPrefix(name, calendarPrefix) {
		return namedUTC(name), nil
	}
	return time.LoadLocation(name)
}

// ForDate returns t in the location whose date it has. That is the calendar's zone for a bound of a calendar window, and otherwise its own.
func ForDate(t time.Time) time.Time {
	name, isBound := strings.CutPrefix(t.Location().String(), calendarPrefix)
	if !isBound {
		return t
	}
	zone, err := calendarZone(name)
	if err != nil { // Only a state from a build with another calendar, on a machine without the zone, can have such a time.
		return t
	}
	return t.In(zone)
}

func calendarZone(name string) (*time.Location, error) {
	known, _ := calendarZones.Load(name)
	if zone, ok := known.(*time.Location); ok {
		return zone, nil
	}
	if offset, err := strconv.Atoi(name); err == nil {
		return time.FixedZone("", offset), nil
	}
	zone, err := time.LoadLocation(name)
	if err != nil {
		return nil, fmt.Errorf("load the zone of a calendar: %w", err)
	}
	calendarZones.Store(name, zone)
	return zone, nil
}
