// SPDX-License-Identifier: Apache-2.0

// This file implements a stream as a net.Conn, with its flow control.

package mux

import (
	"bytes"
	"fmt"
	"io"
	"math"
	"net"
	"os"
	"sync"
	"time"
)

// These bound a stream's window, the number of bytes that may be sent but not yet read. A stream starts with minWindow.
// maxWindow is enough for 1 Gbit/s at a round trip of 100 ms.
const (
	minWindow = 128 << 10
	maxWindow = 16 << 20
)

// stream implements Stream. Its session's mu guards it.
type stream struct {
	session            *Session
	id                 uint32
	closed, peerClosed bool // closed by this end, and by the other end
	readers, writers   waiters

	unread       bytes.Buffer
	allowed      int       // bytes that the other end may still send
	window       int       // sum of allowed and unread at the last grant
	granted      time.Time // time of the last grant
	recentlyRead float64   // bytes read up to then, decaying with a time constant of one second

	awaits  func([]byte) bool // the callback of a waiting Await
	offered bool              // that callback is running

	writing   bool
	unwritten []byte // the remainder of the Write in progress
	credit    int    // bytes that this end may still send
	sent      int64
	queued    bool // the stream is in the session's urgent or bulk queue
}

// waiters are the goroutines that are blocked in Read, or those that are blocked in Write.
type waiters struct {
	sync.Cond
	deadline time.Time
}

// wait blocks until the next broadcast or the deadline.
func (w *waiters) wait() {
	if !w.deadline.IsZero() {
		defer time.AfterFunc(time.Until(w.deadline), func() {
			w.L.Lock()
			defer w.L.Unlock()
			w.Broadcast()
		}).Stop()
	}
	w.Wait()
}

func (w *waiters) expired() bool { return !w.deadline.IsZero() && time.Until(w.deadline) <= 0 }

func (w *waiters) setDeadline(t time.Time) error {
	w.L.Lock()
	defer w.L.Unlock()
	w.deadline = t
	w.Broadcast()
	return nil
}

// add creates a stream. The caller holds mu.
func (s *Session) add(id uint32) *stream {
	st := &stream{session: s, id: id, allowed: minWindow, window: minWindow, credit: minWindow}
	st.readers.L, st.writers.L = &s.mu, &s.mu
	s.streams[id] = st
	return st
}

func (st *stream) wake() {
	st.readers.Broadcast()
	st.writers.Broadcast()
}

// take checks an incoming payload against the credit, and passes it to Await or buffers it for Read. The caller holds mu.
func (st *stream) take(body []byte) error {
	st.allowed -= len(body)
	if st.allowed < 0 {
		return fmt.Errorf("stream %d goes beyond its credit", st.id)
	}
	if st.handOver(body) {
		return nil
	}
	before := st.unread.Cap()
	st.unread.Write(body)
	st.readers.Broadcast()
	st.session.held += st.unread.Cap() - before
	if st.session.held > maxHeld {
		return fmt.Errorf("unread data takes more than %d bytes", maxHeld)
	}
	return nil
}

func (st *stream) dropUnread() {
	st.session.held -= st.unread.Cap()
	st.unread = bytes.Buffer{}
}

// grant gives new credit when a quarter of the window has been read.
func (st *stream) grant() {
	open := st.allowed + st.unread.Len()
	read := st.window - open
	if read < st.window/4 {
		return
	}
	now := time.Now()
	st.recentlyRead = st.recentlyRead*math.Exp(-now.Sub(st.granted).Seconds()) + float64(read)
	st.granted = now
	want := int(min(minWindow+st.recentlyRead, maxWindow))
	if st.session.held > softMaxHeld {
		want = minWindow
	}
	st.window = max(want, open)
	if want > open {
		st.allowed += want - open
		st.session.sendControl(head{creditFrame, st.id, uint32(want - open)})
	}
}

func (st *stream) Read(b []byte) (int, error) {
	s := st.session
	s.mu.Lock()
	defer s.mu.Unlock()
	for ; ; st.readers.wait() {
		switch {
		case st.closed:
			return 0, io.ErrClosedPipe
		case st.readers.expired():
			return 0, os.ErrDeadlineExceeded
		case st.unread.Len() > 0 || len(b) == 0:
			n := copy(b, st.unread.Next(len(b)))
			if st.unread.Len() == 0 && s.held > softMaxHeld/2 {
				st.dropUnread()
			}
			st.grant()
			return n, nil
		case st.peerClosed:
			return 0, io.EOF
		case s.ended != nil:
			return 0, io.ErrClosedPipe
		}
	}
}

func (st *stream) Write(b []byte) (n int, err error) {
	st.session.mu.Lock()
	defer st.session.mu.Unlock()
	for st.writing { // Any condition that would end this Write also ends the one in progress.
		st.writers.Wait()
	}
	if err := st.unwritable(); err != nil {
		return 0, err
	}
	st.writing, st.unwritten = true, b
	st.session.offer(st)
	for ; len(st.unwritten) > 0; st.writers.wait() {
		if err = st.unwritable(); err != nil {
			break
		}
	}
	n = len(b) - len(st.unwritten)
	st.writing = false
	st.unwritten = nil
	st.writers.Broadcast()
	return n, err
}

func (st *stream) unwritable() error {
	switch {
	case st.closed || st.peerClosed || st.session.ended != nil:
		return io.ErrClosedPipe
	case st.writers.expired():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// Close never blocks. The other end can still read what was written before.
func (st *stream) Close() error {
	s := st.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if st.closed {
		return nil
	}
	if !st.peerClosed {
		s.sendControl(head{closeFrame, st.id, 0})
	}
	st.closed = true
	delete(s.streams, st.id)
	st.dropUnread()
	st.wake()
	return nil
}

func (st *stream) SetDeadline(t time.Time) error {
	_ = st.readers.setDeadline(t) // never fails
	return st.writers.setDeadline(t)
}

func (st *stream) SetReadDeadline(t time.Time) error  { return st.readers.setDeadline(t) }
func (st *stream) SetWriteDeadline(t time.Time) error { return st.writers.setDeadline(t) }
func (st *stream) LocalAddr() net.Addr                { return st.session.conn.LocalAddr() }
func (st *stream) RemoteAddr() net.Addr               { return st.session.conn.RemoteAddr() }
