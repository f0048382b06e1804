// SPDX-License-Identifier: Apache-2.0

// This file lets a topology's code arrive before its state. A task can start without its keys, but not without its code, and both
// transfers begin at the same moment and compete for the link and the processors.

package peer

import (
	"context"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// yieldFor is how long after its start a load gives way. The bound keeps a stuck download from prolonging the time without a further
	// replica.
	yieldFor = 5 * time.Second
	// yieldPause is how often a load checks whether the downloads have ended.
	yieldPause = 10 * time.Millisecond
)

// yielding is a receiver that takes no image while the load gives way.
type yielding struct {
	receiver
	wait func() error
}

func (y yielding) Install(shard int, image []byte) error {
	if err := y.wait(); err != nil {
		return err
	}
	return y.receiver.Install(shard, image)
}

// receiver returns where the keys of the load go.
func (l *loading) receiver(ctx context.Context) receiver {
	return yielding{receiver: l.load, wait: func() error {
		for l.givesWay(time.Since(l.began)) {
			if err := clock.Wait(ctx, yieldPause); err != nil {
				return err
			}
		}
		return nil
	}}
}

// givesWay spares a state that is small enough to arrive before it is used.
func (l *loading) givesWay(age time.Duration) bool {
	p := l.task.peers
	if p.Downloading == nil || age < p.serveAfter || age > yieldFor {
		return false
	}
	return p.Downloading()
}
