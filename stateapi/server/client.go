// SPDX-License-Identifier: Apache-2.0

// This file manages one client's connection: reading frames, enforcing limits, and closing it.

package server

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/wire"
)

// smallFrame is the size up to which a frame does not count against the budget for large requests.
const smallFrame = 1 << 20

// client is one connection. It has at most one request in progress.
type client struct {
	server *Server
	conn   *net.UnixConn
	peer   peer
	ctx    context.Context //nolint:containedctx // the context of this connection's requests
	stop   context.CancelFunc

	in      *wire.Reader
	out     wire.Builder
	greeted bool
	notices *notices // nil unless the client has asked for them
	expires bool     // a state with a time to live was opened on this connection
	value   []byte   // buffer reused by get
	taken   int64    // bytes that the current request has taken from the budget

	readsWhileLoading bool            // the hello had that flag
	loading           <-chan struct{} // not nil if the last open found its state loading; closed when the load has ended

	// mu guards the fields below against the goroutines that watch and stop the server.
	mu       sync.Mutex
	sessions map[uint64]struct{} // opened on this connection; only its own goroutine writes the map
	busy     time.Time           // when the current request began; zero if there is none
	closed   bool
}

func newClient(ctx context.Context, s *Server, conn *net.UnixConn, p peer) *client {
	c := &client{server: s, conn: conn, peer: p, in: wire.NewReader(conn), sessions: map[uint64]struct{}{}}
	c.ctx, c.stop = context.WithCancel(ctx)
	c.in.Admit = c.admit
	return c
}

// serve answers requests until the connection ends.
func (c *client) serve() {
	defer c.stop()
	defer c.close()
	for {
		err := c.next()
		c.server.pending.give(c.taken)
		c.taken = 0
		if err == nil && c.hasTableToMap() {
			return
		}
		if err == nil {
			continue
		}
		if !isNormalClose(err) {
			c.server.log.Warn("closed the connection of a client of keyed state", zap.Stringer("client", c.peer), zap.Error(err))
		}
		return
	}
}

// hasTableToMap reports whether the load has ended during which the client has opened its state. Closing the connection between two
// requests then makes the client resume its session, and map the table.
func (c *client) hasTableToMap() bool {
	select {
	case <-c.loading:
		return true
	default:
		return false
	}
}

// isNormalClose reports whether an error is an ordinary end of a connection, which is not worth logging.
func isNormalClose(err error) bool {
	return errors.Is(err, io.EOF) || errors.Is(err, net.ErrClosed) || errors.Is(err, unix.ECONNRESET) || errors.Is(err, unix.EPIPE) ||
		errors.Is(err, errStopping) || errors.Is(err, context.Canceled)
}

// next reads a request and answers it. An error ends the connection.
func (c *client) next() error {
	var deadline time.Time // none, because a client may be idle between requests
	if !c.greeted {
		deadline = time.Now().Add(c.server.limits.hello)
	}
	if err := c.conn.SetReadDeadline(deadline); err != nil {
		return err
	}
	if err := c.in.Wait(); err != nil {
		return c.explainTimeout(err)
	}
	if !c.begin() {
		return errStopping
	}
	defer c.end()
	if err := c.conn.SetReadDeadline(time.Now().Add(c.server.limits.frame)); err != nil {
		return err
	}
	frame, err := c.in.Next()
	if err != nil {
		err = c.explainTimeout(err)
		if !isNormalClose(err) && !errors.Is(err, io.ErrUnexpectedEOF) {
			c.answerError(frame.Request, err)
		}
		return err
	}
	return c.handle(&frame)
}

// explainTimeout says which limit was exceeded if err is a timeout, and otherwise returns err.
func (c *client) explainTimeout(err error) error {
	switch {
	case !errors.Is(err, os.ErrDeadlineExceeded):
		return err
	case !c.greeted:
		return fmt.Errorf("no hello within %v: %w", c.server.limits.hello, err)
	}
	return fmt.Errorf("a request came too slowly: %w", err)
}

// admit checks a frame's length before its body is read, and charges a large one to the budget.
func (c *client) admit(length int) error {
	if !c.greeted && length > 64 {
		return malformed("a first message of %d bytes", length)
	}
	if length <= smallFrame {
		return nil
	}
	if !c.server.pending.take(int64(length)) {
		return fmt.Errorf("a request of %d bytes does not fit beside those of other clients, which may total %d bytes: %w",
			length, c.server.cfg.MaxPending, stateapi.ErrNotReady)
	}
	c.taken = int64(length)
	return c.conn.SetReadDeadline(time.Now().Add(c.timeFor(length)))
}

func (c *client) timeFor(length int) time.Duration {
	return c.server.limits.frame + time.Duration(length>>20)*time.Second
}

// send writes the answer that has been built in out.
func (c *client) send() error {
	frame, err := c.out.Frame()
	if err != nil {
		return err
	}
	if err := c.conn.SetWriteDeadline(time.Now().Add(c.timeFor(len(frame)))); err != nil {
		return err
	}
	_, err = c.conn.Write(frame)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return fmt.Errorf("an answer of %d bytes was not taken: %w", len(frame), err)
	}
	return err
}

// answerError sends an error. It ignores a failure to send, because the connection is about to be closed.
func (c *client) answerError(request uint32, err error) {
	c.out.Begin(wire.Error, request)
	wire.AppendError(&c.out, err)
	_ = c.send()
}

// refuse tells a connection that was not admitted why, if that is possible without blocking.
func (c *client) refuse(err error) {
	c.out.Begin(wire.Error, 0)
	wire.AppendError(&c.out, err)
	if frame, err := c.out.Frame(); err == nil && c.conn.SetWriteDeadline(time.Now().Add(time.Millisecond)) == nil {
		_, _ = c.conn.Write(frame)
	}
}

// begin marks the start of a request. It returns false if the connection has been closed.
func (c *client) begin() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	c.busy = time.Now()
	return true
}

func (c *client) end() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.busy = time.Time{}
}

// closeIdle closes the connection if no request is in progress, and reports whether it is now closed.
func (c *client) closeIdle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.busy.IsZero() && !c.closed {
		c.closed = true
		_ = c.conn.Close() // no request can be affected
	}
	return c.closed
}

func (c *client) close() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.stop()
	if !c.closed {
		c.closed = true
		_ = c.conn.Close() // the client sees the connection end
	}
}

// cancelIfHungUp cancels a long-running request whose client has disconnected.
func (c *client) cancelIfHungUp() {
	c.mu.Lock()
	long := !c.closed && !c.busy.IsZero() && time.Since(c.busy) > watchEvery
	c.mu.Unlock()
	if long && hungUp(c.conn) {
		c.stop()
	}
}

func hungUp(conn *net.UnixConn) bool {
	raw, err := conn.SyscallConn()
	if err != nil {
		return true
	}
	gone := false
	err = raw.Control(func(fd uintptr) {
		poll := []unix.PollFd{{Fd: int32(fd), Events: platform.PollHangUp}}
		n, err := unix.Poll(poll, 0)
		gone = err == nil && n > 0 && poll[0].Revents&(platform.PollHangUp|unix.POLLHUP|unix.POLLERR) != 0
	})
	return gone || err != nil
}
