// SPDX-License-Identifier: Apache-2.0

// This file tracks the open connections of a server, and orders the idle ones by age.

package rpc

import (
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/netio/intake"
	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

// conns holds every open connection. The idle ones are also in a list, the longest idle first, so that a new
// connection can evict one at the limit and a stopping server can close them without touching running calls.
type conns struct {
	limit int
	files *fdlimit.Share // one taken for each connection

	mu       sync.Mutex
	all      map[*conn]struct{} // guarded by mu
	idle     ring               // guarded by mu
	moving   ring               // those that receive a request or send a reply, the slowest first; guarded by mu
	pending  pending            // guarded by mu
	draining bool               // guarded by mu
}

// ring links connections through their own fields; guarded by conns.mu.
type ring struct {
	first, last *conn
}

func newConns(limit int, files *fdlimit.Share) *conns {
	return &conns{limit: limit, files: files, all: make(map[*conn]struct{})}
}

// add registers a new connection as idle. At the limit it closes and returns a dispensable one, or returns false
// if there is none. A connection that begins with a handshake is registered as pending instead.
func (s *conns) add(c *conn) (evicted *conn, ok bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.draining {
		return nil, false
	}
	if c.server.cfg.hasHandshake() {
		return s.addPending(c), true
	}
	if !s.takeRoom() {
		evicted = s.dispensable()
		if evicted == nil {
			return nil, false
		}
		s.end(evicted) // the new connection inherits its share of files
	}
	s.all[c] = struct{}{}
	s.idle.push(c)
	return evicted, true
}

// takeRoom takes a share of files if the limits allow another connection. The caller holds mu.
func (s *conns) takeRoom() bool { return len(s.all)-s.pending.extra < s.limit && s.files.Take() }

// dispensable returns a connection whose peer has stalled in a request or a reply, or else the longest idle one, or nil. The caller
// holds mu.
func (s *conns) dispensable() *conn {
	if c := s.moving.first; c != nil && time.Since(c.since) >= intake.Stall {
		return c
	}
	return s.idle.first
}

// transfer marks a connection as one that has begun a request or a reply. False means that it has been closed meanwhile.
func (s *conns) transfer(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.all[c]; !ok {
		return false
	}
	s.idle.remove(c)
	c.since = time.Now()
	s.moving.push(c)
	return true
}

// work marks a connection as one whose request has arrived, so that it waits for the server and not for its peer.
func (s *conns) work(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.moving.remove(c)
}

// rest marks a connection as idle again. False means that it should close.
func (s *conns) rest(c *conn) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	if _, ok := s.all[c]; !ok || s.draining {
		return false
	}
	s.moving.remove(c)
	s.idle.push(c)
	return true
}

// remove forgets a connection and closes it.
func (s *conns) remove(c *conn) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drop(c)
}

// drain closes the idle and pending connections, and lets none become idle again.
func (s *conns) drain() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = true
	for s.idle.first != nil {
		s.drop(s.idle.first)
	}
	for s.pending.count > 0 {
		s.drop(s.pending.victim())
	}
}

// closeAll closes every connection, busy or not, and returns how many there were.
func (s *conns) closeAll() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.draining = true
	n := len(s.all)
	for c := range s.all {
		s.drop(c)
	}
	return n
}

func (s *conns) len() int {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.all)
}

// drop closes a connection unless it is closed already. The caller holds mu.
func (s *conns) drop(c *conn) {
	if _, ok := s.all[c]; ok {
		s.end(c)
		if !c.extra {
			s.files.Give()
		}
	}
}

// end closes the TCP connection below TLS, because a TLS close alert could block on a peer that does not read. The
// caller holds mu.
func (s *conns) end(c *conn) {
	delete(s.all, c)
	s.pending.remove(c)
	s.idle.remove(c)
	s.moving.remove(c)
	c.abort()
}

// push appends c; it must not be in a ring.
func (r *ring) push(c *conn) {
	c.older = r.last
	c.newer = nil
	c.ring = r
	if r.last != nil {
		r.last.newer = c
	} else {
		r.first = c
	}
	r.last = c
}

// remove takes c out if it is in.
func (r *ring) remove(c *conn) {
	if c.ring != r {
		return
	}
	if c.older != nil {
		c.older.newer = c.newer
	} else {
		r.first = c.newer
	}
	if c.newer != nil {
		c.newer.older = c.older
	} else {
		r.last = c.older
	}
	c.older = nil
	c.newer = nil
	c.ring = nil
}
