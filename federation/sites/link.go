// SPDX-License-Identifier: Apache-2.0

// This file is the life of the connection to one peer: which one counts, its heartbeats, its end.

package sites

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/clock"
)

const (
	beatKind  = "beat"
	beatEvery = time.Second
	// mostSeen bounds the names, and the ways, that are kept of a heartbeat.
	mostSeen = 256
)

var errReplaced = errors.New("another connection takes its place")

// session is one connection to a peer.
type session struct {
	*mux.Session
	caller string   // the site that opened it
	via    []string // its relays, the nearest first
}

// link is a peer and the connection to it.
type link struct {
	peer                    Peer
	sent, received, relayed atomic.Int64
	quiet                   atomic.Int64 // nanoseconds since the last byte; see Mesh.countSilence

	mu      sync.Mutex // guards all below
	session *session
	status  Status
	ways    map[string]way // that begin with this peer, by their end; never changed in place
}

// news is the answer to a heartbeat.
type news struct {
	Sees []string `json:"sees"`
	Ways []way    `json:"ways,omitempty"`
}

func (l *link) current() *session {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.session
}

// direct is the current session, unless that is relayed.
func (l *link) direct() *session {
	if s := l.current(); s != nil && len(s.via) == 0 {
		return s
	}
	return nil
}

// enter makes a session the one that counts, or says no. Both ends keep that with fewer relays, then the call of the lesser name, then the later.
func (l *link) enter(s *session) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if old := l.session; old != nil {
		if cmp.Or(cmp.Compare(len(old.via), len(s.via)), cmp.Compare(old.caller, s.caller)) < 0 {
			return false
		}
		old.Close(errReplaced) // its streams are opened again on the new one
	}
	l.session = s
	return true
}

// leave notes why a session has ended, or with nil why there is none. It says whether the peer was up until now.
func (l *link) leave(s *session, why error) (lost bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != s {
		return false
	}
	if lost = l.status.Up; lost {
		l.status.Since = time.Now().UnixMilli()
	}
	l.session, l.ways = nil, nil
	l.status.Up, l.status.Why, l.status.Sees, l.status.Via = false, why.Error(), nil, nil
	return lost
}

// heard notes the answer to a heartbeat, and says whether the peer was away until now, or reached another way.
func (l *link) heard(s *session, took time.Duration, sees []string, ways map[string]way) (changed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != s {
		return false
	}
	if !l.status.Up {
		l.status.Since = time.Now().UnixMilli()
	}
	changed = !l.status.Up || !slices.Equal(l.status.Via, s.via)
	sees = slices.DeleteFunc(slices.Clone(sees[:min(len(sees), mostSeen)]), func(name string) bool { return CheckName(name) != nil })
	l.status.Up, l.status.Why, l.status.RoundTrip, l.status.Sees, l.status.Via, l.ways = true, "", took, sees, s.via, ways
	return changed
}

// converse serves a connection until it or ctx ends, and closes it.
func (m *Mesh) converse(ctx context.Context, l *link, conn *secured, caller string, via []string) {
	conn.link = l
	s := &session{mux.New(conn, mux.Config{Caller: caller == m.name, Compress: l.peer.Compress}), caller, via}
	if !l.enter(s) {
		s.Close(errReplaced)
		return
	}
	var beating sync.WaitGroup
	defer beating.Wait()
	open, stop := context.WithCancel(ctx)
	defer stop()
	beating.Go(func() { s.Close(m.beat(open, l, s)) })
	s.Run(func(stream mux.Stream) { m.serve(open, &Call{Stream: stream, From: l.peer, leg: l.isLeg(s)}) }, func(why error) {
		if stop(); l.leave(s, why) && ctx.Err() == nil {
			m.log.Warn("site is away", zap.String("site", l.peer.Name), zap.Error(why))
		}
	})
}

// beat asks the peer for its news, until it does not answer or ctx ends. An answer proves both directions.
func (m *Mesh) beat(ctx context.Context, l *link, s *session) error {
	for {
		var told news
		began := time.Now()
		stream, err := open(ctx, s, beatKind, nil, &told)
		if err != nil {
			return fmt.Errorf("no answer to a heartbeat: %w", err)
		}
		if stream.End(); !l.isLeg(s) {
			told.Ways = nil
		}
		if l.heard(s, time.Since(began), told.Sees, m.usable(l.peer.Name, told.Ways)) {
			m.log.Info("site is up", zap.String("site", l.peer.Name), zap.Strings("via", s.via))
		}
		if err := clock.Wait(ctx, beatEvery); err != nil {
			return err
		}
	}
}

func (m *Mesh) answerBeat(_ context.Context, c *Call) error {
	var told news
	for _, s := range m.Status() {
		if s.Heard() {
			told.Sees = append(told.Sees, s.Name)
		}
	}
	if c.leg {
		told.Ways = m.waysFor(c.From.Name)
	}
	return c.Answer(told)
}
