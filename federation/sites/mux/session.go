// SPDX-License-Identifier: Apache-2.0

// This file defines Session, with its start, its end and the handling of incoming frames.

package mux

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

const (
	// maxServed limits the streams that the other end may have open. Further ones are closed at once.
	maxServed = 4096
	// When the buffers for unread data exceed softMaxHeld bytes, streams get only the minimum window. When they exceed
	// maxHeld, the session ends.
	softMaxHeld = 64 << 20
	maxHeld     = 256 << 20
	// maxUnwritten limits the bytes of frames that wait for the connection. Only control frames can pile up that far.
	maxUnwritten = 1 << 20
)

// Config holds the settings of one end of a Session.
type Config struct {
	// Caller must be set at exactly one of the two ends.
	Caller bool
	// Compress enables compression of the data that this end sends.
	Compress bool
}

// Session multiplexes the streams of one connection. Its methods may be called from any goroutine.
type Session struct {
	cfg     Config
	conn    net.Conn
	running sync.WaitGroup

	mu      sync.Mutex // guards the fields below and all streams; never held during I/O on conn
	ended   error
	streams map[uint32]*stream
	lastID  uint32
	served  int // open streams that the other end opened
	held    int // total capacity of the streams' unread buffers
	sending
}

// New returns a Session that owns conn. It starts nothing.
func New(conn net.Conn, cfg Config) *Session {
	s := &Session{cfg: cfg, conn: conn, streams: map[uint32]*stream{}}
	s.toSend.L = &s.mu
	s.busy = true // Nothing may be written until send has started.
	if cfg.Caller {
		s.lastID = 1
	}
	return s
}

// Run calls serve in a new goroutine for each stream that the other end opens, and closes the stream when serve returns.
// When the connection fails or is closed, Run calls ending with the reason. It returns after every serve has returned.
func (s *Session) Run(serve func(Stream), ending func(error)) {
	s.running.Go(func() { s.Close(s.send()) })
	s.Close(s.receive(serve))
	ending(s.ended) // ended never changes once it is set, so no lock is needed.
	s.running.Wait()
}

// Close ends the connection and all streams. why must not be nil, and only the first reason is kept.
func (s *Session) Close(why error) {
	s.mu.Lock()
	if s.ended == nil {
		s.ended = why
	}
	for _, st := range s.streams {
		st.wake()
	}
	s.toSend.Signal()
	s.mu.Unlock()
	_ = s.conn.Close() // It may already be closed.
}

// Open opens a stream without waiting for the other end. A stream returns io.ErrClosedPipe after it or its session was
// closed.
func (s *Session) Open() (Stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return nil, io.ErrClosedPipe
	}
	s.lastID += 2
	for s.streams[s.lastID] != nil { // Ids wrap around, so skip those in use.
		s.lastID += 2
	}
	s.sendControl(head{openFrame, s.lastID, 0})
	return s.add(s.lastID), nil
}

func (s *Session) receive(serve func(Stream)) (err error) {
	var u unpacker
	for space := make([]byte, maxPayload); err == nil; {
		if _, err = io.ReadFull(s.conn, space[:headSize]); err != nil {
			break
		}
		h, body := headOf(space), []byte(nil)
		if h.kind == dataFrame || h.kind == packedFrame {
			if h.number > maxPayload {
				return fmt.Errorf("frame of %d bytes is above the limit of %d", h.number, maxPayload)
			}
			body = space[:h.number]
			_, err = io.ReadFull(s.conn, body)
		}
		if err == nil && h.kind == packedFrame {
			body, err = u.unpack(body)
		}
		if err == nil {
			err = s.take(h, body, serve)
		}
	}
	return fmt.Errorf("connection ended: %w", err)
}

func (s *Session) take(h head, body []byte, serve func(Stream)) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	switch st := s.streams[h.stream]; {
	case h.kind < openFrame || h.kind > closeFrame:
		return fmt.Errorf("frame of unknown kind %d", h.kind)
	case len(s.next) > maxUnwritten:
		return errors.New("the peer keeps sending but does not read")
	case h.kind == openFrame:
		if st != nil || h.stream%2 == s.lastID%2 {
			return fmt.Errorf("the peer may not open stream %d", h.stream)
		}
		s.accept(h.stream, serve)
	case st == nil: // This end has already closed the stream.
	case h.kind == closeFrame:
		st.peerClosed = true
		st.wake()
	case h.kind == creditFrame:
		if int64(st.credit)+int64(h.number) > maxWindow {
			return fmt.Errorf("credit of more than %d bytes", maxWindow)
		}
		st.credit += int(h.number)
		s.offer(st)
	default:
		return st.take(body)
	}
	return nil
}

// accept starts serving a stream that the other end opened. The caller holds mu.
func (s *Session) accept(id uint32, serve func(Stream)) {
	if s.served == maxServed {
		s.sendControl(head{closeFrame, id, 0})
		return
	}
	s.served++
	st := s.add(id)
	s.running.Go(func() {
		serve(st)
		_ = st.Close() // never fails
		s.mu.Lock()
		defer s.mu.Unlock()
		s.served--
	})
}
