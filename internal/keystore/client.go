// SPDX-License-Identifier: Apache-2.0

package keystore

// This file makes a client's TLS settings.

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
)

// Client returns the settings of a client that shows the certificate in key, or none where key has no path, and believes a server that
// trust vouches for. As with Storm's client the server may have any name: certificates that work there need not have one.
func Client(key, trust File) (*tls.Config, error) {
	pool, err := trust.Trusted()
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, RootCAs: pool}
	AnyName(cfg)
	if key.Path != "" {
		pair, err := key.Key()
		if err != nil {
			return nil, err
		}
		cfg.Certificates = []tls.Certificate{pair}
	}
	return cfg, nil
}

// AnyName has a client believe a server that its RootCAs vouch for, whatever name the certificate has.
func AnyName(cfg *tls.Config) {
	cfg.InsecureSkipVerify = true // VerifyConnection does it, without the name
	cfg.VerifyConnection = func(state tls.ConnectionState) error { return verify(state.PeerCertificates, cfg.RootCAs) }
}

func verify(chain []*x509.Certificate, roots *x509.CertPool) error {
	if len(chain) == 0 {
		return errors.New("the server shows no certificate")
	}
	others := x509.NewCertPool()
	for _, c := range chain[1:] {
		others.AddCert(c)
	}
	if _, err := chain[0].Verify(x509.VerifyOptions{Roots: roots, Intermediates: others}); err != nil {
		return fmt.Errorf("check the server's certificate: %w", err)
	}
	return nil
}
