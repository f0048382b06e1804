// SPDX-License-Identifier: Apache-2.0

// This file passes the workers' connections on to the Border of the next placement. A stock worker drops what it has for a connection that is down,
// and a spout that has all its pending tuples among those stands still until the message timeout.

package border

import (
	"context"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/brisk"
	"github.com/gust-stream/gust/internal/clock"
	"github.com/gust-stream/gust/messaging/kryo"
)

// mostLingering is how long a Border that retires tries to ack what it has taken.
const mostLingering = 2 * time.Second

// workerConn is a worker's connection for the time of one Border.
type workerConn struct {
	net.Conn
	site   string
	unread []byte        // what the Border before had read and not taken; after served, what this one has
	served chan struct{} // closed when nothing reads or writes it any more

	mu   sync.Mutex // guards left, and deadlines
	left bool       // for the next Border: reads fail, and Close does nothing
}

// port is the listener for the tasks of a site.
type port struct {
	net.Listener
	site string
}

func (p port) Accept() (net.Conn, error) {
	conn, err := p.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &workerConn{Conn: brisk.Wrap(conn), site: p.site, served: make(chan struct{})}, nil
}

func (c *workerConn) Read(b []byte) (int, error) {
	if len(c.unread) == 0 {
		return c.Conn.Read(b)
	}
	n := copy(b, c.unread)
	c.unread = c.unread[n:]
	return n, nil
}

func (c *workerConn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.left {
		return nil
	}
	return c.Conn.SetReadDeadline(t)
}

func (c *workerConn) hasLeft() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.left
}

func (c *workerConn) Close() error {
	if c.hasLeft() {
		return nil
	}
	return c.Conn.Close()
}

// leave ends its service here, and gives what it is to the next Border.
func (c *workerConn) leave() *workerConn {
	c.mu.Lock()
	c.left = true
	_ = c.SetDeadline(time.Now()) // of one that is closed, the next read tells
	c.mu.Unlock()
	<-c.served
	_ = c.SetDeadline(time.Time{})
	return &workerConn{Conn: c.Conn, site: c.site, unread: c.unread, served: make(chan struct{})}
}

// Retire stops taking tuples, acks those that it has, and leaves the connections that have brought any to next, which must be run after b has ended.
func (b *Border) Retire(ctx context.Context, next *Border) {
	b.mu.Lock()
	conns := slices.Collect(maps.Keys(b.senders))
	b.mu.Unlock()
	for i, c := range conns {
		conns[i] = c.leave()
		if moved := b.movedFrom(c.site, next); moved != nil {
			_ = writeStatus(c.Conn, c.site, kryo.Status{Blocked: moved}) // the next read tells
		}
	}
	next.inherited = conns
	for began := time.Now(); b.owesAcks() && time.Since(began) < mostLingering; {
		if clock.Wait(ctx, tick/20) != nil {
			return
		}
	}
}

// movedFrom are the tasks that go from a site's port to another. A worker would send to that one before it is connected, so it is told to hold their
// tuples back, which it does until the new port says otherwise.
func (b *Border) movedFrom(site string, next *Border) (moved []int32) {
	here := b.cfg.Span.Ports[site]
	for id, task := range b.tasks.all {
		if there := next.cfg.Span.Ports[next.tasks.all[id].site]; b.cfg.Span.Ports[task.site] == here && there != here && there != 0 {
			moved = append(moved, int32(id))
		}
	}
	return moved
}

func (b *Border) owesAcks() bool {
	if slices.ContainsFunc(b.allOutlets(), func(o *outlet) bool { return o.unacked.Load() > 0 }) {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.owed) > 0 || slices.ContainsFunc(slices.Collect(maps.Values(b.workers)), func(w *worker) bool { return w.busy })
}

// serveInherited goes on where the Border before has stopped.
func (b *Border) serveInherited(ctx context.Context) {
	for _, c := range b.inherited {
		b.noteSender(c)
		b.parts.Go(func() {
			defer context.AfterFunc(ctx, func() { _ = c.Close() })()
			b.serveWorker(ctx, c, func() {})
		})
	}
	b.inherited = nil
}

func (b *Border) noteSender(c *workerConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.senders[c] = true
}

func (b *Border) forgetSender(c *workerConn) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.senders, c)
}
