// SPDX-License-Identifier: Apache-2.0

// This file is one stream, a net.Conn, and its credit.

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

// Bounds of what a stream may have sent that is not read. It begins with the least; the most is 1 Gbit/s at 100 ms.
const (
	leastWindow = 128 << 10
	mostWindow  = 16 << 20
)

// stream is guarded by its session's mu.
type stream struct {
	session          *Session
	id               uint32
	closed, left     bool // by this end, by the other
	readers, writers waiters

	unread  bytes.Buffer
	allowed int       // what the other end may still send
	window  int       // allowed and unread together, at the last grant
	granted time.Time // when that was
	lately  float64   // bytes that were read until then, each fading within about a second

	awaits  func([]byte) bool // of Await
	offered bool              // it runs

	writing   bool
	unwritten []byte // the rest of the Write that waits
	credit    int
	sent      int64
	inLine    bool
}

// waiters are the goroutines in Read, or those in Write.
type waiters struct {
	sync.Cond
	deadline time.Time
}

// wait returns at the deadline at the latest.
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

func (w *waiters) late() bool { return !w.deadline.IsZero() && time.Until(w.deadline) <= 0 }

func (w *waiters) setDeadline(t time.Time) error {
	w.L.Lock()
	defer w.L.Unlock()
	w.deadline = t
	w.Broadcast()
	return nil
}

// add makes a stream. The caller holds mu.
func (s *Session) add(id uint32) *stream {
	st := &stream{session: s, id: id, allowed: leastWindow, window: leastWindow, credit: leastWindow}
	st.readers.L, st.writers.L = &s.mu, &s.mu
	s.streams[id] = st
	return st
}

func (st *stream) wake() {
	st.readers.Broadcast()
	st.writers.Broadcast()
}

// take keeps what has come for Read.
func (st *stream) take(body []byte) error {
	if st.allowed -= len(body); st.allowed < 0 {
		return fmt.Errorf("stream %d goes beyond its credit", st.id)
	}
	if st.handOver(body) {
		return nil
	}
	before := st.unread.Cap()
	st.unread.Write(body)
	st.readers.Broadcast()
	if st.session.held += st.unread.Cap() - before; st.session.held > mostHeld {
		return fmt.Errorf("what is not read takes more than %d bytes", mostHeld)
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
	st.lately, st.granted = st.lately*math.Exp(-now.Sub(st.granted).Seconds())+float64(read), now
	want := int(min(leastWindow+st.lately, mostWindow))
	if st.session.held > tight {
		want = leastWindow
	}
	if st.window = max(want, open); want > open {
		st.allowed += want - open
		st.session.tell(head{creditFrame, st.id, uint32(want - open)})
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
		case st.readers.late():
			return 0, os.ErrDeadlineExceeded
		case st.unread.Len() > 0 || len(b) == 0:
			n := copy(b, st.unread.Next(len(b)))
			if st.unread.Len() == 0 && s.held > tight/2 {
				st.dropUnread()
			}
			st.grant()
			return n, nil
		case st.left:
			return 0, io.EOF
		case s.ended != nil:
			return 0, io.ErrClosedPipe
		}
	}
}

func (st *stream) Write(b []byte) (n int, err error) {
	st.session.mu.Lock()
	defer st.session.mu.Unlock()
	for st.writing { // whatever would end this Write ends that one
		st.writers.Wait()
	}
	if err := st.unwritable(); err != nil {
		return 0, err
	}
	st.writing, st.unwritten = true, b
	for st.session.offer(st); len(st.unwritten) > 0; st.writers.wait() {
		if err = st.unwritable(); err != nil {
			break
		}
	}
	n, st.writing, st.unwritten = len(b)-len(st.unwritten), false, nil
	st.writers.Broadcast()
	return n, err
}

func (st *stream) unwritable() error {
	switch {
	case st.closed || st.left || st.session.ended != nil:
		return io.ErrClosedPipe
	case st.writers.late():
		return os.ErrDeadlineExceeded
	}
	return nil
}

// Close never waits. The other end still reads what was written.
func (st *stream) Close() error {
	s := st.session
	s.mu.Lock()
	defer s.mu.Unlock()
	if st.closed {
		return nil
	}
	if !st.left {
		s.tell(head{closeFrame, st.id, 0})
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
