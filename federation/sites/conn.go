// SPDX-License-Identifier: Apache-2.0

// This file implements the layer between a socket, or a relayed stream, and the multiplexer: TLS with few system calls.

package sites

import (
	"bufio"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"slices"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/netio/lowlatency"
)

// The kernel may hold as many unsent bytes as the link carries in unsentTime, within these limits. Streams take turns
// before the kernel's queue, so a heartbeat waits only for that queue and one turn. With a lower limit, the queue of a fast
// link runs empty between writes. BBR then never learns the link's rate, and retransmits half of the data.
const (
	minUnsent  = 64 << 10
	maxUnsent  = 1 << 20
	unsentTime = 20 * time.Millisecond
)

// unsent adjusts that limit (TCP_NOTSENT_LOWAT) to a socket's write rate. It does nothing on other connections.
type unsent struct {
	socket syscall.RawConn
	since  time.Time
	bytes  int // bytes written since the last adjustment
}

func boundUnsent(conn net.Conn) (u unsent) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		u.socket, _ = tcp.SyscallConn() // Without the limit, heartbeats only wait longer.
	}
	u.wrote(0)
	return u
}

func (u *unsent) wrote(n int) {
	u.bytes += n
	took := time.Since(u.since)
	if u.socket == nil || took < 5*unsentTime {
		return
	}
	limit := min(max(int(float64(u.bytes)*unsentTime.Seconds()/took.Seconds()), minUnsent), maxUnsent)
	_ = u.socket.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, limit) })
	u.since, u.bytes = time.Now(), 0
}

// secureConn is a TLS connection after its handshake. It adds its traffic to a link's counters.
type secureConn struct {
	*tls.Conn
	transport *bufferedConn
	link      *link
	unsent    unsent
	term      uint64 // the term of the gateway at the other end; see terms.go
}

// secure runs the handshake as tls.Client or tls.Server. It closes raw if the handshake fails.
func secure(ctx context.Context, raw net.Conn, as func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) (*secureConn, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	c := &secureConn{transport: &bufferedConn{Conn: lowlatency.Wrap(raw)}, unsent: boundUnsent(raw)}
	c.Conn = as(c.transport, cfg)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // The handshake's error is the one to report.
		return nil, err
	}
	c.transport.in = bufio.NewReaderSize(c.transport.Conn, 128<<10) // Only authenticated connections get a buffer.
	return c, nil
}

func (c *secureConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.link.received.Add(int64(n))
	c.link.quiet.Store(0)
	return n, err
}

func (c *secureConn) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	c.unsent.wrote(n)
	return n, errors.Join(err, c.transport.flush())
}

// WriteNow implements mux.Hasty.
func (c *secureConn) WriteNow(b []byte) (sent bool) {
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	return c.transport.tryFlush() && err == nil // TLS returns the error again at the next Write.
}

// Close omits TLS's close_notify alert, because sending it would block on a peer that does not read.
func (c *secureConn) Close() error { return c.transport.Close() }

// bufferedConn is the connection below TLS, which would otherwise make a system call for each 16 KiB record. After the
// handshake, only a flush writes to the socket. Anything that TLS writes while it reads, such as a reply to a key update,
// is thus sent with the next heartbeat at the latest, and never makes WriteNow wait for the peer.
type bufferedConn struct {
	net.Conn
	in *bufio.Reader // nil during the handshake

	mu   sync.Mutex // guards held
	held []byte
}

func (g *bufferedConn) Read(b []byte) (int, error) {
	if g.in == nil {
		return g.Conn.Read(b)
	}
	return g.in.Read(b)
}

func (g *bufferedConn) Write(b []byte) (int, error) {
	if g.in == nil {
		return g.Conn.Write(b)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = append(g.held, b...)
	return len(b), nil
}

func (g *bufferedConn) flush() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := g.Conn.Write(g.held)
	g.held = g.held[:0]
	return err
}

// tryFlush writes what the connection accepts without blocking, keeps the rest, and reports whether all was written.
func (g *bufferedConn) tryFlush() (all bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = slices.Delete(g.held, 0, lowlatency.TryWrite(g.Conn, g.held))
	return len(g.held) == 0
}
