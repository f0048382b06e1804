// SPDX-License-Identifier: Apache-2.0

// This file is the wait.

package clock

import (
	"context"
	"time"
)

// Wait waits for d and returns nil, or the context's cause if ctx ends before that.
func Wait(ctx context.Context, d time.Duration) error {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return nil
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}
