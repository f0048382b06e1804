// SPDX-License-Identifier: Apache-2.0

// This file lets a state's next primary wait while the current primary rebuilds the next primary's replicas elsewhere; see
// stateapi/replica/move.go.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// movePause is how often a supervisor that waits to become a state's primary reads the record again.
const movePause = time.Second

// awaitMove waits until the record changes, on a supervisor that becomes the primary once the replicas that it hosts are rebuilt elsewhere.
// Meanwhile it shows clients a fetch that makes progress, so that they do not time out on a large state. Nimbus ends the wait as soon as it
// no longer hears from the current primary.
func (t *task) awaitMove(ctx context.Context, c replica.Config) {
	work := t.peers.Store.BeginWork(t.def.Name, stateapi.PhaseFetching)
	defer work.End()
	for changed := false; !changed && ctx.Err() == nil && !t.isRetired(); {
		w, err := t.peers.readRecord(ctx, t.def.Name)
		switch {
		case err != nil:
		case !w.Exists():
			t.retire()
		case w.Config.Epoch != c.Epoch:
			t.peers.Configure(w)
		default:
			work.Advance(0)
		}
		pause, cancel := context.WithTimeout(ctx, movePause)
		t.await(pause, func() bool {
			changed = t.config.Epoch != c.Epoch
			return changed
		})
		cancel()
	}
}

// isAwaitedByMove reports whether the task is assigned to another supervisor, and waits there until this machine has built the new
// replicas. Their transfer then ignores the bandwidth limit.
func (t *task) isAwaitedByMove() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.config.Next != ""
}
