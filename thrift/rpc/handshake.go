// SPDX-License-Identifier: Apache-2.0

// This file authenticates a new connection with TLS, SASL or both, and tells a refused peer why in the protocol that it speaks.

package rpc

import (
	"bytes"
	"context"
	"crypto/tls"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
)

// The values of PeerInfo.Mechanism that are not the name of a SASL mechanism.
const (
	MechanismCertificate = "certificate"
	MechanismToken       = "token"
)

const (
	// tlsRecord is the first byte of a TLS handshake, and versionMark that of a message without a frame.
	tlsRecord   = 0x16
	versionMark = 0x80
	// lingerTime bounds the time for which the input of a refused peer is discarded.
	lingerTime = 2 * time.Second
)

var errNeedsTLS = errors.New("this port requires TLS")

// hasHandshake reports whether connections begin with a handshake.
func (c *Config) hasHandshake() bool { return c.TLS != nil || c.Mechanisms != nil }

// authenticate performs the handshake within Config.FrameTimeout of its first byte, and reports whether the peer may make calls.
// Storm's Java client begins TLS only with its first call, so a peer may stay silent as long as between two calls. pending.go bounds the
// number of such peers.
func (c *conn) authenticate(ctx context.Context) bool {
	s := c.server
	// A peer that sends nothing is not reported, because health checks and other Nimbuses connect only to see that the port is open.
	if c.raw.SetDeadline(time.Now().Add(s.cfg.ReadIdleTimeout)) != nil || c.frames.wait() != nil {
		return false
	}
	if c.raw.SetDeadline(time.Now().Add(s.cfg.FrameTimeout)) != nil {
		return false
	}
	if err := c.startTLS(ctx); err != nil {
		return c.reject("TLS handshake refused", err)
	}
	optional := s.cfg.OptionalSASL && c.peer.TLS != nil
	if s.cfg.Mechanisms != nil && !optional {
		if err := c.login(); err != nil {
			return c.reject("login refused", err)
		}
	}
	evicted, ok := s.conns.promote(c)
	s.logLimit(c, evicted, ok)
	return ok && (!optional || c.offerLogin())
}

// offerLogin performs the SASL exchange if the peer begins with one. A peer that does not may stay silent as long as between two calls.
func (c *conn) offerLogin() bool {
	cfg := &c.server.cfg
	if c.raw.SetDeadline(time.Now().Add(cfg.ReadIdleTimeout)) != nil || c.frames.wait() != nil {
		return false
	}
	if c.frames.head[c.frames.start] != saslStart {
		return true
	}
	if c.raw.SetDeadline(time.Now().Add(cfg.FrameTimeout)) != nil {
		return false
	}
	err := c.login()
	return err == nil || c.reject("login refused", err)
}

