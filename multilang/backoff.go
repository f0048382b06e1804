// SPDX-License-Identifier: Apache-2.0

package multilang

// This file says how long to wait before a child is started again.

import (
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
)

const (
	firstWait = 100 * time.Millisecond
	longWait  = 30 * time.Second
	// fineRun is so long a life that what came before is forgotten.
	fineRun = time.Minute
)

// Backoff is the pauses of one task's children. The first restart is at once, further ones wait twice as long each.
type Backoff struct{ restarts int }

// Next is the pause before the next child; ran is how long the last one lived.
func (b *Backoff) Next(ran time.Duration) time.Duration {
	if ran >= fineRun {
		b.restarts = 0
	}
	b.restarts++
	if b.restarts == 1 {
		return 0
	}
	return backoff.Delay(firstWait, longWait, b.restarts-2)
}
