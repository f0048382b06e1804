// SPDX-License-Identifier: Apache-2.0

// This file stands between a client and a server, and cuts their connection.

package zktest

import (
	"bytes"
	"context"
	"encoding/binary"
	"io"
	"net"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/zookeeper/jute"
)

// Cut says where a proxy cuts a connection.
type Cut struct {
	// Skip is how many requests pass before. Pings do not count.
	Skip int
	// Only, unless it is 0, is the one kind of request that counts.
	Only jute.Op
	// Path, unless it is "", is a part of a path that a request must name to count.
	Path string
	// Applied lets the request reach the server, and drops the answer. Otherwise the request is dropped.
	Applied bool
	// Block makes the proxy refuse further connections, as [Proxy.Block] does.
	Block bool
	// Instead, if set, is called in place of the cut, and the request is then forwarded. It lets a test cause a fault of its own
	// exactly while a request is in flight.
	Instead func()
	// Reached, if set, is closed when the request arrives.
	Reached chan struct{}
}

// Proxy forwards ZooKeeper's protocol to the servers of one ensemble, each connection to the next. It ends with its test.
type Proxy struct {
	// Addr is where clients connect.
	Addr string

	mu      sync.Mutex // guards all fields below
	cut     *Cut       // nil if none is due
	blocked bool
	observe func(op jute.Op, request []byte)
	clients map[net.Conn]bool
}

// StartProxy starts a proxy.
func StartProxy(tb testing.TB, servers ...string) *Proxy {
	tb.Helper()
	ctx := context.WithoutCancel(tb.Context()) // clients that are closed in a cleanup still need it
	listener, err := (&net.ListenConfig{}).Listen(ctx, "tcp", "127.0.0.1:0")
	if err != nil {
		tb.Fatal(err)
	}
	p := &Proxy{Addr: listener.Addr().String(), clients: map[net.Conn]bool{}}
	var running sync.WaitGroup
	running.Go(func() {
		for i := 0; ; i++ {
			client, err := listener.Accept()
			if err != nil {
				return
			}
			running.Go(func() { p.serve(ctx, client, servers[i%len(servers)]) })
		}
	})
	tb.Cleanup(func() {
		_ = listener.Close()
		p.Block(true)
		running.Wait()
	})
	return p
}

// Arm makes the proxy cut one connection.
func (p *Proxy) Arm(c Cut) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.cut = &c
}

// Observe makes the proxy show each request, without its header, to a function. nil ends that.
func (p *Proxy) Observe(observe func(op jute.Op, request []byte)) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.observe = observe
}

// Disarm withdraws the cut, and reports whether it has been made.
func (p *Proxy) Disarm() (made bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	made, p.cut = p.cut == nil, nil
	return made
}

// Block closes all connections and hangs up on new ones, as a member without a quorum does, until it is called with false.
func (p *Proxy) Block(on bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.blocked = on; on {
		for client := range p.clients {
			_ = client.Close()
		}
	}
}

// track adds a client unless the proxy is blocked, or removes one.
func (p *Proxy) track(client net.Conn, open bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !open || p.blocked {
		delete(p.clients, client)
		return false
	}
	p.clients[client] = true
	return true
}

// due returns the cut if it is to be made at a request of this kind.
func (p *Proxy) due(op jute.Op, request []byte) *Cut {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.observe != nil {
		p.observe(op, request)
	}
	c := p.cut
	if c == nil || op == jute.OpPing || c.Only != 0 && op != c.Only || !bytes.Contains(request, []byte(c.Path)) {
		return nil
	}
	if c.Skip--; c.Skip >= 0 {
		return nil
	}
	p.cut, p.blocked = nil, c.Block
	if c.Reached != nil {
		close(c.Reached)
	}
	return c
}

func (p *Proxy) serve(ctx context.Context, client net.Conn, addr string) {
	defer func() { _ = client.Close() }()
	if !p.track(client, true) {
		return
	}
	defer p.track(client, false)
	server, err := (&net.Dialer{}).DialContext(ctx, "tcp", addr)
	if err != nil {
		return
	}
	var dropped atomic.Int64 // the xid whose answer is dropped; xids of requests are positive
	var answers sync.WaitGroup
	defer answers.Wait()
	defer func() { _ = server.Close() }()
	answers.Go(func() {
		defer func() { _ = client.Close() }()
		relay(server, client, func(frame []byte) bool { return xid(frame) <= 0 || xid(frame) != dropped.Load() })
	})
	relay(client, server, func(frame []byte) bool {
		c := p.due(jute.Op(int32(binary.BigEndian.Uint32(frame[8:]))), frame[12:])
		if c != nil && c.Instead != nil {
			c.Instead()
			return true
		}
		if c != nil && c.Applied {
			dropped.Store(xid(frame))
		}
		return c == nil || c.Applied
	})
}

func xid(frame []byte) int64 { return int64(int32(binary.BigEndian.Uint32(frame[4:]))) }

// relay copies frames until one does not pass. The first, which belongs to the handshake, always does.
func relay(from io.Reader, to io.Writer, passes func(frame []byte) bool) {
	for first := true; ; first = false {
		var length [4]byte
		if _, err := io.ReadFull(from, length[:]); err != nil {
			return
		}
		frame := append(length[:], make([]byte, binary.BigEndian.Uint32(length[:]))...)
		if _, err := io.ReadFull(from, frame[4:]); err != nil || !first && !passes(frame) {
			return
		}
		if _, err := to.Write(frame); err != nil {
			return
		}
	}
}
