// SPDX-License-Identifier: Apache-2.0

// This file is the life of the connection to one peer: which one counts, its heartbeats, its end.

package sites

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/xtaci/smux"
	"go.uber.org/zap"
	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/clock"
)

const (
	beatKind  = "beat"
	beatEvery = time.Second
	// streamWindow is what one stream may have under way: 1 Gbit/s at 50 ms. sessionWindow bounds what all have received and not read.
	streamWindow  = 16 << 20
	sessionWindow = 128 << 20
	// mostUnsent is what the kernel may hold back. Streams take turns in front of it, so a heartbeat waits for no more than this.
	mostUnsent = 128 << 10
	// mostStreams bounds those that a peer has open here, mostSeen the names that are kept of a heartbeat.
	mostStreams = 4096
	mostSeen    = 256
)

// link is a peer and the connection to it.
type link struct {
	peer           Peer
	sent, received atomic.Int64

	mu      sync.Mutex // guards all below
	session *smux.Session
	caller  string // the site that opened session
	status  Status
}

func (l *link) current() *smux.Session {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.session
}

// enter makes a session the one that counts, or says no. When two sites call each other at once, both keep the call of the lesser name.
func (l *link) enter(s *smux.Session, caller string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != nil {
		if l.caller < caller {
			return false
		}
		_ = l.session.Close() // its streams are opened again on the new one
	}
	l.session, l.caller = s, caller
	return true
}

// leave notes why a session has ended, or with nil why there is none. It says whether the peer was up until now.
func (l *link) leave(s *smux.Session, why error) (lost bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != s {
		return false
	}
	if lost = l.status.Up; lost {
		l.status.Since = time.Now().UnixMilli()
	}
	l.session, l.status.Up, l.status.Why, l.status.Sees = nil, false, why.Error(), nil
	return lost
}

// heard notes the answer to a heartbeat, and says whether the peer was away until now.
func (l *link) heard(took time.Duration, sees []string) (back bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if back = !l.status.Up; back {
		l.status.Since = time.Now().UnixMilli()
	}
	sees = slices.DeleteFunc(sees[:min(len(sees), mostSeen)], func(name string) bool { return CheckName(name) != nil })
	l.status.Up, l.status.Why, l.status.RoundTrip, l.status.Sees = true, "", took, sees
	return back
}

// converse serves a connection until it or ctx ends, and closes it.
func (m *Mesh) converse(ctx context.Context, l *link, conn *tls.Conn, caller string) {
	boundUnsent(conn.NetConn())
	begin := smux.Server
	if caller == m.name {
		begin = smux.Client
	}
	s, err := begin(counted{conn, l}, &smux.Config{
		Version: 2, KeepAliveDisabled: true, MaxFrameSize: 1<<16 - 16, MaxStreamBuffer: streamWindow, MaxReceiveBuffer: sessionWindow,
	})
	if err != nil {
		l.leave(nil, err)
		_ = conn.NetConn().Close() // never used
		return
	}
	defer func() { _ = s.Close() }() // whatever was under way is sent again
	if !l.enter(s, caller) {
		return
	}
	group, open := errgroup.WithContext(ctx)
	group.SetLimit(mostStreams)
	defer context.AfterFunc(open, func() { _ = s.Close() })()
	group.Go(func() error { return m.beat(open, l, s) })
	group.Go(func() error {
		for {
			stream, err := s.AcceptStream()
			if err != nil {
				return fmt.Errorf("connection ended: %w", err)
			}
			if !group.TryGo(func() error { m.serve(open, l.peer, stream); return nil }) {
				return fmt.Errorf("it opened more than %d streams", mostStreams)
			}
		}
	})
	if err := group.Wait(); l.leave(s, err) && ctx.Err() == nil {
		m.log.Warn("site is away", zap.String("site", l.peer.Name), zap.Error(err))
	}
}

// beat asks the peer whom it sees, until it does not answer. An answer proves both directions.
func (m *Mesh) beat(ctx context.Context, l *link, s *smux.Session) error {
	for {
		var sees []string
		began := time.Now()
		// Opening a stream knows no deadline of ours, and waits where the peer reads nothing.
		late := time.AfterFunc(Patience, func() { _ = s.Close() })
		stream, err := open(ctx, s, beatKind, nil, &sees)
		if err == nil {
			stream.End()
		}
		if late.Stop(); err != nil {
			return fmt.Errorf("no answer to a heartbeat: %w", err)
		}
		if l.heard(time.Since(began), sees) {
			m.log.Info("site is up", zap.String("site", l.peer.Name))
		}
		if err := clock.Wait(ctx, beatEvery); err != nil {
			return err
		}
	}
}

func (m *Mesh) answerBeat(_ context.Context, c *Call) error {
	var sees []string
	for _, s := range m.Status() {
		if s.Up {
			sees = append(sees, s.Name)
		}
	}
	return c.Answer(sees)
}

// boundUnsent sets mostUnsent where the system knows how; elsewhere heartbeats wait longer.
func boundUnsent(conn net.Conn) {
	if tcp, ok := conn.(*net.TCPConn); ok {
		if raw, err := tcp.SyscallConn(); err == nil {
			_ = raw.Control(func(fd uintptr) {
				_ = unix.SetsockoptInt(int(fd), unix.IPPROTO_TCP, unix.TCP_NOTSENT_LOWAT, mostUnsent)
			})
		}
	}
}

// counted is a connection that counts its bytes.
type counted struct {
	*tls.Conn
	link *link
}

func (c counted) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	c.link.received.Add(int64(n))
	return n, err
}

func (c counted) Write(b []byte) (int, error) {
	n, err := c.Conn.Write(b)
	c.link.sent.Add(int64(n))
	return n, err
}

// Close leaves out TLS's last word, which would wait for a peer that reads nothing.
func (c counted) Close() error { return c.NetConn().Close() }
