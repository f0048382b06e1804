// SPDX-License-Identifier: Apache-2.0

// This file gives "gust logs" the user's certificate.

package topologycmd

import (
	"crypto/tls"
	"crypto/x509"
	"net/http"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/keystore"
)

// webTransport returns the transport to the UI and the logviewers. With a conf that reaches Nimbus over TLS, it also trusts Nimbus's
// authorities, and offers the same certificate to a server that accepts its issuer.
func webTransport(conf config.Conf) (*http.Transport, error) {
	transport := &http.Transport{Proxy: http.ProxyFromEnvironment}
	trust := keystore.File{
		Path: conf.String(config.NimbusThriftTlsClientTruststorePath, ""), Password: conf.String(config.NimbusThriftTlsClientTruststorePassword, ""),
	}
	if trust.Path == "" || !conf.Bool(config.NimbusThriftClientUseTls, false) {
		return transport, nil
	}
	authorities, err := trust.TrustedCertificates()
	if err != nil {
		return nil, err
	}
	roots, err := x509.SystemCertPool()
	if err != nil {
		roots = x509.NewCertPool()
	}
	for _, c := range authorities {
		roots.AddCert(c)
	}
	transport.TLSClientConfig = &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: roots}
	key := keystore.File{Path: conf.String(config.NimbusThriftTlsClientKeyPath, ""), Certificates: conf.String(config.NimbusThriftTlsClientCertPath, "")}
	if key.Path == "" || key.Certificates == "" {
		key = keystore.File{
			Path: conf.String(config.NimbusThriftTlsClientKeystorePath, ""), Password: conf.String(config.NimbusThriftTlsClientKeystorePassword, ""),
		}
	}
	if key.Path == "" || !conf.Bool(config.NimbusThriftTlsClientAuthRequired, true) {
		return transport, nil
	}
	pair, err := key.Key()
	transport.TLSClientConfig.Certificates = []tls.Certificate{pair}
	return transport, err
}
