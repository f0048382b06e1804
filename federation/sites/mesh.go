// SPDX-License-Identifier: Apache-2.0

// This file dials peers, accepts their connections and reports their status.

package sites

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/internal/netio/accept"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	// Patience is how long a peer may take for a handshake or an answer. A peer that leaves a heartbeat unanswered for this
	// long is unreachable.
	Patience = 10 * time.Second
	// Silence is how long a connected peer may send nothing before it becomes suspect. Each end sends a heartbeat every
	// second.
	Silence = 2500 * time.Millisecond
	// silenceStep is the resolution with which that time is measured.
	silenceStep = Silence / 20
	// redialPause is the wait between two attempts to connect to a peer.
	redialPause = 500 * time.Millisecond
	// rejectionLasts is how long a peer counts as rejecting this site, or as having another key, after the last sign of that.
	rejectionLasts = 2 * Patience
	// maxUnauthenticated limits the incoming connections that have not finished their handshake.
	maxUnauthenticated = 128
)

// Mesh holds a site's connections to its peers. Its methods may be called from any goroutine.
type Mesh struct {
	name     string
	handlers map[string]Handler
	// peers is replaced by SetPeers, which then signals changed.
	peers   atomic.Pointer[peerSet]
	changed chan struct{}
	// host is nil if no site can join through this one.
	host       Host
	unaccepted Unaccepted
	unknown    func(names []string) // may be nil
	dial       func(ctx context.Context, network, address string) (net.Conn, error)
	log        *zap.Logger
	refusals   rate.Sometimes
	// term is 0, and termLasts is nil, unless the gateway was elected.
	term      uint64
	termLasts func() bool
}

// NewMesh returns a Mesh that passes each incoming stream to the handler for its kind. It opens nothing.
func NewMesh(cfg Config, identity *Identity, handlers map[string]Handler, log *zap.Logger) *Mesh {
	m := &Mesh{
		name:     cfg.Name,
		handlers: maps.Clone(handlers),
		changed:  make(chan struct{}, 1),
		log:      log,
		refusals: rate.Sometimes{Interval: Patience},
	}
	m.handlers[heartbeatKind] = m.answerHeartbeat
	m.handlers[relayKind] = m.relay
	m.dial = (&net.Dialer{Timeout: Patience}).DialContext
	m.peers.Store(&peerSet{})
	m.SetPeers(cfg, identity)
	return m
}

// OnUnknownSite sets a function that is called for each incoming connection whose certificate has no peer's name. It gets the names in that
// certificate, which anybody can make up. OnUnknownSite must be called before Run.
func (m *Mesh) OnUnknownSite(refused func(names []string)) { m.unknown = refused }

// Run dials the peers and accepts their connections until ctx ends. It then closes the listener.
func (m *Mesh) Run(ctx context.Context, ln net.Listener) {
	var callers sync.WaitGroup
	callers.Go(func() { m.countSilence(ctx) })
	callers.Go(func() { m.keepCalling(ctx) })
	accept.Serve(ctx, ln, maxUnauthenticated, func(raw net.Conn, known func()) { m.accept(ctx, raw, known) })
	callers.Wait()
}

// accept serves an incoming connection. It calls known once that belongs to a peer.
func (m *Mesh) accept(ctx context.Context, raw net.Conn, known func()) {
	var peer string
	cfg := m.identity().serverConfig(&peer)
	if m.host != nil && m.host.Invites() {
		cfg.NextProtos = append(cfg.NextProtos, joinProtocol)
	}
	conn, err := m.handshake(ctx, raw, tls.Server, cfg)
	if err == nil && peer == "" {
		err = m.serveJoin(ctx, conn)
	} else if err == nil {
		known()
		m.serveSession(ctx, m.link(peer), conn, peer, nil)
	}
	if e, isUnknown := errors.AsType[*unknownSiteError](err); isUnknown && m.unknown != nil {
		m.unknown(e.names)
	}
	if err != nil {
		m.refusals.Do(func() {
			m.log.Warn("rejected a connection that did not authenticate as a peer", zap.Stringer("address", raw.RemoteAddr()), zap.Error(err))
		})
	}
}

