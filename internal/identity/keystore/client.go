// SPDX-License-Identifier: Apache-2.0

package keystore

// This file makes a client's TLS settings.

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"strings"

	"github.com/gust-stream/gust/internal/disk/filecache"
	"github.com/gust-stream/gust/internal/identity/certs"
)

// Client returns the settings of a client that shows the certificate in key, or none where key has no path, and believes a server that
// trust vouches for. It leaves the server's name to the caller, who may use CheckName.
// The files are read now, and again for a connection when they have changed.
func Client(key, trust File) (*tls.Config, error) {
	cfg, check := LazyClient(key, trust)
	if err := check(); err != nil {
		return nil, err
	}
	return cfg, nil
}

// LazyClient is like Client, but reads the files only for a connection, or when check is called.
func LazyClient(key, trust File) (cfg *tls.Config, check func() error) {
	roots := filecache.New(trust.Trusted, trust.Path)
	own := filecache.New(func() (*tls.Certificate, error) {
		if key.Path == "" {
			return &tls.Certificate{}, nil
		}
		pair, err := key.Key()
		return &pair, err
	}, key.Path, key.Certificates)
	cfg = &tls.Config{
		MinVersion:           tls.VersionTLS12,
		InsecureSkipVerify:   true,
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return own.Get() },
		VerifyConnection: func(state tls.ConnectionState) error {
			pool, err := roots.Get()
			if err != nil {
				return err
			}
			return verify(state.PeerCertificates, pool)
		},
	}
	return cfg, func() error {
		if _, err := roots.Get(); err != nil {
			return err
		}
		_, err := own.Get()
		return err
	}
}

// AnyName has a client believe a server that its RootCAs vouch for, whatever name the certificate has.
func AnyName(cfg *tls.Config) {
	cfg.InsecureSkipVerify = true // VerifyConnection does it, without the name
	cfg.VerifyConnection = func(state tls.ConnectionState) error { return verify(state.PeerCertificates, cfg.RootCAs) }
}

// CheckName accepts a certificate for a host. As in Java, the common name counts if the certificate has no alternative names.
func CheckName(server *x509.Certificate, host string) error {
	if len(server.DNSNames)+len(server.IPAddresses) == 0 && strings.EqualFold(server.Subject.CommonName, host) {
		return nil
	}
	return server.VerifyHostname(host)
}

func verify(chain []*x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("the server shows no certificate")
	}
	others := certs.Pool(chain[1:])
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: others}); err != nil {
		return fmt.Errorf("check the server's certificate: %w", err)
	}
	return nil
}
