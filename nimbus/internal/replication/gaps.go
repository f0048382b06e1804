// SPDX-License-Identifier: Apache-2.0

// Relating the gaps of states to the topology that runs: opening a gap for a state that a version leaves out, and deciding what becomes of
// the open gaps. stateapi/replica/gap.go has the gaps themselves.

package replication

import (
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// usage is what the running topology does with one state. Its zero value stands for a topology that does not run.
type usage struct {
	// since is when the running version began, in milliseconds since 1970.
	since int64
	// missed is true if the version takes input, and no task in this site uses the state.
	missed bool
	// used is true if a task in this site uses the state, and the state waits for no keys from another site.
	used bool
	// unopened is true if the state's bolt has executed tuples without opening it.
	unopened bool
	// dropped is true if the version has ordered the earlier states of the component to be dropped.
	dropped bool
	// fresh is true if the version is a submit that continues no state.
	fresh bool
	// rereads is true if all spouts that feed the state begin again with the version.
	rereads bool
	// lags is true if a standby site's replica may lack acknowledged changes. failoverSince is then the time at which the replica with which
	// the task has come to this site was last in sync, or 0 if the task has not come by a failover.
	lags          bool
	failoverSince int64
}

// withGaps returns next, the record that follows old, with its gaps brought up to date at a time.
func (u usage) withGaps(old, next replica.SetRecord, now int64) replica.SetRecord {
	switch {
	case !old.Exists() && u.dropped && len(next.Gaps) == 0: // The component had fewer tasks, so this one had no state to drop.
		next = next.WithGaps(replica.InputGap{Cause: replica.GapDropped})
	case next.Came != old.Came && u.lags && u.failoverSince != 0:
		next = next.WithGaps(replica.InputGap{Cause: replica.GapStandby, From: u.failoverSince - 1}) // 1 stands for an unknown time.
	case wasRestored(old, next) && u.lags:
		next = next.WithGaps(replica.InputGap{Cause: replica.GapStandby, From: next.Fetched.TermMillis()})
	}
	if u.missed {
		return withMissedVersion(next, u.since).WithGapsClosed(now, isOver)
	}
	if u.unopened {
		return next.WithGaps(replica.InputGap{Cause: replica.GapUnopened, From: u.since})
	}
	if !u.used && next.Fetch != "" {
		return next
	}
	if !u.used {
		return next.WithGapsClosed(now, isOver)
	}
	return next.WithoutGaps(u.excuses).WithGapsClosed(now, func(g replica.InputGap) bool {
		return g.Cause != replica.GapAbandoned || g.From < u.since // Only another version can store those fields again.
	})
}

// wasRestored reports whether a state has just been filled from its replica in a standby site.
func wasRestored(old, next replica.SetRecord) bool {
	return old.Fetch != "" && next.Fetch == "" && next.Fetched != replica.Stamp{}
}

// isOver reports whether an open gap may end although no task uses its state. The other gaps go on, or depend on the next version.
func isOver(g replica.InputGap) bool {
	return slices.Contains([]replica.GapCause{replica.GapStale, replica.GapImage, replica.GapConflict, replica.GapImported, replica.GapLost}, g.Cause)
}

// withMissedVersion opens the gap of a state that the version which began at a time does not use.
func withMissedVersion(w replica.SetRecord, since int64) replica.SetRecord {
	if w.Left != "" {
		return w.WithGaps(replica.InputGap{Cause: replica.GapElsewhere, From: since})
	}
	return w.WithGaps(replica.InputGap{Cause: replica.GapUnused, From: since})
}

// excuses reports whether an open gap leaves nothing missing, because its state begins together with its input.
func (u usage) excuses(g replica.InputGap) bool {
	if !g.IsOpen() {
		return false
	}
	switch g.Cause {
	case replica.GapRemoved, replica.GapDropped:
		return u.fresh || u.rereads
	case replica.GapEmptied:
		return u.rereads
	case replica.GapUnopened: // The bolt has only opened it late.
		return g.From == u.since
	default:
		return false
	}
}

// withRemovalGap returns the record that a removal leaves. A removal under a running task is a gap whatever follows. After any other
// removal, the next version decides.
func (u usage) withRemovalGap(removed replica.SetRecord, dropped bool, now int64) replica.SetRecord {
	if dropped {
		removed.Gaps = nil
		return removed.WithGaps(replica.InputGap{Cause: replica.GapDropped})
	}
	return removed.WithGapsClosed(now, func(replica.InputGap) bool { return u.used })
}