// reject reports a failed handshake, and returns false.
func (c *conn) reject(message string, err error) bool {
	c.server.log.Warn(message, zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	if refused := c.server.cfg.Refused; refused != nil {
		refused(c.peer, err)
	}
	c.linger()
	return false
}

// startTLS performs the TLS handshake if this peer needs one. The peer's first bytes are in c.frames.
func (c *conn) startTLS(ctx context.Context) error {
	cfg, in := &c.server.cfg, &c.frames
	switch {
	case cfg.TLS == nil:
		return nil
	case in.head[0] == tlsRecord:
	case cfg.LocalSASL && cfg.Mechanisms != nil && c.isLocal():
		return nil
	default:
		c.explain(errNeedsTLS.Error())
		return errNeedsTLS
	}
	tc := tls.Server(&resumedConn{Conn: c.raw, first: bytes.Clone(in.head[:in.end])}, cfg.TLS)
	c.nc, in.r, in.end = tc, tc, 0
	if err := tc.HandshakeContext(ctx); err != nil {
		if bad, ok := errors.AsType[*tls.CertificateVerificationError](err); ok && len(bad.UnverifiedCertificates) > 0 {
			return fmt.Errorf("certificate of %.200q: %w", bad.UnverifiedCertificates[0].Subject.String(), err)
		}
		if cfg.CheckCertificate != nil {
			return errors.Join(cfg.CheckCertificate(), err)
		}
		return err
	}
	state := tc.ConnectionState()
	if c.peer.TLS = &state; len(state.VerifiedChains) > 0 {
		c.peer.Principal, c.peer.Mechanism = state.VerifiedChains[0][0].Subject.String(), MechanismCertificate
	}
	return nil
}

// isLocal reports whether the connection stays within this machine.
func (c *conn) isLocal() bool {
	from := ipOf(c.peer.Addr)
	return from.IsLoopback() || from.IsValid() && from == ipOf(c.peer.Local)
}

func ipOf(addr net.Addr) netip.Addr {
	if tcp, ok := addr.(*net.TCPAddr); ok {
		return tcp.AddrPort().Addr().Unmap()
	}
	return netip.Addr{}
}

// login performs the SASL exchange. Its result replaces the name in a certificate.
func (c *conn) login() error {
	mechanisms := c.server.cfg.Mechanisms
	if err := c.frames.wait(); err != nil {
		return fmt.Errorf("wait for a SASL message: %w", err)
	}
	if c.frames.head[c.frames.start] != saslStart {
		err := fmt.Errorf("this port requires a SASL login with %s; give the client the same Thrift transport as the server (storm.thrift.transport)",
			offered(mechanisms))
		c.explain(err.Error())
		return err
	}
	c.frames.unframed = false
	mechanism, who, err := acceptSASL(unbuffered{&c.frames}, c.nc, mechanisms)
	c.peer.Principal, c.peer.ActingAs, c.peer.Topology, c.peer.Mechanism = who.Principal, who.ActingAs, who.Topology, mechanism
	if who.Topology != "" {
		c.peer.Mechanism = MechanismToken
		c.token = &tokenLogin{name: who.Token, checked: time.Now()}
	}
	if err != nil {
		c.refuseSASL(publicText(err))
	}
	return err
}

// tokenLogin is the worker token with which a connection has logged in.
type tokenLogin struct {
	name    string
	checked time.Time
}

// keepsLogin reports whether the connection may make another call.
func (c *conn) keepsLogin() bool {
	cfg := &c.server.cfg
	if c.token == nil || cfg.CheckToken == nil || time.Since(c.token.checked) < cfg.CheckTokenEvery {
		return true
	}
	err := cfg.CheckToken(c.token.name)
	c.token.checked = time.Now()
	if err != nil {
		c.server.log.Info("connection closed, because its worker token is no longer valid", zap.Stringer("peer", c.peer.Addr), zap.Error(err))
	}
	return err == nil
}

func (c *conn) refuseSASL(text string) {
	_, _ = c.nc.Write(appendSASL(nil, saslBad, []byte(text))) // the connection is closed either way
}

// explain answers a peer that has opened with the wrong protocol. A SASL client gets a refusal, and a client that has sent a call gets
// an exception. Only the header of that call is read.
func (c *conn) explain(text string) {
	in := &c.frames
	at := prefixLen
	switch in.head[0] {
	case saslStart:
		c.refuseSASL(text)
		return
	case versionMark:
		at = 0
	}
	if in.fill(at+8) != nil || in.head[at] != versionMark {
		return
	}
	size := binary.BigEndian.Uint32(in.head[at+4:])
	if size > maxName || in.fill(at+8+int(size)+4) != nil {
		return
	}
	method, rest := in.head[at+8:][:size], in.head[at+8+int(size):]
	reply := appendException(make([]byte, at), string(method), int32(binary.BigEndian.Uint32(rest)), thrift.PROTOCOL_ERROR, text)
	if at > 0 {
		seal(reply, 0)
	}
	_, _ = c.nc.Write(reply) // the connection is closed either way
}

// linger lets a refusal arrive. Closing a socket that has unread input resets the connection, and the peer may then lose the text.
func (c *conn) linger() {
	if half, ok := c.raw.(interface{ CloseWrite() error }); ok && half.CloseWrite() == nil && c.raw.SetDeadline(time.Now().Add(lingerTime)) == nil {
		_, _ = io.CopyN(io.Discard, c.raw, LargeFrame) // any end will do
	}
}

// resumedConn first returns bytes that were read from the connection earlier.
type resumedConn struct {
	net.Conn
	first []byte
}

func (r *resumedConn) Read(p []byte) (int, error) {
	if len(r.first) == 0 {
		return r.Conn.Read(p)
	}
	n := copy(p, r.first)
	r.first = r.first[n:]
	return n, nil
}
