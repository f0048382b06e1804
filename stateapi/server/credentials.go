// SPDX-License-Identifier: Apache-2.0

// This file identifies a client and decides which states it may open.

package server

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/sys/osuser"
	"github.com/gust-stream/gust/internal/sys/platform"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

const (
	maxName    = 4 << 10
	maxEncoder = 64 << 10
	maxShards  = replica.MaxShards
)

// peer is the process at the other end of a connection, as reported by the kernel.
type peer struct {
	uid, pid int
}

func (p peer) String() string { return fmt.Sprintf("process %d of user %d", p.pid, p.uid) }

func credentials(conn *net.UnixConn) (peer, error) {
	raw, err := conn.SyscallConn()
	if err != nil {
		return peer{}, fmt.Errorf("read the client's credentials: %w", err)
	}
	var p peer
	var fault error
	err = raw.Control(func(fd uintptr) { p.uid, p.pid, fault = platform.Peer(fd) })
	if err := errors.Join(err, fault); err != nil {
		return peer{}, fmt.Errorf("read the client's credentials: %w", err)
	}
	return p, nil
}

// trusted reports whether a client has full access, which this process's user and root have.
func (s *Server) trusted(p peer) bool { return p.uid == s.self || p.uid == 0 }

// mayOpen refuses access to another user's state. Untrusted clients can connect only if Config.Shared is set.
func (s *Server) mayOpen(p peer, owner string) error {
	if s.trusted(p) {
		return nil
	}
	who, err := osuser.NameOf(p.uid)
	if err != nil {
		return fmt.Errorf("%s wants a state of %q: %w: %w", p, owner, stateapi.ErrDenied, err)
	}
	if who != stateapi.UserOf(owner) {
		return fmt.Errorf("%s (%s) wants a state of %q: %w", p, who, owner, stateapi.ErrDenied)
	}
	return nil
}

// checkDefinition rejects a definition whose names or numbers are invalid.
func checkDefinition(d *stateapi.Definition) error {
	if err := errors.Join(checkName("topology", d.Topology, false), checkName("owner", d.Owner, true),
		checkName("component", d.Component, false)); err != nil {
		return err
	}
	switch {
	case d.Task < 0 || d.Tasks < 1:
		return malformed("task %d of %d tasks", d.Task, d.Tasks)
	case d.Shards < 1 || d.Shards > maxShards || d.Shards&(d.Shards-1) != 0:
		return malformed("%d shards, not a power of two up to %d", d.Shards, maxShards)
	case len(d.Encoder) > maxEncoder:
		return malformed("an encoder of %d bytes, at most %d", len(d.Encoder), maxEncoder)
	}
	return nil
}

func checkName(what, name string, mayBeEmpty bool) error {
	switch {
	case name == "" && !mayBeEmpty:
		return malformed("no %s", what)
	case len(name) > maxName:
		return malformed("a %s of %d bytes, at most %d", what, len(name), maxName)
	case !utf8.ValidString(name) || strings.ContainsFunc(name, unicode.IsControl):
		return malformed("%s %q", what, name)
	}
	return nil
}
