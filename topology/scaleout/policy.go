// SPDX-License-Identifier: Apache-2.0

// This file is the automatic policy, which adds and removes helper instances as the load changes.

package scaleout

import (
	"cmp"
	"fmt"
	"slices"
)

// Trend is what the automatic policy remembers of one task. The zero value has seen no measure.
type Trend struct {
	time       int64
	busy, calm int
}

// Observe takes a task's latest measure, and reports whether its route should change. It ignores a measure that it has already seen.
func (t *Trend) Observe(m Measure, now Route, maxHelpers int) (Change, bool) {
	if m.Time == t.time || m.Time == 0 || now.Copies > 0 && now.Limit == 0 {
		return Change{}, false
	}
	run := func(length int, holds bool) int {
		if holds {
			return length + 1
		}
		return 0
	}
	*t = Trend{m.Time, run(t.busy, m.Busy >= tooBusy && m.Rate > 0), run(t.calm, m.Busy < tooBusy && m.Rate < now.Limit/2)}
	switch {
	case t.calm >= downAfter:
		t.calm = 0
		return change(m, Route{}, fmt.Sprintf("it has less than half of the %.0f tuples a second that were too many", now.Limit)), true
	case t.busy < upAfter:
		return Change{}, false
	}
	t.busy = 0
	next := choose(m, min(now.Copies+1, maxHelpers), "")
	next.Limit = cmp.Or(now.Limit, m.Rate)
	// When all helpers are in use, the route changes only for a new key that is clearly hot or a hot key that has disappeared.
	// Reacting to shares near the threshold would make the route oscillate.
	fresh := func(k Key) bool {
		return k.Share >= 4*hotShare && !slices.ContainsFunc(now.Keys, func(old Key) bool { return old.Hash == k.Hash })
	}
	cooled := func(old Key) bool {
		return !slices.ContainsFunc(m.Keys, func(k Key) bool { return k.Hash == old.Hash })
	}
	if next.Copies == now.Copies && !slices.ContainsFunc(next.Keys, fresh) && !slices.ContainsFunc(now.Keys, cooled) {
		return Change{}, false
	}
	return change(m, next, "it does not keep up"), true
}
