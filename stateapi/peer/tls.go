// SPDX-License-Identifier: Apache-2.0

// This file has the settings with which the daemons of a site encrypt the connections that Greet authenticates.

package peer

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
	"github.com/gust-stream/gust/internal/security/thriftauth"
)

// ErrTLSMismatch means that one end of a connection requires TLS and the other does not offer it. Like any failure to connect, it says
// nothing about the replicas at the other end.
var ErrTLSMismatch = errors.New(config.GustStateTls + " differs between the two machines")

// TLS holds the settings for encrypted connections. A nil *TLS stands for connections without encryption.
type TLS struct {
	server, client *tls.Config
	// optional permits unencrypted connections with machines that do not offer TLS.
	optional bool
	// daemons lists the common names and subjects of the certificates that are accepted.
	daemons []string
}

// TLSFrom returns the TLS settings from gust.state.tls and the machine's key stores. It returns nil if gust.state.tls is off.
func TLSFrom(conf config.Conf) (*TLS, error) {
	t := &TLS{optional: conf.Bool(config.GustStateTlsOptional, false)}
	switch on := conf.Bool(config.GustStateTls, false); {
	case !on && t.optional:
		return nil, fmt.Errorf("%s needs %s", config.GustStateTlsOptional, config.GustStateTls)
	case !on:
		return nil, nil
	}
	var err error
	var own string
	if t.server, t.client, err = thriftauth.MachineTLS(conf); err == nil {
		own, err = commonName(keystore.File{Path: conf.String(config.GustTlsKeystorePath, ""), Password: conf.String(config.GustTlsKeystorePassword, "")})
	}
	if err != nil {
		return nil, fmt.Errorf("%s is on: %w", config.GustStateTls, err)
	}
	t.daemons = slices.Concat([]string{own}, conf.Strings(config.NimbusSupervisorUsers), conf.Strings(config.NimbusDaemonUsers))
	t.daemons = slices.DeleteFunc(t.daemons, func(name string) bool { return name == "" })
	return t, nil
}

func commonName(store keystore.File) (string, error) {
	pair, err := store.Key()
	if err != nil {
		return "", err
	}
	leaf, err := x509.ParseCertificate(pair.Certificate[0])
	if err != nil {
		return "", err
	}
	return leaf.Subject.CommonName, nil
}

// offer returns the suffix of this machine's greeting, which tells the other side whether TLS is optional (offersTLS), required
// (requiresTLS) or off ("").
func (t *TLS) offer() string {
	switch {
	case t == nil:
		return ""
	case t.optional:
		return offersTLS
	}
	return requiresTLS
}

// encrypt runs the TLS handshake, and checks that the other end's certificate is a daemon's, because the trust store may also accept the
// certificates of users and workers. It also returns a value that only the two ends of this TLS connection know.
func (t *TLS) encrypt(conn net.Conn, dialed bool) (_ net.Conn, binding []byte, _ error) {
	side, cfg := tlsconn.Server, t.server
	if dialed {
		side, cfg = tlsconn.Client, t.client
	}
	secured, err := side(conn, cfg)
	if err != nil {
		return nil, nil, err
	}
	state := secured.ConnectionState()
	if len(state.PeerCertificates) == 0 {
		return nil, nil, errors.New("the peer shows no certificate")
	}
	if subject := state.PeerCertificates[0].Subject; !slices.Contains(t.daemons, subject.CommonName) && !slices.Contains(t.daemons, subject.String()) {
		return nil, nil, fmt.Errorf("the certificate of %q is not a daemon's: its common name is neither this machine's nor listed in %s",
			subject.String(), config.NimbusSupervisorUsers)
	}
	binding, err = state.ExportKeyingMaterial("EXPORTER-gust-peer", nil, nonceSize)
	return secured, binding, err
}
