// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file decides which times a source's task states as finished.
//
// The invariant is that the task never emits a record in a time that it has stated. An active split admits no record in what it has
// finished, and the task states only what all active splits have finished. Any other split, whether idle, new or restored, takes over the
// statement before it is read, so its records in those times are late. source_late.go has the one exception.
//
// While a split may still wake up or appear, the task must not state the future, although a split that has ended or has declared its range
// has finished it. So it states no more than its furthest split has reached, and what it inherits from other tasks.
//
// Each task discovers its splits by itself. If two files appear together, the progress of the newer one must not reach the task of the
// older one before that has found it. A task that has found a split therefore states nothing new for one interval of discovery, and a task
// inherits only while its last listing began less than one interval ago, or what it was offered before that listing began.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/progress"
)

// settleAfter is the silence after which a split decides on the records that are too far ahead, such as its only one.
const settleAfter = time.Second

// heard notes that a split has had a record or a mark.
func (h *sourceHead[T]) heard(s *splitState[T]) {
	if s.silentSince, s.idle = (time.Time{}), false; s.To.IsZero() {
		h.heardAt = h.now
	}
}

// waiting reports whether an idle task still expects records, so that other sources must not advance its event time.
func (h *sourceHead[T]) waiting() bool {
	if h.idleAfter == 0 {
		return true
	}
	due := h.heardAt.Add(h.idleAfter)
	if h.now.Before(due) {
		h.wakeBy(due)
	}
	return h.now.Before(due)
}

// vet returns the part of what the engine offers that cannot come from splits that are newer than the task's last listing.
func (h *sourceHead[T]) vet(inherited progress.Ranges) progress.Ranges {
	if h.info.Discover <= 0 || h.now.Before(h.listedAt.Add(h.info.Discover)) {
		h.vetted = inherited
	}
	return h.vetted
}

// silent notes that a split has nothing to read. Silence is counted from such a call, so that back-pressure makes no split idle.
func (h *sourceHead[T]) silent(s *splitState[T]) {
	if s.backlog > 0 || s.backlog == Unreachable {
		h.heard(s)
		return
	}
	if s.silentSince.IsZero() {
		s.silentSince = h.now
	}
	lasted := func(d time.Duration) bool {
		due := s.silentSince.Add(d)
		if h.now.Before(due) {
			h.wakeBy(due)
		}
		return !h.now.Before(due)
	}
	if now := h.now.UnixMilli(); s.clock.Undecided(now) && lasted(settleAfter) {
		s.clock.Settle(now)
	}
	s.idle = h.idleAfter > 0 && lasted(h.idleAfter) && h.confirmedEmpty(s)
}

// A poll confirms for maxStaleness that a split is empty. A task that waits for one looks again after recheckAfter.
const maxStaleness, recheckAfter = 3 * time.Second, 200 * time.Millisecond

// confirmedEmpty reports whether a split that has been silent for IdleAfter is known to have had no records at the end of that time.
func (h *sourceHead[T]) confirmedEmpty(s *splitState[T]) bool {
	polled, ok := s.reader.(StalenessReporter)
	if !ok {
		return true
	}
	confirmed := polled.Staleness() <= min(maxStaleness, h.now.Sub(s.silentSince)-h.idleAfter)
	if reporter, ok := s.reader.(BacklogReporter); ok && reporter.Backlog() > 0 { // the poll may have ended since the last Read
		confirmed = false
	}
	if !confirmed {
		h.wakeBy(h.now.Add(recheckAfter))
	}
	return confirmed
}

// advance extends the task's statement, and reports whether the task wants to inherit.
func (h *sourceHead[T]) advance(inherited progress.Ranges) (idle bool) {
	open := h.info.Discover > 0
	switch {
	case !open && len(h.live) == 0:
		h.stated, h.reached = progress.All(), progress.Before(h.furthest)
		return false
	case !h.timed:
		// The task has no event time, so it must not keep the idle splits of other sources from inheriting.
		return true
	}
	common, holding := progress.All(), false
	for _, s := range h.live {
		if h.furthest = max(h.furthest, s.clock.Watermark()); s.idle {
			open = true
			continue
		}
		common, holding = common.Intersect(s.clock.Finished()), holding || s.To.IsZero()
	}
	if idle = open && !holding; open {
		reached := progress.Before(h.furthest)
		if idle {
			reached = reached.Union(withoutFuture(inherited)).Union(h.byClock())
		}
		common = common.Intersect(reached)
	}
	if h.now.Before(h.quietUntil) {
		h.wakeBy(h.quietUntil)
		return idle
	}
	// Only the end of all splits ends the task, even if their marks have passed their declared ranges.
	if stated := h.stated.Union(common); !stated.IsAll() {
		h.stated = stated
	}
	return idle
}

// clockStep is how often a task that follows the clock advances.
const clockStep = 100 * time.Millisecond

// byClock returns the times that an idle task has finished because of FollowClock.
func (h *sourceHead[T]) byClock() progress.Ranges {
	if h.clockLag == 0 || h.waiting() {
		return nil
	}
	h.wakeBy(h.now.Add(clockStep))
	return progress.Before(h.now.Add(-h.clockLag).UnixMilli())
}

// withoutFuture removes the range that reaches the end of time. It comes from sources that have ended or that only back-fill, and says
// nothing about how far the present has come.
func withoutFuture(r progress.Ranges) progress.Ranges {
	if last := len(r) - 1; last >= 0 && r[last].To == progress.End {
		return r[:last:last]
	}
	return r
}

// outside returns the times that a split has declared not to have.
func outside(split Split) progress.Ranges {
	from, to := progress.Start, progress.End
	if !split.From.IsZero() {
		from = split.From.UnixMilli()
	}
	if !split.To.IsZero() {
		to = split.To.UnixMilli()
	}
	return progress.Between(from, to).Complement()
}
