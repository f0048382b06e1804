// SPDX-License-Identifier: Apache-2.0

// This file watches one connection.

package moved

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/internal/sys/platform"
)

const (
	checkEvery    = time.Second
	lookupTimeout = 2 * time.Second
)

// Watch closes conn, which was dialled as address, once its data goes unacknowledged and the name no longer has the peer's address. It
// resolves nothing while the peer answers. stop ends the watch, and waits for it.
func Watch(ctx context.Context, conn net.Conn, address string) (stop func()) {
	host, _, _ := net.SplitHostPort(address) // it has been dialled
	socket, isTCP := conn.(*net.TCPConn)
	if !isTCP || net.ParseIP(host) != nil {
		return func() {}
	}
	ctx, cancel := context.WithCancel(ctx)
	var watcher sync.WaitGroup
	watcher.Go(func() {
		for clock.Wait(ctx, checkEvery) == nil {
			if retransmits(socket) && hasLeft(ctx, host, socket.RemoteAddr()) {
				_ = socket.Close() // its owner gets the error from the next read
				return
			}
		}
	})
	return func() {
		cancel()
		watcher.Wait()
	}
}

func retransmits(socket *net.TCPConn) (yes bool) {
	if raw, err := socket.SyscallConn(); err == nil {
		_ = raw.Control(func(fd uintptr) { yes = platform.Retransmits(fd) }) // it fails only if the socket is closed
	}
	return yes
}

// hasLeft reports whether a host has addresses, but not that of the peer.
func hasLeft(ctx context.Context, host string, peer net.Addr) bool {
	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()
	found, err := net.DefaultResolver.LookupNetIP(ctx, "ip", host)
	remote, unparsed := netip.ParseAddrPort(peer.String())
	if err != nil || unparsed != nil {
		return false
	}
	return !slices.ContainsFunc(found, func(address netip.Addr) bool { return address.Unmap() == remote.Addr().Unmap() })
}
