// SPDX-License-Identifier: Apache-2.0

// This file is the timer on macOS, which is the runtime's.

package lowlatency

import (
	"context"
	"sync/atomic"
	"time"
)

// Alarm rings once for all calls of Set since it last rang.
type Alarm struct {
	timer *time.Timer
	set   atomic.Bool
}

// NewAlarm makes one that is not set.
func NewAlarm() (*Alarm, error) {
	timer := time.NewTimer(time.Hour)
	timer.Stop()
	return &Alarm{timer: timer}, nil
}

// Set has it ring after a time above 0, unless it is set already. Any goroutine may call it.
func (a *Alarm) Set(after time.Duration) {
	if !a.set.Swap(true) {
		a.timer.Reset(after)
	}
}

// Run calls ring each time, until ctx ends.
func (a *Alarm) Run(ctx context.Context, ring func()) {
	for {
		select {
		case <-a.timer.C:
			a.set.Store(false)
			ring()
		case <-ctx.Done():
			return
		}
	}
}
