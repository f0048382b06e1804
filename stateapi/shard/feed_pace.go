// SPDX-License-Identifier: Apache-2.0

// This file slows a client down to the rate that the reader of a Feed can follow.
//
// A change waits while more than the Feed's window is queued. The window halves whenever the reader was slow to come back, and doubles
// otherwise. The reader therefore stays a fraction of a second behind, which bounds both the queue and the pause when a migration
// switches.

package shard

import (
	"context"
	"time"
)

const (
	minWindow = 512 << 10
	maxWindow = 16 << 20
	// promptTake is the time between two takes above which the window shrinks.
	promptTake = 200 * time.Millisecond
	// maxHold is the longest that one change waits for the reader.
	maxHold = time.Second
	// readerPatience is how long a reader may be silent before changes stop waiting for it.
	readerPatience = 10 * time.Second
)

// pacing is the state of a Feed that holds changes back. The namespace's mu guards it.
type pacing struct {
	window int
	taken  int           // the cost of the changes in the last take
	at     time.Time     // the time of the last take
	room   chan struct{} // closed by the next take
}

// nextWindow returns the window after a take.
func (p *pacing) nextWindow(now time.Time) int {
	if now.Sub(p.at) > promptTake && p.taken > 0 {
		return max(minWindow, min(p.window, p.taken)/2)
	}
	return min(maxWindow, 2*p.window)
}

// Pace makes changes wait for the Feed's reader, which must then empty the Feed frequently.
func (f *Feed) Pace() {
	f.n.mu.Lock()
	defer f.n.mu.Unlock()
	f.pacing = &pacing{window: maxWindow, at: time.Now(), room: make(chan struct{})}
}

// Crowded reports whether so many changes are queued that the reader should disregard any limit on its bandwidth.
func (f *Feed) Crowded() bool {
	f.n.mu.Lock()
	defer f.n.mu.Unlock()
	if f.pacing != nil {
		return f.bytes > f.pacing.window/2
	}
	return f.bytes > MaxFeedBytes/4
}

// notePace records a take of all queued changes. The caller holds the namespace's mu.
func (f *Feed) notePace() {
	if p := f.pacing; p != nil {
		now := time.Now()
		close(p.room)
		f.pacing = &pacing{window: p.nextWindow(now), taken: f.bytes, at: now, room: make(chan struct{})}
	}
}

// stopPacing releases the change that waits, and holds back no further ones. The caller holds the namespace's mu.
func (f *Feed) stopPacing() {
	if f.pacing != nil {
		close(f.pacing.room)
		f.pacing = nil
	}
}

// awaitFeeds returns when the readers of the namespace's Feeds allow another change.
func (n *namespace) awaitFeeds(ctx context.Context) {
	var room chan struct{}
	n.mu.Lock()
	for _, f := range n.feeds {
		if p := f.pacing; p != nil && f.bytes > p.window && time.Since(p.at) < readerPatience {
			room = p.room
		}
	}
	n.mu.Unlock()
	if room == nil {
		return
	}
	select {
	case <-room:
	case <-time.After(maxHold):
	case <-ctx.Done():
	}
}
