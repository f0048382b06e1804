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
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/brisk"
)

// What the kernel may hold back is what the line carries in unsentTime, within these bounds. Streams take turns in front of it, so a heartbeat waits
// for this and one turn. With less a fast line's queue runs empty between writes; BBR then never learns the line's rate, and sends half of all twice.
const (
	leastUnsent = 64 << 10
	mostUnsent  = 1 << 20
	unsentTime  = 20 * time.Millisecond
)

// unsent keeps that bound on a socket; on other connections it does nothing.
type unsent struct {
	socket syscall.RawConn
	since  time.Time
	bytes  int // written since
}

func boundUnsent(conn net.Conn) (u unsent) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		u.socket, _ = tcp.SyscallConn() // else heartbeats wait longer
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
	most := min(max(int(float64(u.bytes)*unsentTime.Seconds()/took.Seconds()), leastUnsent), mostUnsent)
	_ = u.socket.Control(func(fd uintptr) { _ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, most) })
	u.since, u.bytes = time.Now(), 0
}

// secured is a connection after its handshake, which counts its bytes for a link.
type secured struct {
	*tls.Conn
	below  *gathering
	link   *link
	unsent unsent
}

// secure shakes hands as tls.Client or tls.Server, and closes raw if that goes wrong.
func secure(ctx context.Context, raw net.Conn, as func(net.Conn, *tls.Config) *tls.Conn, cfg *tls.Config) (*secured, error) {
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	c := &secured{below: &gathering{Conn: brisk.Wrap(raw)}, unsent: boundUnsent(raw)}
	c.Conn = as(c.below, cfg)
	if err := c.HandshakeContext(ctx); err != nil {
		_ = raw.Close() // never used
		return nil, err
	}
	c.below.in = bufio.NewReaderSize(c.below.Conn, 128<<10) // not for strangers
	return c, nil
}

func (c *secured) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.link.received.Add(int64(n))
	c.link.quiet.Store(0)
	return n, err
}

func (c *secured) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	c.unsent.wrote(n)
	return n, errors.Join(err, c.below.flush())
}

// WriteNow makes it a mux.Hasty.
func (c *secured) WriteNow(b []byte) (sent bool) {
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	return c.below.tryFlush() && err == nil // TLS keeps its error
}

// Close leaves out TLS's last word, which would wait for a peer that reads nothing.
func (c *secured) Close() error { return c.below.Close() }

// gathering is the connection under TLS, which would read and write each 16 KiB apart. After the handshake only a flush writes to the socket. So what
// TLS writes while it reads, such as answers to key updates, goes with the next heartbeat at the latest, and never makes WriteNow wait for a peer.
type gathering struct {
	net.Conn
	in *bufio.Reader // nil during the handshake

	mu   sync.Mutex // guards held
	held []byte
}

func (g *gathering) Read(b []byte) (int, error) {
	if g.in == nil {
		return g.Conn.Read(b)
	}
	return g.in.Read(b)
}

func (g *gathering) Write(b []byte) (int, error) {
	if g.in == nil {
		return g.Conn.Write(b)
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = append(g.held, b...)
	return len(b), nil
}

func (g *gathering) flush() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	_, err := g.Conn.Write(g.held)
	g.held = g.held[:0]
	return err
}

// tryFlush goes on holding what the connection does not take at once.
func (g *gathering) tryFlush() (all bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.held = slices.Delete(g.held, 0, brisk.TryWrite(g.Conn, g.held))
	return len(g.held) == 0
}
