// SPDX-License-Identifier: Apache-2.0

// This file waits on a state's next primary while the current one rebuilds its replicas elsewhere; see stateapi/replica/move.go.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// movePause is how often the next primary confirms that the record still names it.
const movePause = time.Second

// awaitMove returns when the record has changed. Until then, clients see a fetch that advances, so that a large state does not time them
// out. Nimbus ends the wait as soon as it no longer hears the current primary.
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

// isWantedElsewhere reports whether the task waits on another supervisor until this machine has built replicas.
func (t *task) isWantedElsewhere() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.config.Next != ""
}
