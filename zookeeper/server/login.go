// SPDX-License-Identifier: Apache-2.0

// This file authenticates connections and decides which are admitted.
//
// ZooKeeper's protocol grants a session before the login, and its digest scheme accepts every password, as the identity that the password
// hashes to. A server that requires a login therefore needs a rule for digests. It admits an identity that is listed in its
// configuration, or that the ACL of a topology's znode names. Only the daemons can create such a znode, so a topology's login works from
// its submit until its removal, and nobody can register another.
//
// Until it is admitted, a connection has only the id of a session. Nothing about it is in the tree or the log, it neither extends nor
// takes over an existing session, and it may send only small frames, one at a time, until the handshake timeout.

package server

import (
	"crypto/tls"
	"crypto/x509/pkix"
	"encoding/asn1"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/internal/identity/sasl"
	"github.com/gust-stream/gust/zookeeper/jute"
	"github.com/gust-stream/gust/zookeeper/tree"
)

const (
	// maxLoginFrame is the largest frame before the login. A ticket of Active Directory can have 48,000 bytes.
	maxLoginFrame = 64 << 10
	// maxUnadmitted bounds the connections that are in a TLS handshake or have yet to log in. The oldest makes room.
	maxUnadmitted = 2048
)

// Logins says how clients log in, and which of them are admitted. Identities are written as scheme:id.
type Logins struct {
	// Required refuses all requests of a connection that has not proved one of the identities below.
	Required bool
	// Admins are admitted and pass every ACL. They have no effect unless a login is required.
	Admins []string
	// Users are admitted, and ACLs apply to them.
	Users []string
	// Topologies is the path of a znode. A digest identity in the ACL of one of its children is admitted like a user.
	Topologies string
	// DigestMD5 and GSSAPI each start a SASL exchange, or are nil if that mechanism is not offered.
	DigestMD5, GSSAPI func() sasl.Server
	// ShortNamesOf is a Kerberos realm whose principals are known without their host and realm, or "".
	ShortNamesOf string
}

func (l *Logins) required() bool { return l != nil && l.Required }

func (l *Logins) offersSASL() bool { return l != nil && (l.DigestMD5 != nil || l.GSSAPI != nil) }

// schemes returns the ACL schemes that a server knows beyond world, ip and digest.
func (c Config) schemes() (schemes []string) {
	if c.Logins.offersSASL() {
		schemes = append(schemes, tree.SchemeSASL)
	}
	if c.TLS != nil {
		schemes = append(schemes, tree.SchemeX509)
	}
	return schemes
}

// shakeHands performs the TLS handshake, if there is one, and notes the subject of the client's certificate. The reader calls it.
func (c *conn) shakeHands(deadline time.Time) error {
	encrypted, ok := c.stream.(*tls.Conn)
	if !ok {
		return nil
	}
	if err := c.nc.SetDeadline(deadline); err != nil {
		return err
	}
	if err := encrypted.Handshake(); err != nil { //nolint:noctx // the deadline and close end it
		return fmt.Errorf("TLS handshake: %w", err)
	}
	if chains := encrypted.ConnectionState().VerifiedChains; len(chains) > 0 {
		var subject pkix.RDNSequence // unlike the parsed name it keeps the order of the attributes, as Java does
		if _, err := asn1.Unmarshal(chains[0][0].RawSubject, &subject); err != nil {
			return fmt.Errorf("read the subject of the client's certificate: %w", err)
		}
		c.subject = subject.String()
	}
	return nil
}

// saslStep is the result of a SASL request.
type saslStep struct {
	challenge []byte
	name      string // set once the client has proved it
	err       error
}

