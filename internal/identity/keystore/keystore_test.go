// SPDX-License-Identifier: Apache-2.0

package keystore

// Tests with stores of all kinds, and of what a server does when they change. Stores that Java has made are tested with Storm's own
// client, in compat-tests/parity/client.

import (
	"bytes"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"errors"
	"io/fs"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	jks "github.com/pavlo-v-chernykh/keystore-go/v4"
	"software.sslmate.com/src/go-pkcs12"
)

const password = "sesame"

// patience is how long a handshake may take.
const patience = time.Minute

// identity is a key with a certificate that signs itself, and the stores that it can lie in.
type identity struct {
	pair   tls.Certificate
	keys   map[string][]byte // by format
	trusts map[string][]byte
}

func newIdentity(t *testing.T, name string) identity {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	ok(t, err)
	template := &x509.Certificate{
		Subject: pkix.Name{CommonName: name}, SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour),
		NotAfter: time.Now().Add(time.Hour), DNSNames: []string{name},
	}
	der, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	ok(t, err)
	leaf, err := x509.ParseCertificate(der)
	ok(t, err)
	pkcs8, err := x509.MarshalPKCS8PrivateKey(key)
	ok(t, err)
	p12, err := pkcs12.Modern.Encode(key, leaf, nil, password)
	ok(t, err)
	trust12, err := pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{leaf}, password)
	ok(t, err)
	keyJKS, trustJKS := jks.New(), jks.New()
	chain := []jks.Certificate{{Type: "X509", Content: der}}
	ok(t, keyJKS.SetPrivateKeyEntry("own", jks.PrivateKeyEntry{CreationTime: time.Now(), PrivateKey: pkcs8, CertificateChain: chain}, []byte(password)))
	ok(t, trustJKS.SetTrustedCertificateEntry("other", jks.TrustedCertificateEntry{CreationTime: time.Now(), Certificate: chain[0]}))
	certPEM := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	keyPEM := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: pkcs8})
	return identity{
		pair:   tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key, Leaf: leaf},
		keys:   map[string][]byte{"PKCS12": p12, "JKS": stored(t, keyJKS), "PEM": append(keyPEM, certPEM...)},
		trusts: map[string][]byte{"PKCS12": trust12, "JKS": stored(t, trustJKS), "PEM": certPEM},
	}
}

func stored(t *testing.T, store jks.KeyStore) []byte {
	t.Helper()
	var b bytes.Buffer
	ok(t, store.Store(&b, []byte(password)))
	return b.Bytes()
}

func ok(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func write(t *testing.T, dir, name string, data []byte) File {
	t.Helper()
	path := filepath.Join(dir, name)
	ok(t, os.WriteFile(path, data, 0o600))
	return File{Path: path, Password: password}
}

// shake has a client of that identity meet a server with those settings, and gives the server's certificate.
func shake(t *testing.T, settings *tls.Config, client identity) (*x509.Certificate, error) {
	t.Helper()
	return meet(t, settings, &tls.Config{
		Certificates: []tls.Certificate{client.pair}, InsecureSkipVerify: true,
	})
}

func meet(t *testing.T, settings, client *tls.Config) (*x509.Certificate, error) {
	t.Helper()
	l, err := (&net.ListenConfig{}).Listen(t.Context(), "tcp", "127.0.0.1:0")
	ok(t, err)
	defer l.Close() //nolint:errcheck // it has done its work
	served := make(chan error, 1)
	go func() {
		ours, err := l.Accept()
		if err == nil {
			err = errors.Join(ours.SetDeadline(time.Now().Add(patience)), tls.Server(ours, settings).HandshakeContext(t.Context()), ours.Close())
		}
		served <- err
	}()
	theirs, err := (&net.Dialer{}).DialContext(t.Context(), "tcp", l.Addr().String())
	ok(t, err)
	ok(t, theirs.SetDeadline(time.Now().Add(patience)))
	c := tls.Client(theirs, client)
	defer theirs.Close() //nolint:errcheck // the server ends it too
	err = c.HandshakeContext(t.Context())
	if err := errors.Join(err, <-served); err != nil {
		return nil, err
	}
	return c.ConnectionState().PeerCertificates[0], nil
}

func TestServer(t *testing.T) {
	t.Parallel()
	nimbus, user, stranger := newIdentity(t, "nimbus"), newIdentity(t, "user"), newIdentity(t, "stranger")
	for format := range nimbus.keys {
		t.Run(format, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			key, trust := write(t, dir, "key", nimbus.keys[format]), write(t, dir, "trust", user.trusts[format])
			settings, err := Server(key, trust)
			ok(t, err)
			if shown, err := shake(t, settings, user); err != nil || !shown.Equal(nimbus.pair.Leaf) {
				t.Errorf("a known client: %v, %v", shown, err)
			}
			if _, err := shake(t, settings, stranger); err == nil {
				t.Error("a client that is not known was let in")
			}
			open, err := Server(key, File{})
			ok(t, err)
			if _, err := shake(t, open, stranger); err != nil {
				t.Errorf("where nobody is asked: %v", err)
			}
		})
	}
}

