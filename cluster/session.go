// SPDX-License-Identifier: Apache-2.0

// This file tracks whether there is a connection and a session, and notifies those who wait for one.

package cluster

import (
	"sync"
	"sync/atomic"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"
)

// session is what this client knows of its session. It is safe for use by many goroutines.
type session struct {
	log    *zap.Logger
	origin time.Time

	heard      atomic.Int64 // when a server last sent something, in nanoseconds since origin
	negotiated atomic.Int64 // the session timeout in nanoseconds
	id         atomic.Uint64
	epoch      atomic.Int64
	zxid       atomic.Uint64 // the last transaction that a server has reported in this session

	mu        sync.Mutex // guards all fields below
	up        bool       // requests may be sent
	lost      time.Time  // when the connection was lost; zero while there is one
	next      chan struct{}
	listeners map[chan struct{}]struct{}
}

func newSession(timeout time.Duration, log *zap.Logger) *session {
	s := &session{log: log, origin: time.Now(), next: make(chan struct{}), listeners: map[chan struct{}]struct{}{}}
	s.negotiated.Store(int64(timeout))
	return s
}

func (s *session) timeout() time.Duration { return time.Duration(s.negotiated.Load()) }

// hear notes that a server has sent something.
func (s *session) hear() { s.heard.Store(int64(time.Since(s.origin))) }

// receive is like hear for the answers within a connection. After a pause of this process, the first to arrive may be older than the
// expiry of the session, so they must not make the old epoch valid again.
func (s *session) receive() {
	if !s.lapsed() {
		s.hear()
		return
	}
	s.epoch.Add(1) // before the session looks alive again
	s.hear()
	s.endEpoch()
}

// lapsed reports whether no server has been heard for so long that the session may have expired.
func (s *session) lapsed() bool {
	return time.Since(s.origin)-time.Duration(s.heard.Load()) >= s.timeout()
}

// grant notes a server's answer to the connect request. An id of 0 means that the session has expired.
func (s *session) grant(id uint64, timeout time.Duration) {
	if id != 0 {
		if id != s.id.Load() || s.lapsed() {
			s.epoch.Add(1)
		}
		s.negotiated.Store(int64(timeout))
		s.hear()
	}
	s.id.Store(id)
}

// abandon gives up the session if there is one and the connection was lost a session timeout ago. It reports whether it did.
func (s *session) abandon() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return !s.lost.IsZero() && time.Since(s.lost) >= s.timeout() && s.id.Swap(0) != 0
}

// endEpoch starts a new epoch within the same session.
func (s *session) endEpoch() {
	s.epoch.Add(1)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.up { // otherwise the next connection notifies them
		s.notify()
	}
}

// follow takes an event from the client library. It must not block.
func (s *session) follow(event zk.Event) {
	if event.Type != zk.EventSession {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	switch event.State {
	case zk.StateHasSession:
		s.lost = time.Time{}
		s.open()
	case zk.StateDisconnected:
		if s.lost.IsZero() {
			s.lost = time.Now()
		}
		s.up = false
	case zk.StateExpired:
		s.log.Warn("cluster state session expired")
	default:
	}
}

// open lets requests pass. The caller holds mu.
func (s *session) open() {
	s.up = true
	close(s.next)
	s.next = make(chan struct{})
	s.notify()
}

// notify wakes all listeners. The caller holds mu.
func (s *session) notify() {
	for c := range s.listeners {
		select {
		case c <- struct{}{}:
		default:
		}
	}
}

// connection reports whether requests may be sent, and returns a channel that is closed when the next connection is established.
func (s *session) connection() (up bool, next <-chan struct{}) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.up, s.next
}

// listen returns a channel as [State.Sessions] does, and a function that ends the notifications.
func (s *session) listen() (marks <-chan struct{}, stop func()) {
	c := make(chan struct{}, 1)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.listeners[c] = struct{}{}
	return c, func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.listeners, c)
	}
}

// Connected says whether there is a session with a server at this moment.
func (s *State) Connected() bool { return s.conn.State() == zk.StateHasSession }

// Sessions returns a channel that is signalled whenever a connection is established or a new [State.Epoch] begins. Owners of
// ephemeral nodes must then write them again. Pending signals are merged.
func (s *State) Sessions() <-chan struct{} {
	marks, _ := s.session.listen()
	return marks
}

// Epoch identifies a period in which this client has certainly kept its session and knows the outcome of its writes. It outlasts a
// short loss of the connection. It is 0 while the session has expired or may have, and it differs afterwards. Whoever caches the
// cluster state, or relies on an ephemeral node, must read again when the epoch changes.
func (s *State) Epoch() int64 {
	if s.session.id.Load() == 0 || s.session.lapsed() {
		return 0
	}
	return s.session.epoch.Load()
}
