// SPDX-License-Identifier: Apache-2.0

// Whether a worker that does not report its drain has stopped handling tuples.

package model

import "github.com/gust-stream/gust/nimbus/stats"

// Stillness compares successive statistics of the workers of one topology. The zero value is ready for use.
type Stillness struct{ counted map[Slot]handledCount }

// handledCount is what a worker had handled at an uptime. still is true if that was no more than in its previous statistics.
type handledCount struct {
	uptime  int32
	handled int64
	still   bool
}

// Observe returns the workers whose counters have not changed between their last two statistics. The counters are sampled, so a slow
// bolt can seem to stand still.
func (s *Stillness) Observe(now *stats.Topology) (still map[*stats.Worker]bool) {
	handled := map[*stats.Worker]int64{}
	for _, e := range now.Executors {
		if e.Counts != nil && !stats.IsSystem(e.Component) {
			sum := e.Counts.Sum(stats.AllTime, false)
			handled[e.Worker] += sum.Emitted + sum.Executed
		}
	}
	if s.counted == nil {
		s.counted = map[Slot]handledCount{}
	}
	still = map[*stats.Worker]bool{}
	for _, worker := range now.Workers {
		slot := Slot{Node: worker.Supervisor, Port: int64(worker.Port)}
		last, seen := s.counted[slot]
		if !seen || last.uptime != worker.Uptime {
			last = handledCount{uptime: worker.Uptime, handled: handled[worker], still: seen && last.handled == handled[worker]}
			s.counted[slot] = last
		}
		still[worker] = last.still
	}
	return still
}
