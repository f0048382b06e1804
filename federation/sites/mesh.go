// SPDX-License-Identifier: Apache-2.0

// This file keeps one connection to each peer.

package sites

import (
	"context"
	"crypto/tls"
	"fmt"
	"maps"
	"net"
	"slices"
	"sync"
	"time"

	"go.uber.org/zap"
	"golang.org/x/time/rate"

	"github.com/gust-stream/gust/internal/accept"
	"github.com/gust-stream/gust/internal/clock"
)

const (
	// Patience is how long a peer may take for a handshake or an answer. One that leaves a heartbeat unanswered so long is away.
	Patience = 10 * time.Second
	// Silence is how long no byte must come of a peer that is up, until it is silent. Each end sends a heartbeat a second.
	Silence = 2500 * time.Millisecond
	// silenceStep is how finely silence is counted.
	silenceStep = Silence / 20
	// redialPause lies between two calls to a peer that is away.
	redialPause = 500 * time.Millisecond
	// mostStrangers bounds the connections that have not finished their handshake.
	mostStrangers = 128
)

// Mesh is a site's connections. Its methods may be called from any goroutine.
type Mesh struct {
	name     string
	identity *Identity
	handlers map[string]Handler
	links    map[string]*link
	dial     func(ctx context.Context, network, address string) (net.Conn, error)
	log      *zap.Logger
	refusals rate.Sometimes
}

// NewMesh makes a Mesh that answers streams by their kind. It opens nothing.
func NewMesh(cfg Config, identity *Identity, handlers map[string]Handler, log *zap.Logger) *Mesh {
	m := &Mesh{name: cfg.Name, identity: identity, handlers: maps.Clone(handlers), links: map[string]*link{}, log: log, refusals: rate.Sometimes{Interval: Patience}}
	m.handlers[beatKind], m.handlers[relayKind] = m.answerBeat, m.relay
	m.dial = (&net.Dialer{Timeout: Patience}).DialContext
	for name, p := range cfg.Peers {
		m.links[name] = &link{peer: p, status: Status{Name: name, Address: p.Address, Since: time.Now().UnixMilli(), Why: "not heard yet"}}
	}
	return m
}

// Run calls the peers and takes their calls until ctx ends, and closes the listener.
func (m *Mesh) Run(ctx context.Context, ln net.Listener) {
	var callers sync.WaitGroup
	callers.Go(func() { m.countSilence(ctx) })
	relays := slices.ContainsFunc(slices.Collect(maps.Values(m.links)), func(l *link) bool { return l.peer.May(Relay) })
	for _, l := range m.links {
		if relays {
			callers.Go(func() { m.keepRelayed(ctx, l) })
		}
		if l.peer.Address != "" {
			callers.Go(func() { m.keepCalling(ctx, l) })
		}
	}
	accept.Serve(ctx, ln, mostStrangers, func(raw net.Conn, known func()) {
		var peer string
		conn, err := secure(ctx, raw, tls.Server, m.identity.called(&peer))
		if err != nil {
			m.refusals.Do(func() {
				m.log.Warn("caller is no known site", zap.Stringer("address", raw.RemoteAddr()), zap.Error(err))
			})
			return
		}
		known()
		m.converse(ctx, m.links[peer], conn, peer, nil)
	})
	callers.Wait()
}

// countSilence counts its own pauses and reads no clock: a gateway that has stood still has read nothing, and must not blame its peers for that.
func (m *Mesh) countSilence(ctx context.Context) {
	for clock.Wait(ctx, silenceStep) == nil {
		for _, l := range m.links {
			l.quiet.Add(int64(silenceStep))
		}
	}
}

func (m *Mesh) keepCalling(ctx context.Context, l *link) {
	for again := true; again; again = clock.Wait(ctx, redialPause) == nil {
		if l.direct() != nil {
			continue
		}
		var conn *secured
		raw, err := m.dial(ctx, "tcp", l.peer.Address)
		if err == nil {
			conn, err = secure(ctx, raw, tls.Client, m.identity.calling(l.peer.Name))
		}
		if err == nil {
			m.converse(ctx, l, conn, m.name, nil)
		} else {
			l.leave(nil, fmt.Errorf("call %s: %w", l.peer.Address, err))
		}
	}
}

// Status is how a peer is seen from here.
type Status struct {
	Name    string `json:"name"`
	Address string `json:"address,omitempty"`
	// Up says that it answers heartbeats, Since when that last changed, in milliseconds since 1970, and Why it does not.
	Up    bool   `json:"up"`
	Since int64  `json:"since"`
	Why   string `json:"why,omitempty"`
	// Silent says that it is still up, but may be lost: it counts as missed, and its connection stays until Patience is over.
	Silent bool `json:"silent,omitempty"`
	// Via are the sites that relay the connection, the nearest first.
	Via []string `json:"via,omitempty"`
	// RoundTrip is that of the last heartbeat, behind whatever the link carried.
	RoundTrip time.Duration `json:"round_trip_ns"`
	// Sees are the sites that are up as the peer last told.
	Sees []string `json:"sees"`
	// Sent and Received count bytes since this gateway's start, after compression and before encryption.
	Sent     int64 `json:"sent_bytes"`
	Received int64 `json:"received_bytes"`
}

// Status tells of all peers, by name.
func (m *Mesh) Status() []Status {
	all := make([]Status, 0, len(m.links))
	for _, name := range slices.Sorted(maps.Keys(m.links)) {
		l := m.links[name]
		l.mu.Lock()
		s := l.status
		l.mu.Unlock()
		s.Sent, s.Received = l.sent.Load(), l.received.Load()
		s.Silent = s.Up && time.Duration(l.quiet.Load()) > Silence
		all = append(all, s)
	}
	return all
}

// Heard says that it is up and not silent.
func (s Status) Heard() bool { return s.Up && !s.Silent }
