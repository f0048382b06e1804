// SPDX-License-Identifier: Apache-2.0

// This file pauses a running merge while this host sends replicas to a recovery. Hosts merge when they get no requests, so the loss of a
// primary starts merges just before its successor needs their processors and disks.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

// mergeYieldFor is the longest total time for which one merge pauses for recoveries. Meanwhile the merge holds its scratch table, and keeps
// obsolete files from being removed.
const mergeYieldFor = 15 * time.Second

// yieldToRecoveries returns a function that a merge calls between its steps. The function waits while replicas are being sent to a
// recovery, for at most total over all its calls.
func (k *ReplicaHost) yieldToRecoveries(ctx context.Context, total time.Duration) (wait func() error) {
	// A merge that begins during a recovery does not pause: it is needed to free the journal, which would otherwise fill the disk.
	if k.fetches.Load() > 0 {
		total = 0
	}
	return func() error {
		for ; total > 0 && k.fetches.Load() > 0; total -= yieldPause {
			if err := clock.Wait(ctx, yieldPause); err != nil {
				return err
			}
		}
		return nil
	}
}
