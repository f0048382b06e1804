// SPDX-License-Identifier: Apache-2.0

// This file keeps the gaps of a state, which are the periods whose acknowledged input the state may lack.
//
// The decision that causes a gap opens it in the same record, so no crash can separate the two. An open gap has no end yet, and data from
// another site may still fill it. Nimbus closes it when its outcome is certain (SetRecord.WithGapsClosed). A closed gap stays until an
// operator accepts it or removes the state. A dataflow has no gaps, because it reads its sources again from the positions in its states.

package replica

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/gust-stream/gust/stateapi"
)

// maxGaps bounds the gaps in a record. Further gaps are joined with older gaps, so that no period is forgotten.
const maxGaps = 8

// GapCause says why a state lacks input.
type GapCause string

// These are the causes of gaps.
const (
	GapLost      GapCause = "lost"      // the state began empty, because no copy was left
	GapRemoved   GapCause = "removed"   // an operator removed the state
	GapDropped   GapCause = "dropped"   // a submit or an update removed the state, because its number of tasks changed
	GapEmptied   GapCause = "emptied"   // the task deleted stored content that its new code could not read
	GapStale     GapCause = "stale"     // an operator continued the state from stale data
	GapImage     GapCause = "image"     // the only copy was restored from an older disk image
	GapConflict  GapCause = "conflict"  // an operator discarded another history
	GapImported  GapCause = "imported"  // an import replaced the state
	GapStandby   GapCause = "standby"   // the state continued from a lagging replica in another site
	GapUnused    GapCause = "unused"    // a version of the topology ran without the state
	GapUnopened  GapCause = "unopened"  // the bolt ran without opening the state
	GapAbandoned GapCause = "abandoned" // the task went on without storing its fields
	GapElsewhere GapCause = "elsewhere" // the task ran in another site, and has not brought its state back
	GapScattered GapCause = "scattered" // entries that were placed by the hash codes of an earlier JVM could not be moved
	GapSeveral   GapCause = "several"   // gaps with different causes were joined
)

// String describes the cause for an operator.
func (c GapCause) String() string {
	described := map[GapCause]string{
		GapLost:      "it began empty after the loss of its last copy",
		GapRemoved:   "an operator removed it",
		GapDropped:   "a version emptied it, by --remove or gust.state.on.change: drop",
		GapEmptied:   "its task deleted content that the new version could not restore",
		GapStale:     "it was continued from stale data",
		GapImage:     "its only copy was restored from an older disk image",
		GapConflict:  "another of its histories was discarded",
		GapImported:  "an import replaced it",
		GapStandby:   "it was continued from a standby site's lagging replica",
		GapUnused:    "a version of the topology ran without it",
		GapUnopened:  "its bolt ran without opening it",
		GapAbandoned: "auto could no longer store the fields of its bolt",
		GapElsewhere: "its task ran in another site",
		GapScattered: "hash codes of an earlier JVM have placed entries that could not be moved to the tasks of their keys",
		GapSeveral:   "there were several causes",
	}
	return cmp.Or(described[c], string(c))
}

// InputGap is a period whose acknowledged input a state may lack. Its times are in milliseconds since 1970.
type InputGap struct {
	Cause GapCause `json:"cause"`
	// From is 0 if all earlier input may be missing.
	From int64 `json:"from,omitempty"`
	// Until is 0 while the gap is open.
	Until int64 `json:"until,omitempty"`
}

// IsOpen reports whether the gap has no end yet.
func (g InputGap) IsOpen() bool { return g.Until == 0 }

// Period describes the gap's times for an operator, rounded outwards to seconds.
func (g InputGap) Period() string {
	format := func(millis int64) string { return time.UnixMilli(millis).UTC().Format("2006-01-02 15:04:05 MST") }
	switch {
	case g.IsOpen() && g.From == 0:
		return "until now"
	case g.IsOpen():
		return "since " + format(g.From)
	case g.From == 0:
		return "before " + format(g.Until+999)
	}
	return "from " + format(g.From) + " to " + format(g.Until+999)
}

// String describes the gap for an operator.
func (g InputGap) String() string { return "input " + g.Period() + ", because " + g.Cause.String() }

// joined returns one gap that covers both gaps.
func (g InputGap) joined(o InputGap) InputGap {
	both := InputGap{Cause: g.Cause, From: min(g.From, o.From), Until: max(g.Until, o.Until)}
	if g.IsOpen() || o.IsOpen() {
		both.Until = 0
	}
	if g.Cause != o.Cause {
		both.Cause = GapSeveral
	}
	return both
}

