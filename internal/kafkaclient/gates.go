// SPDX-License-Identifier: Apache-2.0

package kafkaclient

// This file dials brokers in such a way that all connections to one of them can be ended at once.

import (
	"context"
	"crypto/tls"
	"net"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

const dialLimit = 10 * time.Second

type gates struct {
	connect func(ctx context.Context, network, address string) (net.Conn, error)

	mu        sync.Mutex
	byAddress map[string]gate
}

// gate admits connections to one address until shut is called.
type gate struct {
	open context.Context //nolint:containedctx // it is the lifetime of the connections
	shut context.CancelFunc
}

func newGates(c Cluster) (*gates, error) {
	dialer := &net.Dialer{Timeout: dialLimit}
	g := &gates{connect: dialer.DialContext, byAddress: map[string]gate{}}
	config, err := c.login().TLSConfig()
	if config != nil {
		g.connect = (&tls.Dialer{NetDialer: dialer, Config: config}).DialContext
	}
	return g, err
}

// of needs g.mu.
func (g *gates) of(address string) gate {
	found, ok := g.byAddress[address]
	if !ok {
		found.open, found.shut = context.WithCancel(context.Background())
		g.byAddress[address] = found
	}
	return found
}

// follow shuts out the brokers that have left the list, and admits those that have returned.
func (g *gates) follow(before, now []string) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, address := range slices.Concat(before, now) {
		if found := g.of(address); !slices.Contains(now, address) {
			found.shut()
		} else if found.open.Err() != nil {
			delete(g.byAddress, address)
		}
	}
}

func (g *gates) dial(ctx context.Context, network, address string) (net.Conn, error) {
	g.mu.Lock()
	open := g.of(address).open
	g.mu.Unlock()
	if open.Err() == nil {
		ctx, cancel := context.WithCancel(ctx)
		defer cancel()
		defer context.AfterFunc(open, cancel)()
		if conn, err := g.connect(ctx, network, address); err == nil {
			return gatedConn{conn, context.AfterFunc(open, func() { _ = conn.Close() })}, nil // its reader gets the error
		} else if open.Err() == nil {
			return nil, err
		}
	}
	// A refusal makes the client look for the new leaders and coordinators.
	return nil, &net.OpError{Op: "dial", Net: network, Err: os.NewSyscallError(address+" has left the cluster", syscall.ECONNREFUSED)}
}

type gatedConn struct {
	net.Conn

	release func() bool
}

func (c gatedConn) Close() error {
	c.release()
	return c.Conn.Close()
}
