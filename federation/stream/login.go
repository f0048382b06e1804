// SPDX-License-Identifier: Apache-2.0

// This file authenticates the clients of a Hub, and encrypts their connections.
//
// A client that may read the daemons' znodes finds the Hub's token there, sends it, and has full access. A worker in a cluster whose
// ZooKeeper authenticates finds only the address, and logs in as its topology:
//
//  1. The client sends topologyMark in place of the token, and the Hub answers with a nonce.
//  2. The client sends the topology's id, and an HMAC of the nonce under the topology's secret.
//  3. The Hub looks up the topology's Account, and checks the HMAC. A refusal is the answer to the client's first request.
//
// With TLS, the Hub creates a certificate at each start and publishes its hash with the address, so clients need no trust store.

package stream

import (
	"context"
	"crypto/ed25519"
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"crypto/subtle"
	"crypto/tls"
	"crypto/x509"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"net"
	"slices"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
)

const (
	// topologyMark has the length of a token, and characters that no token has.
	topologyMark = "topology login, version 1\n"
	nonceSize    = 32
	// maxTopologyID limits the bytes of a topology's id.
	maxTopologyID = 1024
)

// errLogin is all that a client learns about a failed login, because it is not authenticated.
var errLogin = errors.New("the gateway cannot verify the topology's secret; its log says why")

// Account describes a topology that uses named streams.
type Account struct {
	// Secret is the topology's storm.zookeeper.topology.auth.payload.
	Secret string
	// Site, if set, confines the topology to what that peer may do: it can read what the peer has been granted here, and what the peer has
	// granted to this site.
	Site string
}

// SetAccounts lets topologies log in with their own secrets. It must be called before Run.
func (h *Hub) SetAccounts(lookUp func(ctx context.Context, topologyID string) (Account, error)) {
	h.accounts = lookUp
}

// newCertificate returns the settings of a TLS server with a new key, and the hash by which clients recognize it.
func newCertificate() (*tls.Config, string, error) {
	public, private, err := ed25519.GenerateKey(nil)
	if err != nil {
		return nil, "", err
	}
	der, err := x509.CreateCertificate(rand.Reader, &x509.Certificate{}, &x509.Certificate{}, public, private)
	pair := tls.Certificate{Certificate: [][]byte{der}, PrivateKey: private}
	return &tls.Config{MinVersion: tls.VersionTLS13, Certificates: []tls.Certificate{pair}}, tlsconn.HashOf(der), err
}

// serveConn authenticates a client and serves it. encryption is nil without TLS.
func (h *Hub) serveConn(ctx context.Context, conn net.Conn, known func(), encryption *tls.Config, token string, mesh *sites.Mesh) {
	_ = conn.SetDeadline(time.Now().Add(sites.Patience)) // If the connection is closed, the read reports it.
	if encryption != nil {
		secured, err := tlsconn.Server(conn, encryption)
		if err != nil {
			h.warnOfRefusal(conn, err)
			return
		}
		conn = secured
	}
	shown := make([]byte, len(token))
	if _, err := io.ReadFull(conn, shown); err != nil {
		return
	}
	var account Account
	switch {
	case subtle.ConstantTimeCompare(shown, []byte(token)) == 1:
	case string(shown) == topologyMark && h.accounts != nil:
		var err error
		if account, err = h.admitTopology(ctx, conn); err != nil {
			h.warnOfRefusal(conn, err)
			l := newLineConn(conn, maxPeerLine)
			_ = l.receive(new(request)) // Closing the connection with unread input could discard the answer.
			l.end(errLogin)
			return
		}
	default:
		return
	}
	known()
	l := newLineConn(conn, maxLine)
	l.end(h.serveClient(ctx, l, account, mesh))
}

func (h *Hub) warnOfRefusal(conn net.Conn, err error) {
	if !errors.Is(err, io.EOF) {
		h.refusals.Do(func() { h.log.Warn("refused a client", zap.Stringer("address", conn.RemoteAddr()), zap.Error(err)) })
	}
}

// admitTopology runs the Hub's side of a topology's login.
func (h *Hub) admitTopology(ctx context.Context, conn io.ReadWriter) (Account, error) {
	nonce := make([]byte, nonceSize)
	_, _ = rand.Read(nonce) // never fails
	if _, err := conn.Write(nonce); err != nil {
		return Account{}, err
	}
	var length uint16
	if err := binary.Read(conn, binary.BigEndian, &length); err != nil {
		return Account{}, err
	}
	if length > maxTopologyID {
		return Account{}, fmt.Errorf("the topology's id has %d bytes, and the limit is %d", length, maxTopologyID)
	}
	answer := make([]byte, int(length)+sha256.Size)
	if _, err := io.ReadFull(conn, answer); err != nil {
		return Account{}, err
	}
	id := string(answer[:length])
	account, err := h.accounts(ctx, id)
	if err == nil && (account.Secret == "" || !hmac.Equal(answer[length:], proofOf(account.Secret, nonce))) {
		err = errors.New("the client does not know its secret")
	}
	if err != nil {
		return Account{}, fmt.Errorf("topology %q: %w", id, err)
	}
	return account, nil
}

func proofOf(secret string, nonce []byte) []byte {
	mac := hmac.New(sha256.New, []byte(secret))
	mac.Write(slices.Concat([]byte(topologyMark), nonce))
	return mac.Sum(nil)
}

// dial connects to a Hub and logs in, with the endpoint's token if it has one, and otherwise as the client's topology.
func (c *Client) dial(ctx context.Context) (net.Conn, error) {
	raw, err := (&net.Dialer{Timeout: sites.Patience}).DialContext(ctx, "tcp", c.endpoint.Address)
	if err != nil {
		return nil, err
	}
	defer context.AfterFunc(ctx, func() { _ = raw.Close() })()
	_ = raw.SetDeadline(time.Now().Add(sites.Patience)) // If the connection is closed, the next call reports it.
	conn, err := tlsconn.Pinned(raw, c.endpoint.Certificate)
	switch {
	case err != nil:
	case c.endpoint.Token != "":
		_, err = io.WriteString(conn, c.endpoint.Token)
	default:
		err = c.logInAsTopology(conn)
	}
	if err != nil {
		_ = raw.Close() // It was never used.
		return nil, err
	}
	return conn, nil
}

func (c *Client) logInAsTopology(conn io.ReadWriter) error {
	nonce := make([]byte, nonceSize)
	if _, err := io.WriteString(conn, topologyMark); err != nil {
		return err
	}
	if _, err := io.ReadFull(conn, nonce); err != nil {
		return err
	}
	length := binary.BigEndian.AppendUint16(nil, uint16(len(c.topologyID)))
	_, err := conn.Write(slices.Concat(length, []byte(c.topologyID), proofOf(c.secret, nonce)))
	return err
}
