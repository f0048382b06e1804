// SPDX-License-Identifier: Apache-2.0

// This file manages the connection to one peer: it chooses the current connection, sends heartbeats, and records the peer's
// status.

package sites

import (
	"cmp"
	"context"
	"crypto/x509"
	"errors"
	"fmt"
	"hash/fnv"
	"io"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites/mux"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/internal/sys/clock"
)

const (
	heartbeatKind  = "beat"
	heartbeatEvery = time.Second
	// maxAdvertised limits the site names and the relay paths that are kept from a heartbeat reply. It also limits the
	// connections that this site relays for one peer.
	maxAdvertised = 256
)

var (
	errReplaced = errors.New("replaced by another connection")
	errRemoved  = errors.New("the site is no longer a peer")
)

// session is one connection to a peer.
type session struct {
	*mux.Session
	caller string   // the site that dialed
	via    []string // the relaying sites, nearest first; empty for a direct connection
	term   uint64   // the term of the peer's gateway
	chain  []*x509.Certificate
}

// link holds a peer's current connection, status and counters.
type link struct {
	name                    string
	entry                   atomic.Pointer[Peer]
	sent, received, relayed atomic.Int64
	quiet                   atomic.Int64 // nanoseconds since the last byte; see Mesh.countSilence

	mu      sync.Mutex // guards the fields below
	session *session
	removed bool
	status  Status
	// rejected is when the peer last refused this site's certificate, or zero if it has been up since.
	rejected time.Time
	// otherKey is when the peer's address last answered with a key that this site does not trust, or zero if it has been up since.
	otherKey time.Time
	term     uint64               // the latest term of any session so far
	paths    map[string]relayPath // relay paths that the peer advertises, by destination; replaced, never modified
}

// heartbeatReply lists the sites that the replying peer hears from, and the relay paths that it offers.
type heartbeatReply struct {
	Sees  []string    `json:"sees"`
	Paths []relayPath `json:"ways,omitempty"`
	// Withheld is set in place of both if the replying peer has not accepted this site.
	Withheld bool `json:"withheld,omitempty"`
	// Digest identifies the other fields. They are left out if it is the one in the question, so that a heartbeat does not grow with the federation.
	// Releases without it always send them.
	Digest uint32 `json:"digest,omitempty"`
}

func (r heartbeatReply) digest() uint32 {
	hash := fnv.New32a()
	for _, path := range append([]relayPath{r.Sees}, r.Paths...) {
		_, _ = io.WriteString(hash, strings.Join(path, " ")+"\n") // A hash never fails.
	}
	if r.Withheld {
		_, _ = io.WriteString(hash, "withheld") // A hash never fails.
	}
	return max(hash.Sum32(), 1)
}

func (l *link) peer() Peer { return *l.entry.Load() }

func (l *link) current() *session {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.session
}

// direct returns the current session, or nil if there is none or it is relayed.
func (l *link) direct() *session {
	if s := l.current(); s != nil && len(s.via) == 0 {
		return s
	}
	return nil
}

// adopt makes s the current session, unless the existing one is preferred or s comes from a gateway that has been replaced.
// Both ends prefer the session with the later term, then the one with fewer relays, then the one that was dialed by the site
// with the lower name, and then the later one.
func (l *link) adopt(s *session) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.removed {
		return errRemoved
	}
	if s.term != 0 && s.term < l.term {
		return errEarlierTerm
	}
	if old := l.session; old != nil {
		if cmp.Or(cmp.Compare(s.term, old.term), cmp.Compare(len(old.via), len(s.via)), cmp.Compare(old.caller, s.caller)) < 0 {
			return errReplaced
		}
		old.Close(errReplaced) // The users of its streams reopen them on the new session.
	}
	l.session, l.term = s, max(l.term, s.term)
	return nil
}

// markDown records why the session s has ended or, if s is nil, why a dial failed. It does nothing unless s is the current
// session. It reports whether the peer was up until now.
func (l *link) markDown(s *session, why error) (lost bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != s {
		return false
	}
	lost = l.status.Up
	if lost {
		l.status.Since = time.Now().UnixMilli()
	}
	l.session, l.paths = nil, nil
	l.status.Up = false
	l.status.Why = why.Error()
	if isRejection(why) {
		l.rejected = time.Now()
	}
	if isOtherKey(why) {
		l.otherKey = time.Now()
	}
	l.status.Sees = nil
	l.status.SeesWithheld = false
	l.status.Via = nil
	return lost
}

