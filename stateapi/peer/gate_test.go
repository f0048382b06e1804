// SPDX-License-Identifier: Apache-2.0

package peer_test

// This file lets a test hold the transfers of a load back, while look-ups and commits pass on their own connections.

import (
	"bytes"
	"net"
	"sync"
	"sync/atomic"
)

// gate delays the requests for shards. Its zero value is open.
type gate struct {
	mu     sync.Mutex
	tokens chan struct{} // each lets one request pass; nil while the gate is open
}

func (g *gate) hold() {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.tokens = make(chan struct{}, 1024)
}

func (g *gate) current() chan struct{} {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.tokens
}

// admit lets some requests pass.
func (g *gate) admit(requests int) {
	for range requests {
		g.current() <- struct{}{}
	}
}

func (g *gate) open() {
	g.mu.Lock()
	defer g.mu.Unlock()
	close(g.tokens)
	g.tokens = nil
}

type gatedListener struct {
	net.Listener

	gate    *gate
	sent    *atomic.Int64
	stopped chan struct{}
}

func newGatedListener(l net.Listener, g *gate, sent *atomic.Int64) *gatedListener {
	return &gatedListener{Listener: l, gate: g, sent: sent, stopped: make(chan struct{})}
}

func (l *gatedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil || l.gate.current() == nil { // Other tests keep the plain connection, through which the kernel sends files.
		return conn, err
	}
	return &gatedConn{Conn: conn, from: l, closed: make(chan struct{})}, nil
}

type gatedConn struct {
	net.Conn

	from   *gatedListener
	once   sync.Once
	closed chan struct{}
}

func (c *gatedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	for range bytes.Count(b[:n], []byte(`"kind":"load"`)) {
		tokens := c.from.gate.current()
		if tokens == nil {
			break
		}
		select {
		case <-tokens:
		case <-c.closed:
		case <-c.from.stopped:
			return 0, net.ErrClosed
		}
	}
	return n, err
}

func (c *gatedConn) Write(b []byte) (int, error) {
	c.from.sent.Add(int64(len(b)))
	return c.Conn.Write(b)
}

func (c *gatedConn) Close() error {
	c.once.Do(func() { close(c.closed) })
	return c.Conn.Close()
}
