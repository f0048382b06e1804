// SPDX-License-Identifier: Apache-2.0

// This file implements one connection. One goroutine reads its requests, and a second one runs while there are responses to write.

package server

import (
	"context"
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
	"github.com/gust-stream/gust/internal/netio/intake"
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
	// connection that exceeds either is closed, unless no more than smallFrame waits for it.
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
	slot   chan struct{}   // holds one token for each unanswered request
	life   context.Context //nolint:containedctx // it ends with the connection
	end    context.CancelFunc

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
	c := &conn{s: s, nc: nc, stream: nc, id: id, slot: make(chan struct{}, inFlight)}
	c.life, c.end = context.WithCancel(context.Background())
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
	c.end()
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
	if err := c.readAll(); err != nil && !errors.Is(err, io.EOF) && !errors.Is(err, net.ErrClosed) && !errors.Is(err, context.Canceled) {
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
		frame, claim, err := c.readBody(int32(binary.BigEndian.Uint32(head[:])))
		if err != nil {
			return err
		}
		if !c.deliver(request{c: c, kind: kindFrame, frame: frame, claim: claim, step: c.stepSASL(frame)}) {
			claim.Release()
			return nil
		}
	}
}

// deliver hands a request over once the connection has a free slot for it.
func (c *conn) deliver(r request) bool {
	select {
	case c.slot <- struct{}{}:
	case <-c.life.Done():
		return false
	}
	select {
	case c.s.reqs <- r:
		return true
	case <-c.life.Done():
	case <-c.s.stopped:
	}
	return false
}

// readBody reads a frame of n bytes. The claim is its share of the budget, which is nil for a small frame.
func (c *conn) readBody(n int32) ([]byte, *intake.Claim, error) {
	limit := c.s.cfg.MaxFrame
	if n < 0 || int(n) > limit {
		return nil, nil, fmt.Errorf("frame of %d bytes announced, at most %d are taken", n, limit)
	}
	until := time.Now().Add(frameTimeout)
	if err := c.nc.SetReadDeadline(until); err != nil {
		return nil, nil, err
	}
	b := make([]byte, min(n, smallFrame))
	if _, err := io.ReadFull(c.stream, b); err != nil || n <= smallFrame {
		return b, nil, err
	}
	ctx, cancel := context.WithDeadline(c.life, until)
	defer cancel()
	claim := c.s.large.Claim(c.close)
	b, err := c.readRest(ctx, claim, b, int(n))
	if err == nil {
		claim.Arrived()
		return b, claim, nil
	}
	if claim.Release() {
		err = intake.ErrStalled
	}
	return nil, nil, err
}

// readRest extends b to size bytes. It doubles the buffer only when that is full, so announcing a large frame takes no memory.
func (c *conn) readRest(ctx context.Context, claim *intake.Claim, b []byte, size int) ([]byte, error) {
	for charged := 0; len(b) < size; charged = len(b) {
		next := min(2*len(b), size)
		if err := claim.Take(ctx, int64(next-charged)); err != nil {
			return nil, fmt.Errorf("wait for the memory of a frame of %d bytes: %w", size, err)
		}
		bigger := make([]byte, next)
		have := copy(bigger, b)
		b = bigger
		if _, err := io.ReadFull(c.stream, b[have:]); err != nil {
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
	tooMuch := len(c.pending)+len(b) > maxPending || total > maxPendingAll
	if tooMuch && len(c.pending) > smallFrame {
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
