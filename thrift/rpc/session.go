// SPDX-License-Identifier: Apache-2.0

// This file lets handlers keep state for a connection, and wait for a long time without holding its buffers.

package rpc

import (
	"context"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/gust-stream/gust/internal/sys/platform"
)

// Session is one connection of a server that has Config.Sessions. Only the handlers of that connection may use it, and they run one
// after the other.
type Session struct {
	// Value belongs to the handlers.
	Value any
	// AfterReply, if set, is called and then cleared when the reply to the current call has been written or lost.
	AfterReply func()
	// AfterClose, if set, is called when the connection has ended.
	AfterClose func()

	conn    *conn
	message *message
}

type sessionKey struct{}

// SessionOf returns the session of the call that ctx belongs to, or nil if the server has no sessions.
func SessionOf(ctx context.Context) *Session {
	s, _ := ctx.Value(sessionKey{}).(*Session)
	return s
}

// HungUp reports whether the peer has closed the connection or its sending half. It does not wait.
func (s *Session) HungUp() bool {
	socket, ok := s.conn.raw.(syscall.Conn)
	if !ok {
		return false
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return true
	}
	var events int16
	err = raw.Control(func(fd uintptr) {
		fds := []unix.PollFd{{Fd: int32(fd), Events: platform.PollHangUp}}
		if _, err := unix.Poll(fds, 0); err == nil {
			events = fds[0].Revents
		}
	})
	return err != nil || events != 0
}

// ReleaseFrame returns the current call's frame to Config.MaxBuffered. A handler that is going to wait calls it, so that it does
// not keep other peers' frames from being read. The decoded arguments stay valid.
func (s *Session) ReleaseFrame() {
	s.message.mem.in, s.message.mem.off = nil, 0
	s.conn.request.release()
}

// openSession adds a session to the context of a connection, if the server has sessions.
func (c *conn) openSession(ctx context.Context) context.Context {
	if !c.server.cfg.Sessions {
		return ctx
	}
	c.session = &Session{conn: c}
	return context.WithValue(ctx, sessionKey{}, c.session)
}

// beginCall, endCall and end do nothing on a nil Session.
func (s *Session) beginCall(m *message) {
	if s != nil {
		s.message = m
	}
}

func (s *Session) endCall() {
	if s == nil {
		return
	}
	after := s.AfterReply
	if s.message, s.AfterReply = nil, nil; after != nil {
		after()
	}
}

func (s *Session) end() {
	if s != nil && s.AfterClose != nil {
		s.AfterClose()
	}
}
