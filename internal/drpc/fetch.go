// SPDX-License-Identifier: Apache-2.0

// This file hands requests to the spouts that poll for them.

package drpc

import (
	"slices"
	"time"
)

const (
	// burstGap is the longest pause between two requests of a burst.
	burstGap = 2 * time.Millisecond
	// drainPolls is the number of empty polls after which a spout has processed its acks. Storm's executor reads its queue in every
	// fourth round of its loop (topology.spout.recvq.skips).
	drainPolls = 8
)

// spout is a connection that fetches requests. It is guarded by broker.mu.
type spout struct {
	function  *function // nil before the first fetch, and while there is no room for the function
	shared    bool      // it has polled for more than one function
	running   int       // requests that it has fetched and that have not ended
	idlePolls int       // empty polls since it last had such a request, up to drainPolls
	fetched   time.Time // when it got its last request
	inBurst   bool      // its last poll got a request, which had arrived within burstGap of the one before
	left      time.Time // when the connection ended
	wake      chan struct{}
}

func newSpout() *spout { return &spout{wake: make(chan struct{}, 1)} }

// patience returns how long an empty fetch may wait for a request.
//
// Storm's spout sleeps for a millisecond after each empty poll, which is most of the latency of a fast function. A fetch that waits gets
// the next request at once. But the spout's thread also processes acks, failures and flushes, and cannot while it waits. So a fetch
// waits in only two cases. In a burst it waits for at most burstGap, which takes the place of the sleep, and a miss ends the burst.
// And it waits for the full time once the spout has nothing in flight and has had time to read its acks.
func (s *spout) patience(hold time.Duration) time.Duration {
	switch {
	case s.shared:
		return 0
	case s.inBurst:
		return min(hold, burstGap)
	case s.idlePolls >= drainPolls:
		return hold
	}
	return 0
}

// fetch returns the oldest request of a function, or nil.
func (b *broker) fetch(s *spout, name string, hungUp func() bool) *request {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fetches++
	f := b.join(s, name)
	if f == nil {
		return nil
	}
	if patience := s.patience(b.cfg.Hold); f.queue.Len() == 0 && patience > 0 && !b.hold(s, patience, hungUp) {
		f.wakeSpout() // the request that woke this spout needs another
		return nil
	}
	if f.queue.Len() == 0 {
		if s.inBurst = false; s.running == 0 {
			s.idlePolls = min(s.idlePolls+1, drainPolls)
		}
		return nil
	}
	r, _ := f.queue.Remove(f.queue.Front()).(*request)
	r.queued, r.spout = nil, s
	f.running++
	s.running++
	s.inBurst, s.fetched, s.idlePolls = r.arrived.Sub(s.fetched) < burstGap, time.Now(), 0
	return r
}

// hold waits for a request without holding mu, which the caller holds. It returns false if the worker has disconnected meanwhile,
// because a request would be lost with it.
func (b *broker) hold(s *spout, patience time.Duration, hungUp func() bool) bool {
	f := s.function
	f.held = append(f.held, s)
	b.mu.Unlock()
	timer := time.NewTimer(patience)
	select {
	case <-s.wake:
	case <-timer.C:
	}
	timer.Stop()
	gone := hungUp()
	b.mu.Lock()
	f.held = slices.DeleteFunc(f.held, func(other *spout) bool { return other == s })
	select {
	case <-s.wake: // it was woken after the timer had fired
	default:
	}
	return !gone
}

// wakeSpout ends the wait of one spout, if there is a request for it. The caller holds broker.mu.
func (f *function) wakeSpout() {
	if len(f.held) > 0 && f.queue.Len() > 0 {
		f.held[0].wake <- struct{}{} // it has room, because a spout is woken once for each wait
		f.held = slices.Delete(f.held, 0, 1)
	}
}

// join makes a connection a spout of the function, and returns nil if there is no room for that. The caller holds mu.
func (b *broker) join(s *spout, name string) *function {
	if s.function != nil {
		if s.function.name == name {
			return s.function
		}
		s.shared = true
		b.leave(s)
	}
	if len(name) > maxName || b.functions[name] == nil && len(b.functions) >= b.cfg.MaxFunctions && !b.evict() {
		return nil
	}
	s.function = b.functionNamed(name)
	s.function.spouts++
	return s.function
}

// evict fails the requests of one function that nobody serves, so that callers of unknown names cannot lock a topology out. It
// returns false if there is no such function. The caller holds mu.
func (b *broker) evict() bool {
	for _, f := range b.functions {
		if f.spouts > 0 || f.running > 0 {
			continue
		}
		for f.queue.Len() > 0 {
			r, _ := f.queue.Front().Value.(*request)
			b.end(r, b.tooManyFunctions(f.name))
		}
		return true
	}
	return false
}

// leave undoes join. The caller holds mu.
func (b *broker) leave(s *spout) {
	if f := s.function; f != nil {
		s.function = nil
		f.spouts--
		b.dropIfUnused(f)
	}
}

// disconnect records the end of a spout's connection.
func (b *broker) disconnect(s *spout) {
	b.mu.Lock()
	defer b.mu.Unlock()
	s.left = time.Now()
	b.leave(s)
}