// countSilence advances each link's quiet time. It counts its own ticks instead of reading the clock, because a gateway
// that was paused has read nothing, and must not suspect its peers for that. Without a clock reading, it has no need for
// clock.ForgivePause.
func (m *Mesh) countSilence(ctx context.Context) {
	for clock.WaitTick(ctx, silenceStep) == nil {
		for _, l := range m.links() {
			l.quiet.Add(int64(silenceStep))
		}
	}
}

// keepDialing dials one of a peer's addresses whenever there is no direct connection. A peer with several gateways is also dialed
// while it is suspect, because another of them may have taken over.
func (m *Mesh) keepDialing(ctx context.Context, l *link, address string) {
	for ctx.Err() == nil {
		if l.direct() != nil && (len(l.peer().Addresses) < 2 || time.Duration(l.quiet.Load()) <= Silence) {
			_ = clock.WaitTick(ctx, redialPause) // The loop checks ctx.
			continue
		}
		var conn *secureConn
		raw, err := m.dial(ctx, "tcp", address)
		if err == nil {
			conn, err = m.handshake(ctx, raw, tls.Client, m.identity().clientConfig(l.name))
		}
		if err == nil {
			m.serveSession(ctx, l, conn, m.name, nil)
		} else {
			l.markDown(nil, fmt.Errorf("connect to %s: %w", address, err))
		}
		_ = clock.Wait(ctx, redialPause) // The loop checks ctx.
	}
}

// Status describes a peer as this site sees it.
type Status struct {
	Name string `json:"name"`
	// Address has the peer's configured addresses, separated by commas.
	Address string `json:"address,omitempty"`
	// Up is set if the peer answers heartbeats. Since is when Up last changed, in milliseconds since 1970. Why is the
	// reason that the peer is unreachable.
	Up    bool   `json:"up"`
	Since int64  `json:"since"`
	Why   string `json:"why,omitempty"`
	// Rejects is set if the peer can be reached, but does not accept this site.
	Rejects bool `json:"rejects,omitempty"`
	// OtherKey is set if a gateway answers in the peer's name, but not with the key that this site has for it.
	OtherKey bool `json:"other_key,omitempty"`
	// Unaccepted is that of the Peer.
	Unaccepted bool `json:"unaccepted,omitempty"`
	// Silent is set if the peer is suspect: it is still up, but has sent nothing for Silence. Its connection stays open
	// until a heartbeat has been unanswered for Patience.
	Silent bool `json:"silent,omitempty"`
	// Via are the sites that relay the connection, the nearest first.
	Via []string `json:"via,omitempty"`
	// RoundTrip is the duration of the last heartbeat, including its wait behind other traffic.
	RoundTrip time.Duration `json:"round_trip_ns"`
	// Sees lists the sites that were up and not suspect for the peer, according to its last heartbeat reply.
	Sees []string `json:"sees"`
	// SeesWithheld is set if Sees is empty because the peer has not accepted this site.
	SeesWithheld bool `json:"sees_withheld,omitempty"`
	// Sent and Received count bytes since this gateway's start, after compression and before encryption.
	Sent     int64 `json:"sent_bytes"`
	Received int64 `json:"received_bytes"`
}

// Status returns the status of all peers, sorted by name.
func (m *Mesh) Status() []Status {
	links := m.links()
	all := make([]Status, 0, len(links))
	for _, l := range links {
		l.mu.Lock()
		s := l.status
		s.Rejects = time.Since(l.rejected) < rejectionLasts
		s.OtherKey = time.Since(l.otherKey) < rejectionLasts
		l.mu.Unlock()
		if s.Rejects { // The failures of the other routes are beside the point.
			s.Why = "it has taken this site out, or does not know its certificate"
		}
		if s.OtherKey {
			s.Why = "its gateway answers with another key than the one that this site has for it"
		}
		s.Unaccepted = l.peer().Unaccepted
		s.Sent, s.Received = l.sent.Load(), l.received.Load()
		s.Silent = s.Up && time.Duration(l.quiet.Load()) > Silence
		all = append(all, s)
	}
	return all
}

// Heard reports whether the peer is up and not suspect.
func (s Status) Heard() bool { return s.Up && !s.Silent }
