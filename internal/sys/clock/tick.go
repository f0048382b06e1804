// SPDX-License-Identifier: Apache-2.0

package clock

import (
	"context"
	"time"
)

// WaitTick waits until the time is a multiple of period, or ctx ends. Loops with the same period thus wake their process once, however many
// they are.
func WaitTick(ctx context.Context, period time.Duration) error {
	return Wait(ctx, period-time.Duration(time.Now().UnixNano())%period)
}
