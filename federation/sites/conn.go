// SPDX-License-Identifier: Apache-2.0

// This file is what lies between a socket, or a relayed stream, and the streams: TLS with few system calls.

package sites

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/brisk"
)

// mostUnsent is what the kernel may hold back. Streams take turns in front of it, so a heartbeat waits for this and one turn.
const mostUnsent = 64 << 10

// boundUnsent sets mostUnsent where the system knows how; elsewhere heartbeats wait longer.
func boundUnsent(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, mostUnsent)
			})
		}
	}
}

// secured is a connection after its handshake, which counts its bytes for a link.
type secured struct {
	*tls.Conn
	below *gathering
	link  *link
}

// secure shakes hands as tls.Client or tls.Server, and closes raw if that goes wrong.
func secure(ctx context.Context, raw net.Conn, as func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) (*secured, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	boundUnsent(raw)
	raw = brisk.Wrap(raw)
	c := &secured{below: &gathering{Conn: raw}}
	c.Conn = as(c.below, cfg)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // never used
		return nil, err
	}
	c.below.in = bufio.NewReaderSize(raw, 128<<10) // not for strangers
	return c, nil
}

func (c *secured) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.link.received.Add(int64(n))
	return n, err
}

func (c *secured) Write(b []byte) (int, error) {
	c.below.hold()
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	return n, errors.Join(err, c.below.flush())
}

// WriteNow makes it a mux.Hasty.
func (c *secured) WriteNow(b []byte) (sent bool) {
	c.below.hold()
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	return c.below.tryFlush() && err == nil // TLS keeps its error
}

// Close leaves out TLS's last word, which would wait for a peer that reads nothing.
func (c *secured) Close() error { return c.below.Close() }

// gathering is the connection under TLS, which would read and write each 16 KiB apart.
type gathering struct {
	net.Conn
	in *bufio.Reader

	mu      sync.Mutex // guards all below: TLS also writes while it reads
	holding bool
	held    []byte
}

func (g *gathering) Read(b []byte) (int, error) {
	if g.in == nil {
		return g.Conn.Read(b)
	}
	return g.in.Read(b)
}

func (g *gathering) Write(b []byte) (int, error) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if !g.holding {
		return g.Conn.Write(b)
	}
	g.held = append(g.held, b...)
	return len(b), nil
}

func (g *gathering) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.holding = true
}

func (g *gathering) flush() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := g.Conn.Write(g.held)
	g.holding, g.held = false, g.held[:0]
	return err
}

// tryFlush goes on holding what the connection does not take at once.
func (g *gathering) tryFlush() (all bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = slices.Delete(g.held, 0, brisk.TryWrite(g.Conn, g.held))
	g.holding = len(g.held) > 0
	return !g.holding
}
