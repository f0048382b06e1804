// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file pauses the splits that are far ahead of others in event time, because their records would only wait in the state.
//
// A split makes others pause only while it has records to deliver, so a silent one blocks nothing. Neither does a back-fill that has declared
// its period. The slowest split is never paused, and so the source cannot come to a stop.

import (
	"time"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
)

const (
	// maxLead is how far in event time a split is read ahead of another one of its source, in milliseconds.
	maxLead = int64(time.Hour / time.Millisecond)
	// maxAhead is the number of records that a split may read beyond that before it waits for another task. Without them, tasks whose
	// records are sparse in time would take turns for each batch.
	maxAhead = 2 * stepRecords
	// paceUnit is the precision in which a task reports its slowest split, so that the figure seldom changes.
	paceUnit = int64(time.Minute / time.Millisecond)
	// patience is how long a split that has a backlog makes others wait although it delivers nothing, as between two fetches.
	patience = 5 * time.Second
)

// yielder may be implemented by a SplitReader that holds something which the other splits of its task need. Yield is called in place of Read
// while the split is ahead. long says that it waits for a split that is not delivering at this moment, or that another task reads.
type yielder interface{ Yield(long bool) }

// lead is what alignment knows about a split.
type lead struct {
	// flowing says that the last Read had records, and deliveredAt is the processing time of the last that had any.
	flowing     bool
	deliveredAt time.Time
	// ahead counts the records since the split was last within maxLead of the slowest one.
	ahead int
	// suspended says that it waits for that.
	suspended bool
}

// horizon returns the event time beyond which a split yields to the others of its task.
func (h *sourceHead[T]) horizon() int64 {
	horizon := progress.End
	for _, s := range h.live {
		if t := s.clock.Watermark(); s.flowing && s.To.IsZero() && t != progress.Start && t != progress.End {
			horizon = min(horizon, t+maxLead)
		}
	}
	return horizon
}

// sharedHorizon is like horizon for the splits of all tasks.
func (h *sourceHead[T]) sharedHorizon() int64 {
	if aligner, ok := h.task.Context.(graph.Aligner); ok && h.aligned && aligner.Slowest() != progress.End {
		return aligner.Slowest() + maxLead
	}
	return progress.End
}

// yields reports whether a split must not be read now.
func (s *splitState[T]) yields(horizon, shared int64) bool {
	t := s.clock.Watermark()
	if t <= shared {
		s.ahead = 0
	}
	s.suspended = s.flowing && s.ahead >= maxAhead
	yields := s.suspended || s.flowing && t > horizon
	if reader, ok := s.reader.(yielder); ok && yields {
		reader.Yield(s.suspended)
	}
	return yields
}

// delivered notes the result of a Read.
func (l *lead) delivered(count int, now time.Time) {
	l.flowing = count > 0
	l.ahead += count
	if l.flowing {
		l.deliveredAt = now
	}
}

// ownPace returns what the engine needs to align the tasks.
func (h *sourceHead[T]) ownPace() (p graph.Pace) {
	if !h.aligned {
		return p
	}
	at := progress.End
	until := progress.End
	for _, s := range h.live {
		t := s.clock.Watermark()
		if s.suspended {
			until = min(until, t-maxLead)
		}
		if t == progress.Start || t == progress.End {
			continue
		}
		expiry := s.deliveredAt.Add(patience)
		expected := !s.flowing && s.backlog > 0 && h.now.Before(expiry)
		if expected {
			h.wakeBy(expiry)
		}
		if s.To.IsZero() && (s.flowing || expected) {
			at = min(at, t-t%paceUnit)
		}
	}
	return graph.Pace{Behind: at != progress.End, At: at, Waits: until != progress.End, Until: until}
}
