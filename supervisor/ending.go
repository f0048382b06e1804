// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file delays a new worker while an old worker of its topology is stopping on a port that the topology keeps, as after a
// rebalance. A Storm worker listens until it exits, so the new worker would mistake it for its successor, and the tuples sent to
// it would be lost.

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/supervisor/slot"
)

const (
	// endingPatience is how long a launch waits for an old worker beyond its grace period. endingPause is the polling
	// interval.
	endingPatience = 5 * time.Second
	endingPause    = 20 * time.Millisecond
)

// othersEnd reports whether another port has a worker of the topology that is about to be replaced by one of the same topology.
// It returns false if the port own is itself to be replaced, because that worker is stopped only after its launch.
func (s *Supervisor) othersEnd(topologyID string, own int) (ending bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for number, want := range s.given {
		has := s.board.currentOf(number)
		switch {
		case has == nil || has.TopologyID != topologyID || slot.Equivalent(has, want.Assignment):
		case number == own:
			return false
		case want.Assignment != nil && want.Assignment.TopologyID == topologyID:
			ending = true
		}
	}
	return ending
}

// awaitEnding returns when othersEnd no longer holds, or it has taken too long.
func (p *port) awaitEnding(ctx context.Context, topologyID string) {
	ctx, cancel := context.WithTimeout(ctx, p.cfg.Slot.KillGrace+endingPatience)
	defer cancel()
	for p.othersEnd(topologyID, p.number) {
		if clock.Wait(ctx, endingPause) != nil {
			return
		}
	}
}
