// SPDX-License-Identifier: Apache-2.0

// This file is the loop that accepts, with its list of strangers.

package accept

import (
	"container/list"
	"context"
	"errors"
	"net"
	"sync"
	"time"
)

// pause is the rest after an accept that went wrong, mostly for lack of files.
const pause = 50 * time.Millisecond

// Serve calls serve for each connection, on a goroutine of its own, and closes it afterwards. Until serve calls known, a connection is a stranger's:
// beyond so many of those, the oldest is closed. When ctx ends, Serve closes the listener and all connections, and returns after the last serve.
func Serve(ctx context.Context, ln net.Listener, strangers int, serve func(conn net.Conn, known func())) {
	var serving sync.WaitGroup
	defer serving.Wait()
	shut := sync.OnceFunc(func() { _ = ln.Close() })
	defer shut() // waits: Accept fails before Close has given the port back
	defer context.AfterFunc(ctx, shut)()
	var mu sync.Mutex // guards unknown
	unknown := list.New()
	for {
		conn, err := ln.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil {
			<-time.After(pause)
			continue
		}
		mu.Lock()
		entry := unknown.PushBack(conn)
		if unknown.Len() > strangers {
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
	}
}
