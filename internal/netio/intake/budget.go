// SPDX-License-Identifier: Apache-2.0

// This file grants memory to messages, and takes it back from those whose peers stall.

package intake

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// Stall is how long a message may wait for its peer while others need what it holds.
const Stall = 2 * time.Second

// ErrStalled reports a message that has lost its memory to others.
var ErrStalled = errors.New("the peer has stalled, and others need its memory")

// Budget is memory that the messages of several connections share. It is exceeded by at most one message.
type Budget struct {
	limit int64

	mu       sync.Mutex // guards the fields below, and those of all claims
	used     int64
	leaving  int64               // the part of used that aborted claims have yet to release
	claims   uint64              // the number of claims so far
	moving   map[*Claim]struct{} // those that hold memory and depend on their peer
	waiting  []*Claim            // the newest last
	exceeder *Claim              // the last one that has exceeded the limit, which never waits
	timer    *time.Timer         // runs while a claim waits for another to stall
}

// New returns a budget of so many bytes.
func New(limit int64) *Budget { return &Budget{limit: limit, moving: map[*Claim]struct{}{}} }

// Used returns the bytes that are taken.
func (b *Budget) Used() int64 {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.used
}

// Claim is the memory of one message. It is used by one goroutine at a time. A nil Claim holds nothing, and can be released.
type Claim struct {
	budget *Budget
	abort  func()

	number  uint64
	held    int64
	wanted  int64
	granted chan struct{} // closed when it has what it wanted
	since   time.Time     // when it began to move, postponed by each wait for memory
	paused  time.Time     // when its wait for memory began
	aborted bool
}

// Claim begins a message. abort must make its transfer fail, without calling the budget. It is not called after Arrived or Release.
func (b *Budget) Claim(abort func()) *Claim { return &Claim{budget: b, abort: abort} }

// TryTake takes n more bytes if they are free and nobody waits.
func (c *Claim) TryTake(n int64) bool {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	return c.tryTake(n)
}

func (c *Claim) tryTake(n int64) bool {
	b := c.budget
	if c.number == 0 {
		b.claims++
		c.number = b.claims
		c.since = time.Now()
	}
	if c.aborted || len(b.waiting) > 0 || b.used+n > b.limit {
		return false
	}
	c.grant(n)
	return true
}

func (c *Claim) grant(n int64) {
	c.held += n
	c.budget.used += n
	c.budget.moving[c] = struct{}{}
}

// Take waits for n more bytes until ctx ends. After an error, the claim must be released.
func (c *Claim) Take(ctx context.Context, n int64) error {
	granted, err := c.ask(n)
	if granted == nil {
		return err
	}
	select {
	case <-granted:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// ask returns a channel if the claim has to wait.
func (c *Claim) ask(n int64) (<-chan struct{}, error) {
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	switch {
	case c.aborted:
		return nil, ErrStalled
	case c.tryTake(n):
		return nil, nil
	case c == b.exceeder:
		c.grant(n)
		return nil, nil
	}
	delete(b.moving, c)
	c.wanted = n
	c.granted = make(chan struct{})
	c.paused = time.Now()
	at, _ := b.placeOf(c)
	b.waiting = slices.Insert(b.waiting, at, c)
	b.serve()
	return c.granted, nil
}

func (b *Budget) placeOf(c *Claim) (int, bool) {
	return slices.BinarySearchFunc(b.waiting, c.number, func(other *Claim, number uint64) int { return cmp.Compare(other.number, number) })
}

// Arrived says that the message is complete. It keeps its memory until Release, however long that takes.
func (c *Claim) Arrived() {
	if c == nil {
		return
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.moving, c)
}

// Release gives the memory back, and reports whether the transfer was aborted.
func (c *Claim) Release() (aborted bool) {
	if c == nil {
		return false
	}
	b := c.budget
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.moving, c)
	if at, waits := b.placeOf(c); waits {
		b.waiting = slices.Delete(b.waiting, at, at+1)
	}
	if b.exceeder == c {
		b.exceeder = nil
	}
	if c.aborted {
		b.leaving -= c.held
	}
	b.used -= c.held
	c.held = 0
	b.serve()
	return c.aborted
}

// serve grants what it can, and makes room for the next claim. The caller holds mu.
func (b *Budget) serve() {
	for len(b.waiting) > 0 {
		if b.used > b.limit {
			b.makeRoom()
			return
		}
		last := len(b.waiting) - 1
		c := b.waiting[last]
		if b.used+c.wanted > b.limit {
			b.exceeder = c
		}
		b.waiting = slices.Delete(b.waiting, last, last+1)
		c.since = c.since.Add(time.Since(c.paused))
		c.grant(c.wanted)
		close(c.granted)
	}
	if b.timer != nil {
		b.timer.Stop()
	}
}

// makeRoom aborts stalled claims until the excess is about to end. If it finds too few, it tries again when the next could have stalled.
func (b *Budget) makeRoom() {
	for b.used-b.leaving > b.limit {
		slowest := b.slowest()
		if slowest == nil {
			return // The memory belongs to complete messages, whose release calls serve.
		}
		if left := Stall - time.Since(slowest.since); left > 0 {
			b.serveAfter(left)
			return
		}
		delete(b.moving, slowest)
		slowest.aborted = true
		b.leaving += slowest.held
		slowest.abort()
	}
}

func (b *Budget) slowest() (slowest *Claim) {
	for c := range b.moving {
		if slowest == nil || c.since.Before(slowest.since) {
			slowest = c
		}
	}
	return slowest
}

func (b *Budget) serveAfter(wait time.Duration) {
	if b.timer != nil {
		b.timer.Reset(wait)
		return
	}
	b.timer = time.AfterFunc(wait, func() {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.serve()
	})
}
