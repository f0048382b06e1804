// SPDX-License-Identifier: Apache-2.0

// This file issues certificates, and names their stores in a configuration.

package pkitest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/json"
	"fmt"
	"maps"
	"net"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

// Password opens every store.
const Password = "changeit"

// Valid and Expired are lifetimes for Issue.
const (
	Valid   = 24 * time.Hour
	Expired = -time.Hour
)

// Authority signs certificates.
type Authority struct {
	// Trust is the path of a trust store with Certificate.
	Trust       string
	Certificate *x509.Certificate

	dir string
	key *ecdsa.PrivateKey
}

// Stores are the paths of a key store and of the trust store of its authority.
type Stores struct{ Key, Trust string }

// Open creates an authority whose files are in dir.
func Open(dir string) (*Authority, error) {
	a := &Authority{dir: dir, Trust: filepath.Join(dir, "trust.p12")}
	var err error
	a.Certificate, a.key, err = a.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: "test authority"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign,
	}, Valid)
	if err != nil {
		return nil, err
	}
	store, err := pkcs12.Modern.WithIterations(1).EncodeTrustStore([]*x509.Certificate{a.Certificate}, Password)
	if err != nil {
		return nil, err
	}
	return a, os.WriteFile(a.Trust, store, 0o600)
}

// New is Open in a temporary directory of a test.
func New(tb testing.TB) *Authority {
	tb.Helper()
	a, err := Open(tb.TempDir())
	if err != nil {
		tb.Fatal(err)
	}
	return a
}

func (a *Authority) sign(template *x509.Certificate, lifetime time.Duration) (*x509.Certificate, *ecdsa.PrivateKey, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, nil, err
	}
	template.NotBefore, template.NotAfter = time.Now().Add(-Valid), time.Now().Add(lifetime)
	parent, signer := a.Certificate, a.key
	if parent == nil {
		parent, signer = template, key
	}
	der, err := x509.CreateCertificate(rand.Reader, template, parent, key.Public(), signer)
	if err != nil {
		return nil, nil, err
	}
	certificate, err := x509.ParseCertificate(der)
	return certificate, key, err
}

// Issue writes a key store for a server and client on localhost. It replaces the previous store for the same common name.
func (a *Authority) Issue(name string, lifetime time.Duration) (Stores, error) {
	certificate, key, err := a.sign(&x509.Certificate{
		Subject: pkix.Name{CommonName: name}, DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		KeyUsage: x509.KeyUsageDigitalSignature, ExtKeyUsage: []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth, x509.ExtKeyUsageClientAuth},
	}, lifetime)
	if err != nil {
		return Stores{}, err
	}
	store, err := pkcs12.Modern.WithIterations(1).Encode(key, certificate, nil, Password)
	if err != nil {
		return Stores{}, err
	}
	s := Stores{Key: filepath.Join(a.dir, name+".p12"), Trust: a.Trust}
	if err := os.WriteFile(s.Key, store, 0o600); err != nil {
		return Stores{}, err
	}
	// The kernel's own time stamps are too coarse to tell two quick writes apart.
	return s, os.Chtimes(s.Key, time.Now(), time.Now())
}

// Must is Issue for a test.
func (a *Authority) Must(tb testing.TB, name string, lifetime time.Duration) Stores {
	tb.Helper()
	s, err := a.Issue(name, lifetime)
	if err != nil {
		tb.Fatal(err)
	}
	return s
}

// Workers returns the settings that turn on TLS between workers with these stores.
func (s Stores) Workers() map[string]any {
	return s.settings("storm.messaging.netty.tls.enable", "storm.messaging.netty.tls.", "storm.messaging.netty.tls.client.")
}

// Machine returns the settings that make these stores a machine's identity, and that turn on one key.
func (s Stores) Machine(key string) map[string]any { return s.settings(key, "gust.tls.") }

func (s Stores) settings(on string, prefixes ...string) map[string]any {
	conf := map[string]any{on: true}
	for _, prefix := range prefixes {
		conf[prefix+"keystore.path"], conf[prefix+"keystore.password"] = s.Key, Password
		conf[prefix+"truststore.path"], conf[prefix+"truststore.password"] = s.Trust, Password
	}
	return conf
}

// Lines formats settings as lines of a storm.yaml.
func Lines(settings map[string]any) (lines []string) {
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		value, _ := json.Marshal(settings[key]) //nolint:errchkjson // strings and booleans always encode
		lines = append(lines, fmt.Sprintf("%s: %s", key, value))
	}
	return lines
}
