// SPDX-License-Identifier: Apache-2.0

package keystore

// This file makes a server's TLS settings, which follow the files.

import (
	"cmp"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"time"

	"github.com/gust-stream/gust/internal/disk/filecache"
)

// Server returns the settings of a server with that key. Clients have to show a certificate that trust vouches for, unless trust has
// no path. The files are read now, and again when one of them has changed: a certificate is renewed without a restart. While a changed
// file cannot be read, no peer is served, as with Storm.
func Server(key, trust File) (*tls.Config, error) {
	current := filecache.New(func() (*tls.Config, error) { return readServer(key, trust) }, key.Path, key.Certificates, trust.Path)
	if _, err := current.Get(); err != nil {
		return nil, err
	}
	return &tls.Config{
		MinVersion:         tls.VersionTLS12,
		GetConfigForClient: func(*tls.ClientHelloInfo) (*tls.Config, error) { return current.Get() },
	}, nil
}

func readServer(key, trust File) (*tls.Config, error) {
	pair, err := key.Key()
	if err != nil {
		return nil, err
	}
	cfg := &tls.Config{MinVersion: tls.VersionTLS12, Certificates: []tls.Certificate{pair}}
	if trust.Path != "" {
		if cfg.ClientCAs, err = trust.Trusted(); err != nil {
			return nil, err
		}
		if cfg.VerifyConnection, err = trust.revocationCheck(); err != nil {
			return nil, err
		}
		cfg.ClientAuth = tls.RequireAndVerifyClientCert
	}
	return cfg, nil
}

// Validity returns a function that reports whether the certificate now in key is unreadable, has expired or is not valid yet.
func Validity(key File) func() error {
	current := filecache.New(func() (*x509.Certificate, error) {
		pair, err := key.Key()
		if err != nil || len(pair.Certificate) == 0 {
			return nil, cmp.Or(err, ErrNoCertificates)
		}
		return x509.ParseCertificate(pair.Certificate[0])
	}, key.Path, key.Certificates)
	return func() error {
		leaf, err := current.Get()
		switch now := time.Now(); {
		case err != nil:
			return err
		case now.After(leaf.NotAfter):
			return fmt.Errorf("the certificate in %s expired at %s", key.Path, leaf.NotAfter.Format(time.RFC3339))
		case now.Before(leaf.NotBefore):
			return fmt.Errorf("the certificate in %s is not valid before %s", key.Path, leaf.NotBefore.Format(time.RFC3339))
		}
		return nil
	}
}
