// SPDX-License-Identifier: Apache-2.0

// This file has the accept loop, and the server that limits unauthenticated connections.

package accept

import (
	"container/list"
	"context"
	"errors"
	"fmt"
	"net"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

// Retry says what Loop does after Accept has failed, which mostly means that the process is out of file descriptors.
type Retry struct {
	// First is the pause after one failure. It doubles with each further failure in a row, up to Max.
	First, Max time.Duration
	// Report is called before each pause, unless it is nil.
	Report func(err error, pause time.Duration)
}

// Loop passes each connection of ln to handle, which owns it and must not block. The caller has to close ln when ctx ends; Loop
// then returns nil. It returns an error if ln is closed before that.
func Loop(ctx context.Context, ln net.Listener, retry Retry, handle func(net.Conn)) error {
	failures := 0
	for {
		conn, err := ln.Accept()
		switch {
		case ctx.Err() != nil:
			if err == nil {
				_ = conn.Close() // the peer sees it as it would see a closed port
			}
			return nil
		case errors.Is(err, net.ErrClosed):
			return fmt.Errorf("accept on %s: %w", ln.Addr(), err)
		case err != nil:
			pause := backoff.Delay(retry.First, retry.Max, failures)
			failures++
			if retry.Report != nil {
				retry.Report(err, pause)
			}
			_ = clock.Wait(ctx, pause) // the next round checks the context
		default:
			failures = 0
			handle(conn)
		}
	}
}

// servePause is how long Serve waits after Accept has failed.
const servePause = 50 * time.Millisecond

// Serve calls serve for each connection, on a goroutine of its own, and closes the connection afterwards. A connection counts as
// unauthenticated until serve calls known; beyond maxUnknown of those, the oldest is closed. When ctx ends, Serve closes the
// listener and all connections, and returns after the last serve.
func Serve(ctx context.Context, ln net.Listener, maxUnknown int, serve func(conn net.Conn, known func())) {
	var serving sync.WaitGroup
	defer serving.Wait()
	shut := sync.OnceFunc(func() { _ = ln.Close() })
	defer shut() // waits: Accept fails before Close has given the port back
	defer context.AfterFunc(ctx, shut)()
	var mu sync.Mutex // guards unknown
	unknown := list.New()
	// The only error is a closed listener, which is one of the two ways to stop Serve.
	_ = Loop(ctx, ln, Retry{First: servePause, Max: servePause}, func(conn net.Conn) {
		mu.Lock()
		entry := unknown.PushBack(conn)
		if unknown.Len() > maxUnknown {
			if oldest, ok := unknown.Remove(unknown.Front()).(net.Conn); ok {
				_ = oldest.Close() // its serve sees it
			}
		}
		mu.Unlock()
		known := sync.OnceFunc(func() {
			mu.Lock()
			defer mu.Unlock()
			unknown.Remove(entry)
		})
		serving.Go(func() {
			defer known()
			defer func() { _ = conn.Close() }()
			defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
			serve(conn, known)
		})
	})
}
