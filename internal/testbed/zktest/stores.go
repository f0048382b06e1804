// SPDX-License-Identifier: Apache-2.0

// This file issues the key stores of a ZooKeeper server and its clients.

package zktest

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"software.sslmate.com/src/go-pkcs12"
)

// Password opens all stores.
const Password = "changeit"

// Stores are the paths of PKCS12 stores from one authority. The server is CN=localhost, and the client CN=worker,O=gust.
type Stores struct{ Trust, Server, Client string }

// NewStores creates an authority and its stores.
func NewStores(tb testing.TB) Stores {
	tb.Helper()
	must := func(err error) {
		if err != nil {
			tb.Fatal(err)
		}
	}
	dir := tb.TempDir()
	s := Stores{Trust: filepath.Join(dir, "trust.p12"), Server: filepath.Join(dir, "server.p12"), Client: filepath.Join(dir, "client.p12")}
	var authority *x509.Certificate
	var signer *ecdsa.PrivateKey
	for i, template := range []*x509.Certificate{
		{Subject: pkix.Name{CommonName: "authority"}, IsCA: true, BasicConstraintsValid: true, KeyUsage: x509.KeyUsageCertSign},
		{Subject: pkix.Name{CommonName: "localhost"}, DNSNames: []string{"localhost"}, IPAddresses: []net.IP{net.IPv6loopback}},
		{Subject: pkix.Name{CommonName: "worker", Organization: []string{"gust"}}},
	} {
		key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
		must(err)
		if template.IsCA {
			authority, signer = template, key
		}
		template.NotBefore, template.NotAfter = time.Now().Add(-time.Hour), time.Now().Add(24*time.Hour)
		der, err := x509.CreateCertificate(rand.Reader, template, authority, key.Public(), signer)
		must(err)
		cert, err := x509.ParseCertificate(der)
		must(err)
		var store []byte
		if template.IsCA {
			authority = cert
			store, err = pkcs12.Modern.EncodeTrustStore([]*x509.Certificate{cert}, Password)
		} else {
			store, err = pkcs12.Modern.Encode(key, cert, nil, Password)
		}
		must(err)
		must(os.WriteFile([]string{s.Trust, s.Server, s.Client}[i], store, 0o600))
	}
	return s
}

// ClientOptions returns the JVM options with which ZooKeeper's Java client uses TLS.
func (s Stores) ClientOptions() []string {
	return append(s.options(s.Client), "-Dzookeeper.client.secure=true", "-Dzookeeper.clientCnxnSocket=org.apache.zookeeper.ClientCnxnSocketNetty")
}

func (s Stores) options(keyStore string) []string {
	return []string{
		"-Dzookeeper.ssl.keyStore.location=" + keyStore, "-Dzookeeper.ssl.keyStore.password=" + Password,
		"-Dzookeeper.ssl.trustStore.location=" + s.Trust, "-Dzookeeper.ssl.trustStore.password=" + Password,
	}
}
