// SPDX-License-Identifier: Apache-2.0

package progress

// This file implements sets of time ranges.

import (
	"fmt"
	"math"
	"slices"
	"strings"
)

// The ends of event time. No record has the time End.
const (
	Start int64 = math.MinInt64
	End   int64 = math.MaxInt64
)

// Range is the times from From up to, but not including, To.
type Range struct{ From, To int64 }

// Ranges is a set of times, as ascending ranges that neither touch nor are empty. The nil value is the empty set. A value is never
// changed once it has been built, so goroutines may share it.
type Ranges []Range

// Between returns the times from from up to, but not including, to.
func Between(from, to int64) Ranges {
	if from >= to {
		return nil
	}
	return Ranges{{from, to}}
}

// Before returns the times before t.
func Before(t int64) Ranges { return Between(Start, t) }

// All returns all times. A sender that has ended has finished them.
func All() Ranges { return Before(End) }

// IsAll reports whether r has all times.
func (r Ranges) IsAll() bool { return r.Frontier() == End }

// Frontier returns the latest time before which r has all times.
func (r Ranges) Frontier() int64 {
	if len(r) == 0 || r[0].From != Start {
		return Start
	}
	return r[0].To
}

// Contains reports whether r has the time t.
func (r Ranges) Contains(t int64) bool { return t != End && r.Covers(t, t+1) }

// Covers reports whether r has all times from from up to, but not including, to.
func (r Ranges) Covers(from, to int64) bool {
	for _, x := range r {
		if to <= x.To {
			return x.From <= from || from >= to
		}
	}
	return from >= to
}

// Includes reports whether r has all times of other.
func (r Ranges) Includes(other Ranges) bool {
	for _, x := range other {
		if !r.Covers(x.From, x.To) {
			return false
		}
	}
	return true
}

// Equal reports whether both sets have the same times.
func (r Ranges) Equal(other Ranges) bool { return slices.Equal(r, other) }

// Union returns the times that either set has. It allocates nothing if one set includes the other.
func (r Ranges) Union(other Ranges) Ranges {
	switch {
	case r.Includes(other):
		return r
	case other.Includes(r):
		return other
	}
	union := make(Ranges, 0, len(r)+len(other))
	for len(r)+len(other) > 0 {
		if len(r) == 0 || len(other) > 0 && other[0].From < r[0].From {
			r, other = other, r
		}
		union, r = union.extend(r[0]), r[1:]
	}
	return union
}

// Intersect returns the times that both sets have. It allocates nothing if one set includes the other.
func (r Ranges) Intersect(other Ranges) Ranges {
	switch {
	case r.Includes(other):
		return other
	case other.Includes(r):
		return r
	}
	var both Ranges
	for len(r) > 0 && len(other) > 0 {
		if other[0].To < r[0].To {
			r, other = other, r
		}
		both, r = both.extend(Range{max(r[0].From, other[0].From), r[0].To}), r[1:]
	}
	return both
}

// Complement returns the times that r does not have.
func (r Ranges) Complement() Ranges {
	var rest Ranges
	from := Start
	for _, x := range r {
		rest, from = rest.extend(Range{from, x.From}), x.To
	}
	return rest.extend(Range{from, End})
}

// Map returns the union of what f makes of each range. f must keep the order of the ranges' starts, and may return an empty range.
func (r Ranges) Map(f func(Range) Range) Ranges {
	var mapped Ranges
	for _, x := range r {
		mapped = mapped.extend(f(x))
	}
	return mapped
}

// extend adds a range that starts no earlier than the last one to a set that is still being built.
func (r Ranges) extend(x Range) Ranges {
	switch last := len(r) - 1; {
	case x.From >= x.To:
		return r
	case last >= 0 && x.From <= r[last].To:
		r[last].To = max(r[last].To, x.To)
		return r
	}
	return append(r, x)
}

// String lists the ranges, for logs and tests.
func (r Ranges) String() string {
	var b strings.Builder
	for _, x := range r {
		fmt.Fprintf(&b, "[%d, %d)", x.From, x.To)
	}
	return "{" + b.String() + "}"
}
