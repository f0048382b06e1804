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
	// yieldFor is how long after its start a load pauses for downloads of code. The bound keeps a stuck download from prolonging the time
	// in which the state lacks a replica.
	yieldFor = 5 * time.Second
	// yieldPause is how often a load checks whether the downloads have ended.
	yieldPause = 10 * time.Millisecond
)

// yielding is a receiver that calls wait before it installs an image, so that the load can pause for downloads of code.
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

// receiver returns the receiver for the load's images and batches, which pauses while the load gives way to downloads of code.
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

// givesWay reports whether a load of the given age must pause because code is being downloaded. A load never pauses before serveAfter, so
// that a small state arrives whole before it is used, nor after yieldFor.
func (l *loading) givesWay(age time.Duration) bool {
	p := l.task.peers
	if p.Downloading == nil || age < p.serveAfter || age > yieldFor {
		return false
	}
	return p.Downloading()
}
