// SPDX-License-Identifier: Apache-2.0

// This file bounds the number of connections.

package httpd

import (
	"context"
	"crypto/tls"
	"net"
	"net/http"
	"slices"
	"sync"

	"github.com/gust-stream/gust/internal/sys/fdlimit"
)

// DefaultMaxConns is how many connections a server has open at once, unless Config.MaxConns is set.
const DefaultMaxConns = 256

// conns are the open connections. At the bound a new one takes the place of the one on which nothing has happened for longest, so those who
// send or read nothing keep nobody out.
type conns struct {
	limit  int
	files  *fdlimit.Share
	load   *Load
	served sync.WaitGroup // the goroutines of net/http, one a connection

	mu   sync.Mutex
	open []net.Conn                      // by their last change, the oldest first; guarded by mu
	ends map[net.Conn]context.CancelFunc // guarded by mu
	// waiting holds the connections that must not be closed for new ones; guarded by mu.
	waiting map[net.Conn]bool
}

// begin is http.Server's ConnContext. net/http does not notice that a connection is closed while a body is unread, so a request that waits for
// something would outlive its place among the open ones.
func (c *conns) begin(ctx context.Context, conn net.Conn) context.Context {
	c.mu.Lock()
	defer c.mu.Unlock()
	ctx, c.ends[conn] = context.WithCancel(ctx)
	return context.WithValue(ctx, connKey{}, tracked{c, conn})
}

// changed is http.Server's ConnState.
func (c *conns) changed(conn net.Conn, state http.ConnState) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer func() { c.load.Connections.Store(int64(len(c.open))) }()
	if state == http.StateActive {
		c.load.Requests.Add(1)
	}
	switch state {
	case http.StateNew:
		c.served.Add(1)
		c.open = append(c.open, conn)
		if len(c.open) > c.limit || !c.files.Take() {
			oldest := slices.IndexFunc(c.open, func(other net.Conn) bool { return !c.waiting[other] }) // at worst the new one
			cut(c.open[oldest])                                                                        // its file is the new one's now
			c.ends[c.open[oldest]]()
			c.open = slices.Delete(c.open, oldest, oldest+1)
		}
	case http.StateActive, http.StateIdle:
		c.touch(conn)
	case http.StateClosed, http.StateHijacked:
		if at := slices.Index(c.open, conn); at >= 0 {
			c.open = slices.Delete(c.open, at, at+1)
			c.files.Give()
		}
		c.ends[conn]()
		delete(c.ends, conn)
		c.served.Done()
	}
}

// touch makes a connection the last one to be closed for a new one. The caller holds mu.
func (c *conns) touch(conn net.Conn) {
	if at := slices.Index(c.open, conn); at >= 0 {
		c.open = append(slices.Delete(c.open, at, at+1), conn)
	}
}

// closeAll ends every connection and waits for its handler.
func (c *conns) closeAll() {
	c.mu.Lock()
	for _, conn := range c.open {
		cut(conn)
	}
	c.mu.Unlock()
	c.served.Wait()
}

// cut closes a connection without the last words of TLS, which would wait for a peer that does not read.
func cut(conn net.Conn) {
	if secured, ok := conn.(*tls.Conn); ok {
		conn = secured.NetConn()
	}
	_ = conn.Close() // it fails when it is closed already
}
