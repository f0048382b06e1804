// SPDX-License-Identifier: Apache-2.0

// This file is a connection as a whole: its start, its end, and what comes over it.

package mux

import (
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
)

const (
	// mostServed bounds the streams that the other end has open here. More are closed at once.
	mostServed = 4096
	// With tight bytes of memory for what is not read yet, streams get the least credit; mostHeld end the session.
	tight    = 64 << 20
	mostHeld = 256 << 20
	// mostUnwritten bounds the frames that wait for the connection. Only those without data can become so many.
	mostUnwritten = 1 << 20
)

// Config is how one end of a Session behaves.
type Config struct {
	// Caller is set at exactly one of the two.
	Caller bool
	// Compress is for what this end sends.
	Compress bool
}

// Session is the streams of one connection. Its methods may be called from any goroutine.
type Session struct {
	cfg     Config
	conn    net.Conn
	running sync.WaitGroup

	mu      sync.Mutex // guards all below, and the streams; the connection is never used under it
	ended   error
	streams map[uint32]*stream
	lastID  uint32
	served  int
	held    int // capacity of all streams' unread
	sending
}

// New makes a Session that owns conn, and starts nothing.
func New(conn net.Conn, cfg Config) *Session {
	s := &Session{cfg: cfg, conn: conn, streams: map[uint32]*stream{}}
	s.toSend.L, s.busy = &s.mu, true // until send has begun
	if cfg.Caller {
		s.lastID = 1
	}
	return s
}

// Run calls serve, on a goroutine of its own, for each stream that the other end opens, and closes the stream afterwards. When the connection fails
// or after Close it calls ending with the reason, and returns after the last serve.
func (s *Session) Run(serve func(Stream), ending func(error)) {
	s.running.Go(func() { s.Close(s.send()) })
	s.Close(s.receive(serve))
	ending(s.ended) // set once
	s.running.Wait()
}

// Close ends the connection and all streams. The first reason counts, which must not be nil.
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
	_ = s.conn.Close() // perhaps not for the first time
}

// Open opens a stream without waiting. After the end of the session, or its own Close, a stream's error is io.ErrClosedPipe.
func (s *Session) Open() (Stream, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.ended != nil {
		return nil, io.ErrClosedPipe
	}
	for s.lastID += 2; s.streams[s.lastID] != nil; { // ids go round
		s.lastID += 2
	}
	s.tell(head{openFrame, s.lastID, 0})
	return s.add(s.lastID), nil
}

func (s *Session) receive(serve func(Stream)) (err error) {
	var u unpacker
	for space := make([]byte, piece); err == nil; {
		if _, err = io.ReadFull(s.conn, space[:headSize]); err != nil {
			break
		}
		h, body := headOf(space), []byte(nil)
		if h.kind == dataFrame || h.kind == packedFrame {
			if h.number > piece {
				return fmt.Errorf("frame of %d bytes, at most %d", h.number, piece)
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
	case len(s.next) > mostUnwritten:
		return errors.New("it sends and does not read")
	case h.kind == openFrame:
		if st != nil || h.stream%2 == s.lastID%2 {
			return fmt.Errorf("stream %d is not its to open", h.stream)
		}
		s.accept(h.stream, serve)
	case st == nil: // closed here meanwhile
	case h.kind == closeFrame:
		st.left = true
		st.wake()
	case h.kind == creditFrame:
		if int64(st.credit)+int64(h.number) > mostWindow {
			return fmt.Errorf("credit of more than %d bytes", mostWindow)
		}
		st.credit += int(h.number)
		s.offer(st)
	default:
		return st.take(body)
	}
	return nil
}

// accept serves a stream of the other end. The caller holds mu.
func (s *Session) accept(id uint32, serve func(Stream)) {
	if s.served == mostServed {
		s.tell(head{closeFrame, id, 0})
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
