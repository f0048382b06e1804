// SPDX-License-Identifier: Apache-2.0

package mesh

// This file connects a worker's inboxes and outboxes to those of other sites, through the site's gateway.
//
// Each lane has a connection of its own, so a full or halted edge delays no other. Its frames are those of a link, whose signs of life pass
// through both gateways.

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"sync"
	"time"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/internal/format/edgeproto"
	"github.com/gust-stream/gust/internal/security/workerauth"
	"github.com/gust-stream/gust/internal/sys/backoff"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// edgeTimeout is how long the other site's worker may send nothing, or read nothing. Gateways have the same patience with each other.
	edgeTimeout = 10 * time.Second
	// The pause between two calls of an inbox grows from firstEdgePause to maxEdgePause.
	firstEdgePause, maxEdgePause = 50 * time.Millisecond, 500 * time.Millisecond
)

// Edges is a crossing.Network.
type Edges struct {
	topology string
	guard    workerauth.Guard
	fetching sync.WaitGroup

	mu sync.Mutex // guards the fields below
	// gateways has the address through which each outbox of another site is reached.
	gateways map[string]string
	outboxes map[crossing.Lane]*served
	calls    map[*call]bool
}

// served is an outbox that is open until closed is.
type served struct {
	end    crossing.End
	closed chan struct{}
}

// call is an inbox's attempt to connect, and its connection.
type call struct {
	outbox, address string
	end             context.CancelFunc
}

// NewEdges returns the network of a worker of the topology with an id. It opens nothing.
func NewEdges(topology string, guard workerauth.Guard) *Edges {
	return &Edges{topology: topology, guard: guard, outboxes: map[crossing.Lane]*served{}, calls: map[*call]bool{}}
}

// SetGateways sets the address for each outbox that this site reads. It keeps the map, and ends the connections to other addresses.
func (e *Edges) SetGateways(gateways map[string]string) {
	e.mu.Lock()
	defer e.mu.Unlock()
	e.gateways = gateways
	for c := range e.calls {
		if gateways[c.outbox] != c.address {
			c.end()
		}
	}
}

// Wait waits for the connections of the inboxes, all of which must have been detached.
func (e *Edges) Wait() { e.fetching.Wait() }

// Fetch implements crossing.Network.
func (e *Edges) Fetch(lane crossing.Lane, inbox crossing.End) (detach func()) {
	ctx, detach := context.WithCancel(context.Background())
	e.fetching.Go(func() {
		for try := 0; ctx.Err() == nil; try++ {
			began := time.Now()
			if e.fetch(ctx, lane, inbox); time.Since(began) > edgeTimeout {
				try = 0
			}
			_ = clock.Wait(ctx, backoff.Delay(firstEdgePause, maxEdgePause, try)) // the loop checks the context
		}
	})
	return detach
}

// fetch makes one connection, and passes its frames until it ends.
func (e *Edges) fetch(ctx context.Context, lane crossing.Lane, inbox crossing.End) {
	ctx, end := context.WithCancel(ctx)
	defer end()
	e.mu.Lock()
	c := &call{lane.Outbox, e.gateways[lane.Outbox], end}
	e.calls[c] = true
	e.mu.Unlock()
	defer func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		delete(e.calls, c)
	}()
	conn, err := e.dial(ctx, lane, c.address)
	if err != nil {
		inbox.Disconnected(nil, err)
		return
	}
	carryEdge(ctx.Done(), conn, inbox)
}

func (e *Edges) dial(ctx context.Context, lane crossing.Lane, address string) (net.Conn, error) {
	if address == "" {
		return nil, errors.New("the assignment names no gateway")
	}
	raw, err := (&net.Dialer{Timeout: defaultTimeout}).DialContext(ctx, "tcp", address)
	if err != nil {
		return nil, fmt.Errorf("connect to the gateway: %w", err)
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	conn := raw
	if e.guard.Client != nil {
		conn, err = e.guard.Client(raw)
	}
	if err == nil {
		err = conn.SetDeadline(time.Now().Add(2 * edgeTimeout))
	}
	if err == nil {
		err = edgeproto.Ask(conn, edgeproto.Request{Topology: e.topology, Outbox: lane.Outbox, Task: lane.Task})
	}
	if err != nil {
		_ = raw.Close() // it was never used
		return nil, err
	}
	return conn, nil
}

// Serve implements crossing.Network.
func (e *Edges) Serve(lane crossing.Lane, outbox crossing.End) (detach func()) {
	s := &served{outbox, make(chan struct{})}
	e.mu.Lock()
	defer e.mu.Unlock()
	e.outboxes[lane] = s
	return func() {
		e.mu.Lock()
		defer e.mu.Unlock()
		if close(s.closed); e.outboxes[lane] == s {
			delete(e.outboxes, lane)
		}
	}
}

// greet answers the gateway's request, which it reads from request, and passes the connection's frames if the outbox is open.
func (e *Edges) greet(request io.Reader, conn net.Conn, known func()) {
	r, err := edgeproto.Read(request)
	if err != nil {
		return
	}
	e.mu.Lock()
	s := e.outboxes[crossing.Lane{Outbox: r.Outbox, Task: r.Task}]
	e.mu.Unlock()
	if r.Topology != e.topology {
		err = errors.New("its port belongs to another topology")
	} else if s == nil {
		err = errors.New("it is starting or recovering")
	}
	if edgeproto.Answer(conn, err) == nil && err == nil { // otherwise the inbox calls again
		known()
		carryEdge(s.closed, conn, s.end)
	}
}

// edgeConn is a crossing.Conn.
type edgeConn struct{ link *link }

func (c edgeConn) Send(frame []byte) { c.link.send(frame) }

// Close leaves the closing to another goroutine, because that of a TLS connection may block.
func (c edgeConn) Close() { time.AfterFunc(0, func() { _ = c.link.conn.Close() }) }

// carryEdge passes frames until the connection ends. When finish is closed, it writes those that are queued and closes the connection.
func carryEdge(finish <-chan struct{}, conn net.Conn, end crossing.End) {
	c := edgeConn{newLink(conn, edgeTimeout)}
	var closing sync.WaitGroup
	defer closing.Wait()
	ctx, ended := context.WithCancel(context.Background())
	defer ended()
	closing.Go(func() {
		select {
		case <-finish:
			_ = clock.Wait(ctx, flushLimit) // it ends early if the connection does
			_ = conn.Close()
		case <-ctx.Done():
		}
	})
	end.Connected(c)
	err := c.link.run(finish, func(frame []byte) error { return end.Receive(c, frame) })
	end.Disconnected(c, fmt.Errorf("the connection to the other site's worker has ended: %w", err))
}
