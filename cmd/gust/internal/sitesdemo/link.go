// SPDX-License-Identifier: Apache-2.0

// This file has the link between sites that a demo cuts.

package sitesdemo

import (
	"context"
	"io"
	"net"
	"sync"

	"github.com/gust-stream/gust/internal/netio/accept"
)

// Link passes connections on to a gateway, unless it is cut. The gateways authenticate each other through it.
type Link struct {
	mu   sync.Mutex // guards the fields below
	cut  bool
	open map[net.Conn]bool
}

// Run passes the connections of a listener to an address, until ctx ends. A link can run on several listeners, and a cut affects all of them.
func (l *Link) Run(ctx context.Context, ln net.Listener, address string) {
	const maxConnections = 16
	accept.Serve(ctx, ln, maxConnections, func(conn net.Conn, _ func()) {
		if !l.track(conn, true) {
			return
		}
		defer l.track(conn, false)
		gateway, err := new(net.Dialer).DialContext(ctx, "tcp", address)
		if err != nil {
			return // The caller tries again.
		}
		pass := func(to, from net.Conn) {
			_, _ = io.Copy(to, from) // The gateways report what ends their connection.
			_ = to.Close()
		}
		var back sync.WaitGroup
		back.Go(func() { pass(conn, gateway) })
		pass(gateway, conn)
		back.Wait()
	})
}

// track adds or removes a connection, and reports whether the link is whole.
func (l *Link) track(conn net.Conn, open bool) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.open == nil {
		l.open = map[net.Conn]bool{}
	}
	if delete(l.open, conn); open && !l.cut {
		l.open[conn] = true
	}
	return !l.cut
}

// setCut cuts the link or restores it.
func (l *Link) setCut(cut bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.cut = cut; cut {
		for conn := range l.open {
			_ = conn.Close() // Its copying ends with that.
		}
	}
}
