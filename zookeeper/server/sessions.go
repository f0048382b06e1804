// SPDX-License-Identifier: Apache-2.0

// This file opens, resumes and expires sessions.

package server

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"net"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/sys/clock"
	"github.com/gust-stream/gust/zookeeper/jute"
	"github.com/gust-stream/gust/zookeeper/tree"
)

// passwordSize is the length of ZooKeeper's session passwords.
const passwordSize = 16

// password derives a session's password from its id and the store's secret, so that a restarted server can check it.
func (e *engine) password(id int64) []byte {
	h := hmac.New(sha256.New, e.st.secret)
	_ = binary.Write(h, binary.BigEndian, id) // Writing to a hash cannot fail.
	return h.Sum(nil)[:passwordSize]
}

// newSessionID returns a positive id. It is random so that it cannot be guessed.
func (e *engine) newSessionID() (int64, error) {
	for {
		var b [8]byte
		if _, err := rand.Read(b[1:]); err != nil {
			return 0, err
		}
		if id := int64(binary.BigEndian.Uint64(b[:])); id != 0 && !e.tree.HasSession(id) {
			return id, nil
		}
	}
}

// hello handles the first frame of a connection. Like ZooKeeper, it closes the connection on any error.
func (e *engine) hello(c *conn, frame []byte) {
	r, err := jute.DecodeConnect(frame)
	if err != nil {
		e.logs.Debug("bad connect request", zap.Stringer("peer", c.nc.RemoteAddr()), zap.Error(err))
		c.close()
		return
	}
	if r.LastZxid > e.tree.Zxid() {
		e.logs.Warn("client has seen a later zxid than ours", zap.Stringer("peer", c.nc.RemoteAddr()),
			zap.Int64("seen", r.LastZxid), zap.Int64("zxid", e.tree.Zxid()))
		c.close()
		return
	}
	c.timeout = min(max(time.Duration(r.Timeout)*time.Millisecond, e.s.cfg.MinSessionTimeout), e.s.cfg.MaxSessionTimeout)
	id := r.Session
	if c.resumes = id != 0; !c.resumes {
		if id, err = e.newSessionID(); err != nil {
			c.close()
			return
		}
	} else if e.sessions[id] == nil || !hmac.Equal(r.Password, e.password(id)) {
		start := e.begin()
		e.cur.out = jute.ConnectResponse{Password: make([]byte, passwordSize), WithReadOnly: r.HasReadOnly}.Append(e.cur.out)
		e.end(c, start, 1, true)
		return
	}
	c.client = &tree.Client{ID: c.id, Session: id, Auth: []jute.ID{{Scheme: "ip", ID: host(c.nc)}}, Schemes: e.s.cfg.schemes()}
	if !e.s.cfg.Logins.required() {
		if c.admitted = e.attach(c); !c.admitted {
			c.close()
			return
		}
	}
	if c.subject != "" {
		e.identify(c, jute.ID{Scheme: tree.SchemeX509, ID: c.subject})
	}
	start := e.begin()
	e.cur.out = jute.ConnectResponse{
		Timeout: int32(c.timeout / time.Millisecond), Session: id, Password: e.password(id), WithReadOnly: r.HasReadOnly,
	}.Append(e.cur.out)
	e.end(c, start, 1, false)
}

// attach opens or resumes the session that a connection has asked for, and reports whether it could.
func (e *engine) attach(c *conn) bool {
	if c.resumes && !e.resume(c) || !c.resumes && !e.openSession(c) {
		return false
	}
	e.s.greeted(c)
	return true
}

// openSession makes a session, unless that cannot be made durable.
func (e *engine) openSession(c *conn) bool {
	id := c.client.Session
	if e.tree.HasSession(id) || !e.reserve(0) {
		return false
	}
	before := len(e.cur.log)
	e.cur.log = e.tree.OpenSession(id, int32(c.timeout/time.Millisecond), e.s.wall().UnixMilli(), e.cur.log)
	e.sessions[id] = &session{timeout: c.timeout, deadline: e.expiry(c.timeout), conn: c}
	e.changed(before)
	return true
}

// resume attaches a live session to a new connection; an older one is closed.
func (e *engine) resume(c *conn) bool {
	ses := e.sessions[c.client.Session]
	if ses == nil {
		return false
	}
	if old := ses.conn; old != nil {
		e.tree.Forget(old.client)
		old.close()
	}
	ses.conn, ses.timeout = c, c.timeout
	ses.deadline = e.expiry(ses.timeout)
	return true
}

// gone handles the end of a connection. Its session lives on until it expires.
func (e *engine) gone(c *conn) {
	if c.client == nil {
		return
	}
	e.tree.Forget(c.client)
	if ses := e.sessions[c.client.Session]; ses != nil && ses.conn == c {
		ses.conn = nil
	}
}

// closeSession ends a session and deletes its ephemeral znodes. It returns false if the disk is full.
func (e *engine) closeSession(id int64) bool {
	if !e.reserve(0) {
		return false
	}
	before := len(e.cur.log)
	e.cur.log = e.tree.CloseSession(id, e.s.wall().UnixMilli(), e.cur.log)
	e.changed(before)
	delete(e.sessions, id)
	return true
}

// expiry returns the deadline of a session whose client is heard now. It adds half a tick, because the engine's clock may lag by that much.
func (e *engine) expiry(timeout time.Duration) time.Duration {
	return e.clock + timeout + e.s.cfg.TickTime/2
}

// tick advances the engine's clock and expires sessions. The clock advances by at most one tick at a time. While this process or its disk is
// stalled, clients cannot be heard, so that time must not count against them.
func (e *engine) tick() {
	now := e.s.mono()
	counted, _ := clock.ForgivePause(now-e.lastTick, e.s.cfg.TickTime)
	e.clock += counted
	e.lastTick = now
	for id, ses := range e.sessions {
		if ses.deadline > e.clock || e.cur.full() {
			continue
		}
		c := ses.conn
		if !e.closeSession(id) {
			return // A later tick tries again.
		}
		e.logs.Info("session expired", zap.Int64("session", id), zap.Duration("timeout", ses.timeout))
		if c != nil {
			e.tree.Forget(c.client)
			c.close()
		}
	}
	if now-e.lastReap >= e.s.cfg.ContainerCheck {
		e.lastReap = now
		e.reap()
	}
}

// reap deletes container znodes that have lost all their children.
func (e *engine) reap() {
	for _, path := range e.tree.Containers() {
		if e.cur.full() || !e.reserve(len(path)) {
			return
		}
		before := len(e.cur.log)
		e.cur.log = e.tree.DeleteContainer(path, e.s.wall().UnixMilli(), e.cur.log)
		e.changed(before)
	}
}

func host(nc net.Conn) string {
	h, _, err := net.SplitHostPort(nc.RemoteAddr().String())
	if err != nil {
		return nc.RemoteAddr().String()
	}
	return h
}
