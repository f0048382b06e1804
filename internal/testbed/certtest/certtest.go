// SPDX-License-Identifier: Apache-2.0

// This file implements the authority.

package certtest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/testbed"
)

// Authority signs certificates.
type Authority struct {
	// Trust is the path of a trust store with the authority's certificate.
	Trust string

	certificate *x509.Certificate
	key         *ecdsa.PrivateKey
}

// New returns a new authority.
func New(tb testing.TB) *Authority {
	tb.Helper()
	a := &Authority{Trust: filepath.Join(tb.TempDir(), "trust.pem"), key: newKey(tb), certificate: template("authority", time.Hour)}
	a.certificate.IsCA, a.certificate.BasicConstraintsValid, a.certificate.KeyUsage = true, true, x509.KeyUsageCertSign
	testbed.Must(tb, os.WriteFile(a.Trust, a.sign(tb, a.certificate, a.key), 0o600))
	return a
}

// Issue returns the path of a key store for a common name and some host names or addresses. The certificate expires after life, which may be negative.
func (a *Authority) Issue(tb testing.TB, name string, life time.Duration, hosts ...string) string {
	tb.Helper()
	key, certificate := newKey(tb), template(name, life)
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			certificate.IPAddresses = append(certificate.IPAddresses, ip)
		} else {
			certificate.DNSNames = append(certificate.DNSNames, host)
		}
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	testbed.Must(tb, err)
	path := filepath.Join(tb.TempDir(), "key.pem")
	testbed.Must(tb, os.WriteFile(path, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), a.sign(tb, certificate, key)...), 0o600))
	return path
}

func (a *Authority) sign(tb testing.TB, certificate *x509.Certificate, key *ecdsa.PrivateKey) []byte {
	tb.Helper()
	der, err := x509.CreateCertificate(rand.Reader, certificate, a.certificate, key.Public(), a.key)
	testbed.Must(tb, err)
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
}

func template(name string, life time.Duration) *x509.Certificate {
	return &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotBefore: time.Now().Add(-24 * time.Hour), NotAfter: time.Now().Add(life)}
}

func newKey(tb testing.TB) *ecdsa.PrivateKey {
	tb.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	testbed.Must(tb, err)
	return key
}
