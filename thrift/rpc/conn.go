// SPDX-License-Identifier: Apache-2.0

// This file serves one connection, one call at a time.

package rpc

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/intake"
)

// conn is one peer. Its own goroutine does everything, so an idle peer costs
// that goroutine's stack, this struct and nothing else.
type conn struct {
	server *Server
	raw    net.Conn // the TCP connection
	nc     net.Conn // raw, or TLS over raw
	peer   PeerInfo
	frames frameReader
	vector net.Buffers // for a reply in several pieces

	token *tokenLogin // nil unless it has logged in with a worker token

	request frame    // of the current call
	session *Session // nil without Config.Sessions

	older, newer *conn     // guarded by conns.mu, as are the fields below
	ring         *ring     // the one that it is in, or nil
	since        time.Time // when its present request or reply began
	pending      bool      // it has not finished its handshake
	extra        bool      // it was admitted beyond the limit, and has no share of files
}

func newConn(s *Server, raw net.Conn) *conn {
	c := &conn{server: s, raw: raw, nc: raw, peer: PeerInfo{Addr: raw.RemoteAddr(), Local: raw.LocalAddr()}}
	c.frames = frameReader{r: c.nc, limit: s.cfg.MaxRequest, pool: s.buffers, budget: s.budget, abort: c.abort, unframed: s.cfg.Unframed}
	return c
}

// abort makes the connection's reads and writes fail. Any goroutine may call it.
func (c *conn) abort() {
	_ = c.raw.Close() // nothing is left to be done about it
}

// serve runs the connection until either side closes it.
func (c *conn) serve(base context.Context) {
	s := c.server
	defer s.conns.remove(c)
	if s.cfg.hasHandshake() && !c.authenticate(base) {
		return
	}
	ctx := c.openSession(context.WithValue(context.WithValue(base, serverKey{}, s), peerKey{}, &c.peer))
	defer c.session.end()
	for {
		var err error
		if c.request, err = c.next(ctx); err != nil {
			c.logEnd(err)
			if errors.Is(err, errUnaskedSASL) && c.nc.SetWriteDeadline(time.Now().Add(lingerTime)) == nil {
				c.refuseSASL(err.Error())
				c.linger()
			}
			return
		}
		s.conns.work(c)
		if !c.call(ctx, &c.request) || !s.conns.rest(c) {
			return
		}
	}
}

// next waits for a frame. It returns io.EOF whenever the connection ends between calls.
func (c *conn) next(ctx context.Context) (frame, error) {
	cfg := &c.server.cfg
	if err := c.nc.SetReadDeadline(time.Now().Add(cfg.ReadIdleTimeout)); err != nil {
		return frame{}, io.EOF // closed by the server meanwhile
	}
	if err := c.frames.wait(); err != nil {
		// The connection was closed, reset or idle for too long. No call is in progress, so this is a regular end.
		return frame{}, io.EOF
	}
	if !c.server.conns.transfer(c) || !c.keepsLogin() {
		return frame{}, io.EOF
	}
	until := time.Now().Add(cfg.FrameTimeout)
	if err := c.nc.SetReadDeadline(until); err != nil {
		return frame{}, fmt.Errorf("set deadline: %w", err)
	}
	return c.frames.read(ctx, until)
}

// logEnd logs why a connection ended, unless it ended regularly.
func (c *conn) logEnd(err error) {
	var size *FrameSizeError
	switch {
	case errors.Is(err, io.EOF):
	case errors.As(err, &size):
		key := zap.Skip()
		if cfg := &c.server.cfg; cfg.FrameKey != "" && size.Limit == cfg.MaxFrame && size.Size > 0 {
			key = zap.String("key", cfg.FrameKey)
		}
		c.server.log.Warn("frame refused", zap.Stringer("peer", c.peer.Addr), zap.Error(err), key)
	case errors.Is(err, errMalformed), errors.Is(err, errUnaskedSASL):
		c.server.log.Warn("message refused", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	case errors.Is(err, os.ErrDeadlineExceeded), errors.Is(err, context.DeadlineExceeded), errors.Is(err, intake.ErrStalled):
		c.server.log.Warn("incomplete frame discarded", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	default:
		c.server.log.Debug("connection lost", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	}
}

// reply writes a message that consists of framed, which begins with room for the length prefix, and body, which may
// be empty.
func (c *conn) reply(framed []byte, body [][]byte) error {
	if err := c.nc.SetWriteDeadline(time.Now().Add(c.server.cfg.WriteTimeout)); err != nil {
		return fmt.Errorf("set deadline: %w", err)
	}
	if c.frames.unframed {
		framed = framed[prefixLen:]
	} else {
		seal(framed, sizeOf(body))
	}
	if len(body) == 0 {
		_, err := c.nc.Write(framed)
		return err
	}
	c.vector = append(append(c.vector[:0], framed), body...)
	kept := c.vector // WriteTo consumes the vector
	defer func() {
		clear(kept)
		c.vector = kept[:0]
	}()
	if c.nc != c.raw { // TLS has no vectored write, and a copy is cheaper than another record
		_, err := c.nc.Write(bytes.Join(kept, nil))
		return err
	}
	_, err := c.vector.WriteTo(c.nc)
	return err
}
