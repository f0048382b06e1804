// SPDX-License-Identifier: Apache-2.0

// This file lets a site that is not a peer yet present an invitation, on the port and with the TLS of all other connections.
//
// The caller recognizes the host by the fingerprint in its invitation. The host accepts any certificate, of which the handshake proves the
// key, and reads a single small question. It offers that only while it has an invitation, and the connection never leaves the limit for
// unauthenticated ones. The two sites then connect as peers.

package sites

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"time"
)

// joinProtocol is negotiated in place of protocol.
const joinProtocol = protocol + "+join"

// ErrJoinRefused matches the errors of Join after which another attempt would fare no better.
var ErrJoinRefused = errors.New("the invitation was refused")

// Host decides about the sites that present invitations.
type Host interface {
	// Invites reports whether there is an invitation that has not expired.
	Invites() bool
	// Admit returns the answer to a site that has proved the key of a certificate, which is given as PEM.
	Admit(ctx context.Context, certificate string, question json.RawMessage) (answer any, err error)
}

// SetHost lets sites join through this one. It must be called before Run.
func (m *Mesh) SetHost(h Host) { m.host = h }

// Fingerprint returns the SHA-256 hash of a certificate in hexadecimal.
func Fingerprint(c *x509.Certificate) string {
	sum := sha256.Sum256(c.Raw)
	return hex.EncodeToString(sum[:])
}

func (m *Mesh) serveJoin(ctx context.Context, conn *secureConn) error {
	defer func() { _ = conn.Close() }() // Each write has been flushed.
	conn.link = &link{}
	ctx, cancel := context.WithTimeout(ctx, Patience)
	defer cancel()
	defer context.AfterFunc(ctx, func() { _ = conn.Close() })()
	question, err := readMessage(conn, maxQuestion)
	if err != nil {
		return fmt.Errorf("read an invitation: %w", err)
	}
	answer, err := m.host.Admit(ctx, pemOf(conn.ConnectionState().PeerCertificates[0].Raw), question.Body)
	if err != nil {
		return errors.Join(err, writeMessage(conn, message{Refused: err.Error()}, nil))
	}
	return writeMessage(conn, message{}, answer)
}

// Join presents an invitation to the gateway at an address, and returns that gateway's certificate as PEM. It sends nothing to a gateway
// whose certificate has another fingerprint.
func (m *Mesh) Join(ctx context.Context, address, fingerprint string, question, answer any) (certificate string, err error) {
	raw, err := m.dial(ctx, "tcp", address)
	if err != nil {
		return "", err
	}
	conn, err := secure(ctx, raw, tls.Client, &tls.Config{
		MinVersion: tls.VersionTLS13, NextProtos: []string{joinProtocol}, Certificates: []tls.Certificate{m.identity().own},
		InsecureSkipVerify: true, //nolint:gosec // The fingerprint identifies the certificate.
		VerifyConnection: func(s tls.ConnectionState) error {
			if Fingerprint(s.PeerCertificates[0]) != fingerprint {
				return fmt.Errorf("%w: %s does not have the certificate that it names", ErrJoinRefused, address)
			}
			return nil
		},
	})
	if err != nil {
		return "", explainHandshake(address, err)
	}
	defer func() { _ = conn.Close() }() // Each write has been flushed.
	conn.link = &link{}
	if err := errors.Join(conn.SetDeadline(time.Now().Add(Patience)), writeMessage(conn, message{}, question)); err != nil {
		return "", err
	}
	reply, err := readMessage(conn, maxQuestion)
	if err != nil {
		return "", err
	}
	if reply.Refused != "" {
		return "", fmt.Errorf("%w: %.500q", ErrJoinRefused, reply.Refused)
	}
	return pemOf(conn.ConnectionState().PeerCertificates[0].Raw), json.Unmarshal(reply.Body, answer)
}

// explainHandshake recognizes a gateway that does not offer joinProtocol. Package tls exports no type for the alert that it has received.
func explainHandshake(address string, err error) error {
	if err.Error() == "remote error: tls: no application protocol" {
		return fmt.Errorf("%s has no open invitation", address)
	}
	return fmt.Errorf("connect to %s: %w", address, err)
}
