// SPDX-License-Identifier: Apache-2.0

package link

// This file accepts and makes the connections of a topology that authenticates or encrypts them.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/netio/accept"
)

// maxUnauthenticated limits the connections in their handshake. One more takes the place of the oldest.
const maxUnauthenticated = 512

// acceptSecured is the accept loop of a server with ServerConfig.Secure. A connection becomes a peer only after its handshake, so until
// then it is told nothing, delivers nothing, and cannot take a worker's place.
func (s *Server) acceptSecured(ctx context.Context, ln net.Listener) error {
	accept.Serve(ctx, ln, maxUnauthenticated, func(raw net.Conn, known func()) {
		conn, err := s.cfg.Secure(raw)
		if err != nil {
			if ctx.Err() == nil && !errors.Is(err, io.EOF) {
				s.log.Warn("refused a connection", zap.Stringer("peer", raw.RemoteAddr()), zap.Error(err))
			}
			return
		}
		known()
		p := s.enter(conn)
		defer s.leave(p)
		p.run(ctx)
	})
	if ctx.Err() == nil {
		return fmt.Errorf("accept on %s: %w", ln.Addr(), net.ErrClosed)
	}
	return nil
}

// securedSession is session for a client with ClientConfig.Secure. It reports whether the server has accepted the client, which in
// TLS 1.3 shows only after the handshake.
func (c *Client) securedSession(ctx context.Context, raw net.Conn) (accepted bool, err error) {
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })
	conn, err := c.cfg.Secure(raw)
	stop()
	if err != nil {
		_ = raw.Close() // it was never used
		return false, err
	}
	before := c.connects.Load()
	err = c.session(ctx, conn)
	return c.connects.Load() > before, err
}
