// SPDX-License-Identifier: Apache-2.0

package supervisor

// This file holds a new worker back while an old one of its topology ends on a port that stays with it, as after a rebalance. A stock worker
// listens until it is gone, so the new one would take it for its successor, and what it sent there would be lost.

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/supervisor/slot"
)

const (
	// endingPatience is how long after its grace an old worker is waited for, endingPause the time between two looks.
	endingPatience = 5 * time.Second
	endingPause    = 20 * time.Millisecond
)

// othersEnd says whether another port has a topology's worker that is to make way for one of the same topology. A port that is itself to change
// waits for none: its worker is ended only after its launch.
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