// stepSASL answers a frame if it is a SASL request, and returns nil otherwise. The reader calls it, so that the engine never waits for a
// keytab. ZooKeeper does not negotiate a mechanism, but only DIGEST-MD5 begins with an empty token.
func (c *conn) stepSASL(frame []byte) *saslStep {
	logins := c.s.cfg.Logins
	if !logins.offersSASL() || len(frame) < 8 || binary.BigEndian.Uint32(frame[4:]) != uint32(jute.OpSASL) {
		return nil
	}
	d := jute.NewDecoder(frame[8:])
	token := d.Buffer()
	if d.Err() != nil || len(frame) > maxLoginFrame || c.saslEnded {
		return &saslStep{err: errors.New("the SASL request is malformed or out of turn")}
	}
	if c.sasl == nil {
		start, mechanism := logins.GSSAPI, sasl.GSSAPI
		if len(token) == 0 {
			start, mechanism = logins.DigestMD5, sasl.DigestMD5
		}
		if start == nil {
			return &saslStep{err: fmt.Errorf("%s is not offered", mechanism)}
		}
		c.sasl = start()
	}
	challenge, done, err := c.sasl.Step(token)
	c.saslEnded = done || err != nil
	switch {
	case err != nil:
		return &saslStep{err: err}
	case !done:
		return &saslStep{challenge: append([]byte{}, challenge...)}
	case len(challenge) == 0:
		challenge = nil // Java's client waits for a null token at the end of GSSAPI
	}
	name := c.sasl.Identity().Principal
	if local, ok := strings.CutSuffix(name, "@"+logins.ShortNamesOf); ok && logins.ShortNamesOf != "" {
		name, _, _ = strings.Cut(local, "/")
	}
	return &saslStep{challenge: challenge, name: name}
}

// sasl answers a SASL request with what the reader has found.
func (q *query) sasl() jute.Code {
	if q.step == nil {
		q.unknown = true
		return jute.Unimplemented
	}
	if q.step.err != nil {
		q.e.logs.Warn("login refused", zap.Stringer("peer", q.c.nc.RemoteAddr()), zap.Error(q.step.err))
		return jute.AuthFailed
	}
	if q.step.name != "" {
		q.e.identify(q.c, jute.ID{Scheme: tree.SchemeSASL, ID: q.step.name})
	}
	q.answer = func(b []byte) []byte { return jute.AppendBuffer(b, q.step.challenge) }
	return jute.OK
}

// identify adds an identity that a connection has proved, and admits the connection if that suffices.
func (e *engine) identify(c *conn, id jute.ID) {
	logins, name := e.s.cfg.Logins, id.Scheme+":"+id.ID
	admin := name == "digest:"+e.s.cfg.SuperDigest || logins.required() && slices.Contains(logins.Admins, name)
	add := func(id jute.ID) {
		if !slices.Contains(c.client.Auth, id) {
			c.client.Auth = append(c.client.Auth, id)
		}
	}
	if admin {
		add(jute.ID{Scheme: tree.SchemeSuper})
	}
	add(id)
	if c.admitted {
		return
	}
	isListed := admin || slices.Contains(logins.Users, name)
	isTopology := id.Scheme == "digest" && e.tree.NamedBelow(logins.Topologies, id)
	if !isListed && !isTopology {
		return
	}
	if c.admitted = e.attach(c); !c.admitted {
		c.close() // the client connects again, and learns then whether its session has expired
	}
}

// refuse answers a request of a connection that is not admitted, and ends the connection.
func (e *engine) refuse(c *conn, xid int32, op jute.Op) {
	code := jute.OK
	if op != jute.OpCloseSession {
		code = jute.LoginRequired
		e.logs.Warn("request without an admitted login refused", zap.Stringer("peer", c.nc.RemoteAddr()), zap.Strings("identities", names(c)))
	}
	c.refused = true
	start := e.begin()
	e.cur.out = jute.AppendReply(e.cur.out, xid, 0, code)
	e.end(c, start, 1, true)
}

// names returns a connection's identities for the log. A digest is left out, because a client may have sent its password as its name.
func names(c *conn) (names []string) {
	for _, id := range c.client.Auth {
		if id.Scheme == tree.SchemeSASL || id.Scheme == tree.SchemeX509 {
			names = append(names, id.Scheme+":"+id.ID)
		}
	}
	return names
}
