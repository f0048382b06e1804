// SPDX-License-Identifier: Apache-2.0

// Tests of the port for clients that speak TLS. Storm's own client uses it in compat-tests/parity/client.

package nimbus_test

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"maps"
	"math/big"
	"net"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

// keyFile makes a private key with a certificate, in PEM.
func keyFile(t *testing.T) string {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{SerialNumber: big.NewInt(1), NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	certificate, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	private, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		t.Fatal(err)
	}
	text := pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})
	text = append(text, pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: certificate})...)
	path := filepath.Join(t.TempDir(), "nimbus.pem")
	if err := os.WriteFile(path, text, 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestTLSPort(t *testing.T) {
	t.Parallel()
	ports, err := testbed.Ports(1)
	if err != nil {
		t.Fatal(err)
	}
	nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{
		config.NimbusThriftTlsPort: int64(ports[0]), config.NimbusThriftTlsServerKeystorePath: keyFile(t),
		config.NimbusThriftTlsClientAuthRequired: false,
	}})
	conn, err := rpc.Dial(t.Context(), net.JoinHostPort(nimbustest.Host, strconv.Itoa(ports[0])), rpc.ClientConfig{
		CallTimeout: nimbustest.Limit, Unframed: true, TLS: &tls.Config{InsecureSkipVerify: true},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = conn.Close() }()
	if leader, err := storm.NewNimbusClient(conn).GetLeader(t.Context()); err != nil || int(leader.GetTlsPort()) != ports[0] {
		t.Errorf("leader %v, %v: want TLS port %d", leader, err, ports[0])
	}
}

func TestTLSSettingsThatCannotWork(t *testing.T) {
	t.Parallel()
	base := config.Conf{config.NimbusThriftTlsPort: int64(6667), config.NimbusThriftTlsServerKeystorePath: keyFile(t)}
	for key, change := range map[string]config.Conf{
		config.NimbusThriftTlsServerOnly:           {config.NimbusThriftTlsServerOnly: true, config.NimbusThriftTlsPort: nil},
		config.NimbusThriftTlsTransport:            {config.NimbusThriftTlsTransport: "a.Transport"},
		config.NimbusThriftTlsServerKeystorePath:   {config.NimbusThriftTlsServerKeystorePath: nil},
		config.NimbusThriftTlsServerTruststorePath: nil,
		"/none": {config.NimbusThriftTlsServerTruststorePath: "/none"},
	} {
		conf := maps.Clone(base)
		maps.Copy(conf, change)
		if _, err := nimbus.ConfigFrom(conf, t.TempDir(), "2.8.3", ""); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%v: the error does not name %s: %v", change, key, err)
		}
	}
}