func TestClient(t *testing.T) {
	t.Parallel()
	nimbus, user, stranger := newIdentity(t, "nimbus"), newIdentity(t, "user"), newIdentity(t, "stranger")
	dir := t.TempDir()
	settings, err := Server(write(t, dir, "key", nimbus.keys["PEM"]), write(t, dir, "trust", user.trusts["PEM"]))
	ok(t, err)
	own := write(t, dir, "own", user.keys["JKS"])
	known, err := Client(own, write(t, dir, "known", nimbus.trusts["JKS"]))
	ok(t, err)
	if _, err := meet(t, settings, known); err != nil {
		t.Errorf("a server that is trusted: %v", err)
	}
	unknown, err := Client(own, write(t, dir, "unknown", stranger.trusts["JKS"]))
	ok(t, err)
	if _, err := meet(t, settings, unknown); err == nil {
		t.Error("a server that is not trusted was believed")
	}
	apart := File{Path: write(t, dir, "alone", user.keys["PEM"]).Path, Certificates: write(t, dir, "shown", user.trusts["PEM"]).Path}
	if inPEM, err := Client(apart, write(t, dir, "known", nimbus.trusts["JKS"])); err != nil {
		t.Error(err)
	} else if _, err := meet(t, settings, inPEM); err != nil {
		t.Errorf("a client with two files: %v", err)
	}
	nobody, err := Client(File{}, write(t, dir, "known", nimbus.trusts["JKS"]))
	ok(t, err)
	if _, err := meet(t, settings, nobody); err == nil {
		t.Error("a client without a certificate was let in")
	}
}

func TestServerFollowsTheFiles(t *testing.T) {
	t.Parallel()
	before, after, user := newIdentity(t, "before"), newIdentity(t, "after"), newIdentity(t, "user")
	dir := t.TempDir()
	key := write(t, dir, "key", before.keys["PEM"])
	settings, err := Server(key, File{})
	ok(t, err)
	change := func(data []byte, age time.Duration) {
		write(t, dir, "key", data)
		ok(t, os.Chtimes(key.Path, time.Time{}, time.Now().Add(-age)))
	}
	change([]byte("half"), time.Hour)
	if _, err := shake(t, settings, user); err == nil {
		t.Error("served with a damaged file")
	}
	change(after.keys["JKS"], time.Minute)
	if shown, err := shake(t, settings, user); err != nil || !shown.Equal(after.pair.Leaf) {
		t.Errorf("after the renewal: %v, %v", shown, err)
	}
}

func TestBadStores(t *testing.T) {
	t.Parallel()
	some := newIdentity(t, "some")
	dir := t.TempDir()
	for format := range some.keys {
		if _, err := write(t, dir, "no-key", some.trusts[format]).Key(); err == nil || !strings.Contains(err.Error(), "no-key") {
			t.Errorf("%s: a key in a trust store: %v", format, err)
		}
		if format != "PEM" { // has one file for both
			if _, err := write(t, dir, "no-trust", some.keys[format]).Trusted(); err == nil || !strings.Contains(err.Error(), "no-trust") {
				t.Errorf("%s: trust in a key store: %v", format, err)
			}
			wrong := File{Path: write(t, dir, "locked", some.keys[format]).Path, Password: "guess"}
			if _, err := wrong.Key(); err == nil || strings.Contains(err.Error(), "guess") {
				t.Errorf("%s: another password: %v", format, err)
			}
		}
		for _, n := range []int{0, 4, 20, len(some.keys[format]) / 2} {
			if _, err := write(t, dir, "half", some.keys[format][:n]).Key(); err == nil {
				t.Errorf("%s: %d bytes are a key store", format, n)
			}
			if _, err := write(t, dir, "half", some.trusts[format][:n]).Trusted(); err == nil {
				t.Errorf("%s: %d bytes are a trust store", format, n)
			}
		}
	}
	missing := File{Path: filepath.Join(dir, "none")}
	if _, err := Server(missing, File{}); !errors.Is(err, fs.ErrNotExist) {
		t.Errorf("no file: %v", err)
	}
}