// isRejection reports whether a peer's gateway has answered, and does not accept this site. It says so with an alert of TLS, or in
// takeRelayed.
func isRejection(why error) bool {
	return errcode.Of(why) == errcode.NotAPeer || strings.Contains(why.Error(), "remote error: tls: bad certificate")
}

// isOtherKey reports whether a dial was answered with an untrusted certificate for the peer's name. A certificate for another name, or one
// that has expired, gives another error.
func isOtherKey(why error) bool {
	_, isUnknown := errors.AsType[x509.UnknownAuthorityError](why)
	return isUnknown
}

// markUp records a heartbeat reply. It reports whether the peer was unreachable until now, or was reached over another
// path.
func (l *link) markUp(s *session, took time.Duration, reply heartbeatReply, paths map[string]relayPath) (changed bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.session != s {
		return false
	}
	if !l.status.Up {
		l.status.Since = time.Now().UnixMilli()
	}
	changed = !l.status.Up || !slices.Equal(l.status.Via, s.via)
	sees := slices.DeleteFunc(slices.Clone(reply.Sees[:min(len(reply.Sees), maxAdvertised)]), func(name string) bool {
		return CheckName(name) != nil
	})
	l.status.Up = true
	l.status.Why = ""
	l.rejected = time.Time{}
	l.otherKey = time.Time{}
	l.status.RoundTrip = took
	l.status.Sees = sees
	l.status.SeesWithheld = reply.Withheld
	l.status.Via = s.via
	l.paths = paths
	return changed
}

// serveSession serves an authenticated connection until it or ctx ends, and then closes it.
func (m *Mesh) serveSession(ctx context.Context, l *link, conn *secureConn, caller string, via []string) {
	if l == nil { // The peer was removed during the handshake.
		_ = conn.Close() // Nothing has been written.
		return
	}
	conn.link = l
	streams := mux.New(conn, mux.Config{Caller: caller == m.name, Compress: l.peer().Compress})
	s := &session{streams, caller, via, conn.term, conn.ConnectionState().PeerCertificates}
	if err := l.adopt(s); err != nil {
		s.Close(err)
		if errors.Is(err, errEarlierTerm) {
			l.markDown(nil, fmt.Errorf("refused a gateway: %w", err))
		}
		return
	}
	l.closeIfUntrusted(m.identity()) // The certificates may have changed during the handshake.
	var heartbeats sync.WaitGroup
	defer heartbeats.Wait()
	open, stop := context.WithCancel(ctx)
	defer stop()
	heartbeats.Go(func() { s.Close(m.sendHeartbeats(open, l, s)) })
	s.Run(func(stream mux.Stream) { m.serve(open, &Call{Stream: stream, From: l.peer(), leg: l.isLeg(s)}) }, func(why error) {
		stop()
		if l.markDown(s, why) && ctx.Err() == nil {
			m.log.Warn("site is unreachable", zap.String("site", l.name), zap.Error(why))
		}
	})
}

// sendHeartbeats sends heartbeats until one is not answered or ctx ends. A reply proves that both directions work.
func (m *Mesh) sendHeartbeats(ctx context.Context, l *link, s *session) error {
	var last heartbeatReply
	for {
		var reply heartbeatReply
		began := time.Now()
		stream, err := open(ctx, s, heartbeatKind, last.Digest, &reply)
		if err != nil {
			return fmt.Errorf("no answer to a heartbeat: %w", err)
		}
		stream.End()
		if reply.Digest == 0 || reply.Digest != last.Digest {
			last = reply
		}
		reply = last
		if !l.isLeg(s) {
			reply.Paths = nil
		}
		if l.markUp(s, time.Since(began), reply, m.usablePaths(l.name, reply.Paths)) {
			m.log.Info("site is up", zap.String("site", l.name), zap.Strings("via", s.via))
		}
		if err := clock.WaitTick(ctx, heartbeatEvery); err != nil {
			return err
		}
	}
}

// replyTo returns the whole reply to a heartbeat. It names no site to an unaccepted peer.
func (m *Mesh) replyTo(c *Call) (reply heartbeatReply) {
	if c.From.Unaccepted {
		return heartbeatReply{Withheld: true}
	}
	for _, s := range m.Status() {
		if s.Heard() {
			reply.Sees = append(reply.Sees, s.Name)
		}
	}
	if c.leg {
		reply.Paths = m.pathsFor(c.From.Name)
	}
	return reply
}

func (m *Mesh) answerHeartbeat(_ context.Context, c *Call) error {
	reply := m.replyTo(c)
	reply.Digest = reply.digest()
	var known uint32
	if c.Question(&known) == nil && known == reply.Digest {
		reply = heartbeatReply{Digest: known}
	}
	return c.Answer(reply)
}
