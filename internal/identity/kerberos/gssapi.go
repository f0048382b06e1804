// SPDX-License-Identifier: Apache-2.0

// This file implements the SASL mechanism GSSAPI (RFC 4752).
//
// The client sends its ticket. If it asks for mutual authentication, the server replies to that, and the client answers with an empty
// message. The server then offers its security layers in a signed token, which also proves its identity. The client signs its choice
// and the name that it wants to act as. The client is authenticated only after that, so a recorded first message is of no use.

package kerberos

import (
	"context"
	"errors"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/gust-stream/gust/internal/identity/sasl"
)

// noLayer offers or chooses authentication alone: the bit for no security layer, and a buffer size of 0.
const noLayer = "\x01\x00\x00\x00"

// step is the message that one side of an exchange expects next.
type step int

const (
	stepTicket step = iota
	stepAcknowledgement
	stepLayer
	stepOver
)

var errOver = errors.New("the GSSAPI exchange is over")

// GSSAPI starts an exchange with the principal service/host. The host may end in @REALM. authzid is the name to act as, or "". If there
// is no ticket yet, it waits for a KDC for at most 10 seconds, or until ctx ends.
func (l *Login) GSSAPI(ctx context.Context, service, host, authzid string) (sasl.Client, error) {
	t, err := l.ticketFor(ctx, service, host)
	if err != nil {
		return nil, err
	}
	return &gssClient{login: l, id: service + "/" + host, ticket: t, authzid: authzid}, nil
}

type gssClient struct {
	login       *Login
	id, authzid string
	ticket      *ticket
	session     session
	next        step
}

func (*gssClient) Mechanism() string { return sasl.GSSAPI }

func (c *gssClient) Step(challenge []byte) (response []byte, done bool, err error) {
	current := c.next
	c.next = stepOver
	switch current {
	case stepTicket:
		now := c.login.kdc.now()
		if response, c.session, err = c.ticket.initiate(now); err != nil {
			return nil, false, err
		}
		c.login.note(c.id, func(h *heldTicket) {
			if h.unconfirmed.IsZero() {
				h.unconfirmed = now
			}
		})
		c.next = stepLayer
		return response, false, nil
	case stepLayer:
		offer, err := c.session.unwrap(challenge)
		if err != nil {
			return nil, false, err
		}
		c.login.note(c.id, func(h *heldTicket) { h.unconfirmed = time.Time{} })
		if len(offer) != len(noLayer) || offer[0]&noLayer[0] == 0 {
			return nil, false, errors.New("the server requires a SASL security layer, which gust does not support; let it accept the QOP auth, and use TLS")
		}
		response, err = c.session.wrap([]byte(noLayer + c.authzid))
		return response, err == nil, err
	default:
		return nil, false, errOver
	}
}

// GSSAPI starts the server's side of an exchange.
func (a *Acceptor) GSSAPI() sasl.Server { return &gssServer{acceptor: a} }

type gssServer struct {
	acceptor *Acceptor
	accepted accepted
	next     step
	identity sasl.Identity
}

func (s *gssServer) Identity() sasl.Identity { return s.identity }

func (s *gssServer) Step(response []byte) (challenge []byte, done bool, err error) {
	current := s.next
	s.next = stepOver // unless this step succeeds
	switch current {
	case stepTicket:
		if s.accepted, err = s.acceptor.accept(response); err != nil {
			return nil, false, err
		}
		if s.accepted.reply != nil {
			s.next = stepAcknowledgement
			return s.accepted.reply, false, nil
		}
		return s.offer()
	case stepAcknowledgement:
		if len(response) > 0 {
			return nil, false, errors.New("the client does not accept the server's Kerberos reply")
		}
		return s.offer()
	case stepLayer:
		err = s.finish(response)
		return nil, err == nil, err
	default:
		return nil, false, errOver
	}
}

func (s *gssServer) offer() (challenge []byte, done bool, err error) {
	if challenge, err = s.accepted.session.wrap([]byte(noLayer)); err != nil {
		return nil, false, err
	}
	s.next = stepLayer
	return challenge, false, nil
}

func (s *gssServer) finish(response []byte) error {
	choice, err := s.accepted.session.unwrap(response)
	if err != nil {
		return err
	}
	if len(choice) < len(noLayer) || choice[0] != noLayer[0] {
		return errors.New("the client requires a SASL security layer, which gust does not support; let it use the QOP auth")
	}
	authzid := strings.TrimSuffix(string(choice[len(noLayer):]), "\x00") // some clients end it as a C string
	if !utf8.ValidString(authzid) || strings.ContainsFunc(authzid, unicode.IsControl) {
		return errors.New("the name that the client wants to act as is not valid text")
	}
	s.identity.Principal = s.accepted.client
	if authzid != s.accepted.client {
		s.identity.ActingAs = authzid
	}
	return nil
}
