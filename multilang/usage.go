// SPDX-License-Identifier: Apache-2.0

package multilang

// This file measures how busy the child of a bolt is. Handing it a tuple takes no time, so Storm's execute latency cannot tell.

import (
	"sync"
	"time"
)

// Usage measures the children of one task of a bolt, one after the other. The zero value is ready, and a nil one measures nothing.
//
// A child is busy while it has tuples that it has neither acked nor failed, or a heartbeat that it has not answered. A child that
// is seen to answer a heartbeat before it has finished the tuples in front of it keeps tuples for later, as a batching bolt does.
// From then on only its heartbeats count. The time in which its executor waits for the bolts downstream does not count.
type Usage struct {
	mu         sync.Mutex
	conditions condition
	held       int           // tuples that the child has
	changed    time.Time     // when busy was last brought up to date
	busy       time.Duration // since began
	began      time.Time
	share      float64 // of the last period
	// history is nil until the first period has ended. It is a pointer, because released programs may compare a Usage.
	history *busyHistory
}

// busyHistory has the total busy time at moments within the window, the oldest first, and at the end of the last period.
type busyHistory struct {
	marks []busyMark
	total time.Duration
}

type busyMark struct {
	at   time.Time
	busy time.Duration
}

// condition is a set of facts about a child.
type condition uint8

const (
	answering condition = 1 << iota // it has answered a heartbeat, so it has started
	holding
	owesBeat
	keeping
	stalled
	ofChild = answering | holding | owesBeat | keeping
)

func (c condition) busy() bool {
	return c&(answering|stalled) == answering && (c&owesBeat != 0 || c&(holding|keeping) == holding)
}

// shortestPeriod is the least time over which a share is taken.
const shortestPeriod = 500 * time.Millisecond

// Read returns the share of the time since the last Read in which the child was busy, and how many tuples it has yet to process.
func (u *Usage) Read() (share float64, queued int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	now := time.Now()
	u.advance(now)
	if now.Sub(u.began) >= shortestPeriod {
		u.endPeriod(now)
	}
	if u.conditions&keeping != 0 {
		return u.share, 0
	}
	return u.share, u.held
}

const (
	// usageWindow is the time that Storm's capacity covers, and markEvery the step in which it moves.
	usageWindow = 10 * time.Minute
	markEvery   = 15 * time.Second
)

func (u *Usage) endPeriod(now time.Time) {
	if u.history == nil {
		u.history = &busyHistory{}
	}
	h := u.history
	if len(h.marks) == 0 || u.began.Sub(h.marks[len(h.marks)-1].at) >= markEvery {
		h.marks = append(h.marks, busyMark{u.began, h.total})
	}
	for len(h.marks) > 1 && now.Sub(h.marks[0].at) > usageWindow {
		h.marks = h.marks[1:]
	}
	u.share = float64(u.busy) / float64(now.Sub(u.began))
	h.total += u.busy
	u.busy = 0
	u.began = now
}

// Recent is like the share of Read, but covers the ten minutes before the last Read.
func (u *Usage) Recent() float64 {
	u.mu.Lock()
	defer u.mu.Unlock()
	h := u.history
	if h == nil {
		return 0
	}
	return float64(h.total-h.marks[0].busy) / float64(u.began.Sub(h.marks[0].at))
}

// SetStalled says whether the executor takes nothing from the child because the bolts downstream have no room.
func (u *Usage) SetStalled(on bool) { u.set(stalled, on) }

func (u *Usage) advance(now time.Time) {
	if u.began.IsZero() {
		u.began = now
	} else if u.conditions.busy() {
		u.busy += now.Sub(u.changed)
	}
	u.changed = now
}

func (u *Usage) set(c condition, on bool) {
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.change(c, on)
}

// change reads the clock only when a condition changes. The caller holds mu.
func (u *Usage) change(c condition, on bool) {
	next := u.conditions &^ c
	if on {
		next |= c
	}
	if next != u.conditions {
		u.advance(time.Now())
		u.conditions = next
	}
}

// hold notes how many tuples the child has. It is called once for a batch.
func (u *Usage) hold(tuples int) {
	if u == nil {
		return
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	u.held = tuples
	u.change(holding, tuples > 0)
}

// ended forgets what was known of a child.
func (u *Usage) ended() {
	u.hold(0)
	u.set(ofChild, false)
}

// probe is a heartbeat, by its number, and the number of tuples that were sent before it.
type probe struct{ beat, tuples int64 }

// checkKeeping is called for each answer to a heartbeat, and finds out whether the child keeps tuples for later.
func (b *Bolt) checkKeeping() {
	if b.syncs < b.probe.beat {
		return
	}
	if b.delivered-int64(b.held) < b.probe.tuples {
		b.child.cfg.Usage.set(keeping, true)
	}
	b.probe = probe{beat: b.child.life.sent.Load() + 1, tuples: b.delivered - int64(b.out.tuples)}
}
