// SPDX-License-Identifier: Apache-2.0

package mesh

// This file keeps at most one connection to each peer.
//
// The invariant is that the receiver sees, for each peer, Connected, frames and Disconnected strictly in turn, and that the frames in
// between are a prefix of what the peer sent on that connection. A new connection therefore closes the old one and waits for its
// Disconnected. It is not refused, because the old one may belong to a process that has died without a word.
//
// A worker dials every peer to which it has no connection. If both know each other, the connection of the one whose name sorts first is
// used: it refuses the other's call, and calls back at once. A caller that the assignment does not name is accepted, because a worker
// that is leaving the job must reach its successor. For the same reason, a connection stays when its peer leaves the assignment.

import (
	"cmp"
	"context"
	"net"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/dataflow/internal/engine"
	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/security/workerauth"
)

const (
	defaultTimeout = 3 * time.Second
	// maxUnknown limits the connections that have not sent their greeting.
	maxUnknown = 256
	// maxLinks is the number of connections from which callers outside the assignment are refused.
	maxLinks = 1024
	// flushLimit is how long the last frames may take when the mesh stops.
	flushLimit = 200 * time.Millisecond
)

// Receiver is told what happens on the connections. The calls for one peer are never concurrent, and may call Mesh.Send.
type Receiver interface {
	Connected(peer engine.Worker)
	// Receive takes ownership of the frame. An error closes the connection.
	Receive(from engine.Worker, frame []byte) error
	Disconnected(peer engine.Worker)
}

// Config configures a Mesh.
type Config struct {
	// Job is the same for all workers that belong together, and for no others.
	Job  string
	Self engine.Worker
	// Timeout is how long a peer may send nothing, or read nothing, before it counts as dead. 0 means three seconds.
	Timeout time.Duration
	// Guard authenticates or encrypts the connections before their greeting.
	Guard workerauth.Guard
	// Edges, if not nil, is given the connections that the gateway makes for other sites.
	Edges *Edges
	Log   *zap.Logger
}

// Mesh is an engine.Network.
type Mesh struct {
	cfg      Config
	changed  chan struct{}  // holds a signal while Run has not seen addrs
	receiver Receiver       // set by Run
	refusals rate.Sometimes // limits the warnings about failed handshakes

	mu      sync.RWMutex // guards the fields below; never held while the receiver is called
	addrs   map[engine.Worker]string
	links   map[engine.Worker]*link
	dialers map[engine.Worker]*dialer
}

// dialer is the goroutine that connects to one peer.
type dialer struct {
	addr string
	stop context.CancelFunc
	wake chan struct{} // ends the pause between two attempts
}

// New returns a mesh without peers. It opens nothing.
func New(cfg Config) *Mesh {
	cfg.Timeout = cmp.Or(cfg.Timeout, defaultTimeout)
	return &Mesh{
		cfg: cfg, changed: make(chan struct{}, 1), links: map[engine.Worker]*link{}, dialers: map[engine.Worker]*dialer{},
		refusals: rate.Sometimes{First: 10, Interval: 10 * time.Second},
	}
}

// SetPeers says to which workers the mesh connects, with their addresses. It keeps the map, does not block, and closes no connection.
func (m *Mesh) SetPeers(addrs map[engine.Worker]string) {
	m.mu.Lock()
	m.addrs = addrs
	m.mu.Unlock()
	signal(m.changed)
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// Send implements engine.Network.
func (m *Mesh) Send(to engine.Worker, frame []byte) {
	if l := m.linkTo(to); l != nil {
		l.send(frame)
	}
}

func (m *Mesh) linkTo(peer engine.Worker) *link {
	m.mu.RLock()
	defer m.mu.RUnlock()
	return m.links[peer]
}

// Run accepts and makes connections until ctx ends. It then writes the queued frames, and closes the connections and the listener.
func (m *Mesh) Run(ctx context.Context, listener net.Listener, receiver Receiver) {
	m.receiver = receiver
	var running sync.WaitGroup
	defer running.Wait()
	m.update(ctx, &running)
	accepting, stop := context.WithCancel(context.WithoutCancel(ctx)) // its end closes the accepted connections at once
	defer stop()
	running.Go(func() {
		accept.Serve(accepting, listener, maxUnknown, func(conn net.Conn, known func()) { m.greet(ctx, conn, known) })
	})
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-m.changed:
			m.update(ctx, &running)
		}
	}
	m.mu.RLock()
	var flushed []chan struct{}
	for _, l := range m.links {
		flushed = append(flushed, l.done)
	}
	m.mu.RUnlock()
	for _, done := range flushed {
		<-done
	}
}

// update starts a dialer for each new peer, and stops those of the peers that are gone.
func (m *Mesh) update(ctx context.Context, running *sync.WaitGroup) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for peer, d := range m.dialers {
		if m.addrs[peer] != d.addr {
			d.stop()
			delete(m.dialers, peer)
		}
	}
	for peer, addr := range m.addrs {
		if m.dialers[peer] == nil {
			wanted, stop := context.WithCancel(ctx)
			d := &dialer{addr: addr, stop: stop, wake: make(chan struct{}, 1)}
			m.dialers[peer] = d
			running.Go(func() { m.keepDialling(ctx, wanted, peer, d) })
		}
	}
}

// carry makes conn the connection to a peer, passes frames until it ends or ctx does, and closes it. If there is a connection
// already, replace says which of the two stays.
func (m *Mesh) carry(ctx context.Context, peer engine.Worker, conn net.Conn, replace bool) {
	l := newLink(conn, m.cfg.Timeout)
	for old := m.install(peer, l); old != nil; old = m.install(peer, l) {
		if !replace {
			_ = conn.Close() // it was never used
			return
		}
		_ = old.conn.Close() // its own carry logs the end
		<-old.done
	}
	defer close(l.done)
	defer context.AfterFunc(ctx, func() { time.AfterFunc(flushLimit, func() { _ = conn.Close() }) })()
	m.receiver.Connected(peer)
	err := l.run(ctx.Done(), func(frame []byte) error { return m.receiver.Receive(peer, frame) })
	if ctx.Err() == nil {
		m.cfg.Log.Info("the connection to another worker has ended", zap.String("peer", string(peer)), zap.Error(err))
	}
	m.receiver.Disconnected(peer)
	m.mu.Lock()
	delete(m.links, peer)
	m.mu.Unlock()
}

// install makes l the link to a peer, unless there is one, which it then returns.
func (m *Mesh) install(peer engine.Worker, l *link) (old *link) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if old = m.links[peer]; old == nil {
		m.links[peer] = l
	}
	return old
}
