// SPDX-License-Identifier: Apache-2.0

// This file applies the keys storm.messaging.netty.tls.*.

package workerauth

import (
	"crypto/tls"
	"fmt"
	"net"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
	"github.com/gust-stream/gust/internal/netio/tlsconn"
)

// bindingOf returns a value that only the two ends of a TLS connection share (RFC 9266). It is nil without TLS, and for TLS 1.2 without
// the extended master secret, which two ends in Go always use.
func bindingOf(conn net.Conn) []byte {
	secured, ok := conn.(*tlsconn.Conn)
	if !ok {
		return nil
	}
	state := secured.ConnectionState()
	binding, _ := state.ExportKeyingMaterial("EXPORTER-Channel-Binding", nil, 32) // nil after an error
	return binding
}

// encryption holds the TLS settings of both sides. As in Storm 2, each side checks who signed the other's certificate, but not its name.
type encryption struct {
	client, server *tls.Config
	// ciphers names the permitted cipher suites. If it is empty, Go's defaults are permitted.
	ciphers []string
}

func newEncryption(conf config.Conf) (_ *encryption, err error) {
	store := func(path, password string) keystore.File {
		if conf.String(path, "") == "" && err == nil {
			err = fmt.Errorf("%s is not set", path)
		}
		return keystore.File{Path: conf.String(path, ""), Password: conf.String(password, "")}
	}
	serverKey := store(config.StormMessagingNettyTlsKeystorePath, config.StormMessagingNettyTlsKeystorePassword)
	serverTrust := store(config.StormMessagingNettyTlsTruststorePath, config.StormMessagingNettyTlsTruststorePassword)
	clientKey := store(config.StormMessagingNettyTlsClientKeystorePath, config.StormMessagingNettyTlsClientKeystorePassword)
	clientTrust := store(config.StormMessagingNettyTlsClientTruststorePath, config.StormMessagingNettyTlsClientTruststorePassword)
	if err != nil {
		return nil, err
	}
	e := &encryption{ciphers: conf.Strings(config.StormMessagingNettyTlsCiphers)}
	restrict, err := restriction(conf.String(config.StormMessagingNettyTlsSslProtocols, "TLSv1.3"), e.ciphers)
	if err != nil {
		return nil, err
	}
	if e.server, err = keystore.Server(serverKey, serverTrust); err != nil {
		return nil, err
	}
	if e.client, err = keystore.Client(clientKey, clientTrust); err != nil {
		return nil, err
	}
	e.server, e.client = tlsconn.Adjust(e.server, restrict), tlsconn.Adjust(e.client, restrict)
	return e, nil
}

// restriction returns the change that limits TLS settings to one version and, for TLS 1.2, to the named cipher suites.
func restriction(protocol string, ciphers []string) (func(*tls.Config), error) {
	version, known := map[string]uint16{"TLSv1.2": tls.VersionTLS12, "TLSv1.3": tls.VersionTLS13}[protocol]
	if !known {
		return nil, fmt.Errorf("%s is %q, but it must be TLSv1.2 or TLSv1.3", config.StormMessagingNettyTlsSslProtocols, protocol)
	}
	var suites []uint16
	for _, suite := range tls.CipherSuites() {
		if slices.Contains(ciphers, suite.Name) && slices.Contains(suite.SupportedVersions, version) {
			suites = append(suites, suite.ID)
		}
	}
	if len(ciphers) > 0 && suites == nil {
		return nil, fmt.Errorf("%s names no cipher suite of %s that gust supports", config.StormMessagingNettyTlsCiphers, protocol)
	}
	return func(cfg *tls.Config) { cfg.MinVersion, cfg.MaxVersion, cfg.CipherSuites = version, version, suites }, nil
}

func (e *encryption) handshake(conn net.Conn, dialed bool) (net.Conn, error) {
	side, cfg := tlsconn.Server, e.server
	if dialed {
		side, cfg = tlsconn.Client, e.client
	}
	secured, err := side(conn, cfg)
	if err != nil {
		return nil, fmt.Errorf("%s is on: %w", config.StormMessagingNettyTlsEnable, err)
	}
	// Go offers all cipher suites of TLS 1.3, so the list can only be enforced afterwards.
	if name := tls.CipherSuiteName(secured.ConnectionState().CipherSuite); len(e.ciphers) > 0 && !slices.Contains(e.ciphers, name) {
		return nil, fmt.Errorf("the handshake has chosen %s, which %s does not list", name, config.StormMessagingNettyTlsCiphers)
	}
	return secured, nil
}