// continuedBy reports whether a gap that begins no earlier has the same cause, and overlaps this gap. An open gap is never joined with a
// closed gap, because only the open gap may still be filled.
func (g InputGap) continuedBy(o InputGap) bool {
	if g.Cause != o.Cause || g.IsOpen() != o.IsOpen() {
		return false
	}
	return g.IsOpen() || o.From <= g.Until
}

// JoinGaps returns the gaps of several lists, ordered by cause and time. Overlapping gaps with one cause become one gap.
func JoinGaps(lists ...[]InputGap) (all []InputGap) {
	sorted := slices.Concat(lists...)
	slices.SortFunc(sorted, func(a, b InputGap) int {
		return cmp.Or(cmp.Compare(a.Cause, b.Cause), cmp.Compare(min(b.Until, 1), min(a.Until, 1)), cmp.Compare(a.From, b.From))
	})
	for _, g := range sorted {
		if last := len(all) - 1; last >= 0 && all[last].continuedBy(g) {
			all[last] = all[last].joined(g)
			continue
		}
		all = append(all, g)
	}
	return all
}

// bounded joins the oldest closed gaps until at most maxGaps closed gaps are left. There is at most one open gap for each cause.
func bounded(gaps []InputGap) []InputGap {
	closed := slices.DeleteFunc(slices.Clone(gaps), InputGap.IsOpen)
	if len(closed) <= maxGaps {
		return gaps
	}
	slices.SortStableFunc(closed, func(a, b InputGap) int { return cmp.Compare(a.Until, b.Until) })
	for len(closed) > maxGaps {
		closed[1] = closed[0].joined(closed[1])
		closed = closed[1:]
	}
	return JoinGaps(closed, slices.DeleteFunc(gaps, func(g InputGap) bool { return !g.IsOpen() }))
}

// CanHaveGaps is false for the states of a dataflow and of Storm's own checkpoint spout.
func (w SetRecord) CanHaveGaps() bool {
	return w.Def.Encoder != stateapi.DataflowEncoder && !strings.HasPrefix(w.Def.Component, "$")
}

// WithGaps returns the record with further gaps, if it can have any.
func (w SetRecord) WithGaps(gaps ...InputGap) SetRecord {
	if !w.CanHaveGaps() {
		return w
	}
	w.Gaps = bounded(JoinGaps(w.Gaps, gaps))
	return w
}

// WithoutGaps returns the record without the gaps that drop selects.
func (w SetRecord) WithoutGaps(drop func(InputGap) bool) SetRecord {
	w.Gaps = JoinGaps(slices.DeleteFunc(slices.Clone(w.Gaps), drop))
	return w
}

// WithGapsClosed returns the record in which the open gaps that ends selects end at a time.
func (w SetRecord) WithGapsClosed(until int64, ends func(InputGap) bool) SetRecord {
	gaps := slices.Clone(w.Gaps)
	for i, g := range gaps {
		if g.IsOpen() && ends(g) {
			gaps[i].Until = max(until, g.From, 1)
		}
	}
	w.Gaps = nil
	return w.WithGaps(gaps...)
}

// withOnlyGap returns the record of a state that has lost all its input, for which its earlier gaps no longer matter.
func (w SetRecord) withOnlyGap(cause GapCause) SetRecord {
	w.Gaps = nil
	return w.WithGaps(InputGap{Cause: cause})
}

// ClosedGaps returns the gaps that have an end.
func (w SetRecord) ClosedGaps() []InputGap {
	return slices.DeleteFunc(slices.Clone(w.Gaps), InputGap.IsOpen)
}

// withGapReport applies a report of a gap, or an operator's acceptance of gaps. A gap that has ended after the operator looked stays.
func (w SetRecord) withGapReport(r Report) SetRecord {
	switch {
	case !w.continues(r.Seen):
		return w
	case r.Gap != nil:
		return w.WithGaps(InputGap{Cause: r.Gap.Cause, From: r.Gap.From})
	}
	return w.WithoutGaps(func(g InputGap) bool { return !g.IsOpen() && g.Until <= r.Accepts })
}

// GapReport returns the report with which a supervisor tells Nimbus of a gap that only the supervisor can see. It has a sender of its own,
// so that the supervisor's other reports neither replace nor withdraw it.
func (w SetRecord) GapReport(from Peer, cause GapCause, since int64) Report {
	return Report{Def: w.Def, From: Peer("gust-gap-"+string(cause)+"-") + from, Seen: w.Config.Stamp(), Gap: &InputGap{Cause: cause, From: since}}
}
