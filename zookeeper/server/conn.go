// SPDX-License-Identifier: Apache-2.0

// This file implements one connection. One goroutine reads its requests, and a second one runs while there are responses to write.

package server

import (
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/tree"
)

const (
	// maxHello is the largest first frame; a connect request has 45 bytes.
	maxHello = 1 << 10
	// smallFrame is the size up to which a frame is read without drawing on the shared memory budget.
	smallFrame = 64 << 10
	// inFlight is how many requests of one connection may wait for their answer.
	inFlight = 64
	// maxPending and maxPendingAll bound the bytes of responses and events that wait for slow clients, for one connection and for all. A
	// connection that exceeds either is closed.
	maxPending    = 32 << 20
	maxPendingAll = 256 << 20
	// keepBuffer is the largest output buffer that an idle connection keeps, in bytes.
	keepBuffer = 512
	// frameTimeout limits the time to read the rest of a frame, and the time of one write.
	frameTimeout = 30 * time.Second
)

// conn is one client connection.
type conn struct {
	s      *Server
	nc     net.Conn
	stream io.ReadWriter // nc, or TLS on it; closing nc never blocks, unlike closing that
	id     uint64
	slot   chan struct{} // holds one token for each unanswered request
	done   chan struct{} // closed with the connection

	mu      sync.Mutex // guards the fields below
	pending []byte
	answers int // the number of responses in pending
	writing bool
	last    bool // close when pending is written
	closed  bool

	// These fields belong to the reading goroutine, which sets subject before it delivers the first request.
	subject   string
	sasl      sasl.Server
	saslEnded bool

	// These fields belong to the engine's goroutine.
	client   *tree.Client
	timeout  time.Duration
	resumes  bool // the client has asked for an existing session
	admitted bool // the session is attached, and requests are served
	refused  bool // the final response has been queued
}

func newConn(s *Server, nc net.Conn, id uint64) *conn {
	c := &conn{s: s, nc: nc, stream: nc, id: id, slot: make(chan struct{}, inFlight), done: make(chan struct{})}
	if s.cfg.TLS != nil {
		c.stream = tls.Server(nc, s.cfg.TLS)
	}
	return c
}

// close may be called from any goroutine, and more than once.
func (c *conn) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.closeLocked()
}

func (c *conn) closeLocked() {
	if c.closed {
		return
	}
	c.closed = true
	close(c.done)
	_ = c.nc.Close() // the socket is released even on an error
	c.s.outBytes.Add(-int64(len(c.pending)))
	c.pending = nil
}

func (c *conn) isClosed() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.closed
}

// read hands requests to the engine until the connection ends.
func (c *conn) read() {
	defer c.close()
	if err := c.readAll(); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) {
		level := zap.WarnLevel // The client has violated the protocol.
		if _, lost := errors.AsType[net.Error](err); lost {
			level = zap.DebugLevel // Lost connections are routine.
		}
		c.s.log.Log(level, "connection ends", zap.Stringer("peer", c.nc.RemoteAddr()), zap.Error(err))
	}
	select {
	case c.s.reqs <- request{c: c, kind: kindGone}:
	case <-c.s.stopped:
	}
}

func (c *conn) readAll() error {
	if ok, err := c.readOpening(); !ok {
		return err
	}
	var head [4]byte
	for {
		if err := c.nc.SetReadDeadline(time.Time{}); err != nil {
			return err
		}
		if _, err := io.ReadFull(c.stream, head[:]); err != nil {
			return err
		}
		frame, err := c.readBody(int32(binary.BigEndian.Uint32(head[:])))
		if err != nil {
			return err
		}
		if !c.deliver(request{c: c, kind: kindFrame, frame: frame, step: c.stepSASL(frame)}) {
			c.s.handled(frame)
			return nil
		}
	}
}

// deliver hands a request over once the connection has a free slot for it.
func (c *conn) deliver(r request) bool {
	select {
	case c.slot <- struct{}{}:
	case <-c.done:
		return false
	}
	select {
	case c.s.reqs <- r:
		return true
	case <-c.done:
	case <-c.s.stopped:
	}
	return false
}

// handled returns the memory that readBody took from the budget for a frame.
func (s *Server) handled(frame []byte) {
	if len(frame) > smallFrame {
		s.large.give(len(frame))
	}
}

// readBody reads a frame of n bytes. The buffer grows as bytes arrive, so announcing a large frame allocates little.
func (c *conn) readBody(n int32) ([]byte, error) {
	limit := c.s.cfg.MaxFrame
	if n < 0 || int(n) > limit {
		return nil, fmt.Errorf("frame of %d bytes announced, at most %d are taken", n, limit)
	}
	if err := c.nc.SetReadDeadline(time.Now().Add(frameTimeout)); err != nil {
		return nil, err
	}
	size := int(n)
	if size <= smallFrame {
		b := make([]byte, size)
		_, err := io.ReadFull(c.stream, b)
		return b, err
	}
	if !c.s.large.take(size, c.done) {
		return nil, net.ErrClosed
	}
	b := make([]byte, 0, smallFrame)
	for len(b) < size {
		if len(b) == cap(b) {
			b = append(b, 0)[:len(b)]
		}
		m, err := io.ReadFull(c.stream, b[len(b):min(cap(b), size)])
		b = b[:len(b)+m]
		if err != nil {
			c.s.large.give(size)
			return nil, err
		}
	}
	return b, nil
}

// send queues bytes for the client. answers is the number of responses among them, as opposed to watch events. If last is set, the connection is
// closed once they are written.
func (c *conn) send(b []byte, answers int, last bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return
	}
	total := c.s.outBytes.Add(int64(len(b)))
	if len(c.pending) > 0 && (len(c.pending)+len(b) > maxPending || total > maxPendingAll) {
		c.s.outBytes.Add(-int64(len(b)))
		c.s.log.Warn("connection reads too slowly", zap.Stringer("peer", c.nc.RemoteAddr()), zap.Int("bytes", len(c.pending)))
		c.closeLocked()
		return
	}
	c.pending = append(c.pending, b...)
	c.answers += answers
	c.last = c.last || last
	if !c.writing {
		c.writing = true
		c.s.connWG.Add(1)
		go c.flush()
	}
}

// flush writes the pending bytes until none are left.
func (c *conn) flush() {
	defer c.s.connWG.Done()
	var reuse []byte
	for {
		c.mu.Lock()
		if len(c.pending) == 0 || c.closed {
			c.writing = false
			if c.last {
				c.closeLocked()
			}
			if cap(c.pending) > keepBuffer {
				c.pending = nil
			}
			c.mu.Unlock()
			return
		}
		b, answers := c.pending, c.answers
		c.pending, c.answers = reuse[:0], 0
		c.mu.Unlock()

		err := c.nc.SetWriteDeadline(time.Now().Add(frameTimeout))
		if err == nil {
			_, err = c.stream.Write(b)
		}
		c.s.outBytes.Add(-int64(len(b)))
		for range answers {
			<-c.slot
		}
		if err != nil {
			c.close()
		}
		reuse = b
		if cap(reuse) > smallFrame {
			reuse = nil
		}
	}
}
