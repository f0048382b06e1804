// SPDX-License-Identifier: Apache-2.0

// This file tests the checks of open ports, certificates and files with secrets.

package doctor

import (
	"crypto/ed25519"
	"crypto/x509"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/identity/certs"
	"github.com/gust-stream/gust/internal/testbed"
)

func TestOpenPorts(t *testing.T) {
	const kerberos = "storm.thrift.transport: org.apache.storm.security.auth.kerberos.KerberosSaslTransportPlugin\n"
	for _, c := range []struct{ daemon, bind, conf, want string }{
		{"nimbus", "", "", "6627 (nimbus.thrift.port)"},
		{"nimbus", "::1", "", ""},
		{"nimbus", "", kerberos, ""},
		{"nimbus", "10.0.0.1", kerberos, ""},
		{"nimbus", "", kerberos + "gust.unenforced.keys: [storm.thrift.transport]", "6627 (nimbus.thrift.port)"},
		{"nimbus", "", kerberos + "nimbus.thrift.transport: org.apache.storm.security.auth.plain.PlainSaslTransportPlugin", "6627 (nimbus.thrift.port)"},
		{"nimbus", "", "nimbus.thrift.tls.port: 6667", "6627 (nimbus.thrift.port)"},
		{"supervisor", "", kerberos + "supervisor.slots.ports: [1, 2]", "1, 2 (supervisor.slots.ports)"},
		{"gateway", "", "gust.gateway.ports: [3]", "3 (gust.gateway.ports)"},
		{"ui", "", "ui.https.port: 443", "443 (ui.https.port)"},
		{"ui", "", "ui.host: localhost", ""},
		{"logviewer", "", "ui.filter: gust.PasswordFile", ""},
		{"zookeeper", "", "", "2181 (storm.zookeeper.port)"},
	} {
		builtin, errBuiltin := config.Builtin()
		own, err := config.ParseYAML([]byte(c.conf))
		if err := errors.Join(errBuiltin, err); err != nil {
			t.Fatal(err)
		}
		var got []string
		for _, p := range OpenPorts(config.Merge(builtin, own), DaemonNamed(c.daemon), c.bind) {
			got = append(got, p.String())
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%+v: got %q", c, got)
		}
	}
}

func TestCertificatesAndWhoCanReadThem(t *testing.T) {
	end := time.Now().AddDate(1, 0, 0)
	pair, errSign := certs.Sign(x509.Certificate{NotAfter: end}, ed25519.NewKeyFromSeed(make([]byte, ed25519.SeedSize)), nil)
	key, errKey := pair.KeyPEM()
	path := filepath.Join(testbed.OpenDir(t), "ui.pem")
	if err := errors.Join(errSign, errKey, os.WriteFile(path, append(key, pair.CertificatePEM()...), 0o600)); err != nil {
		t.Fatal(err)
	}
	in := Input{Conf: config.Conf{config.UiHttpsKeystorePath: path, config.LogviewerHttpsKeystorePath: path}}
	for days, want := range map[int]Finding{
		-100: {Verdict: Works, Detail: "is valid until"}, -10: {Verdict: Differs, Detail: "expires in 10 days"},
		1: {Verdict: Blocks, Detail: "expired on"}, -400: {Verdict: Blocks, Detail: "is not valid before"},
	} {
		got := checkCertificates(in, end.Add(time.Duration(days)*24*time.Hour))
		if len(got) != 1 || got[0].Verdict != want.Verdict || !strings.Contains(got[0].Detail, want.Detail) {
			t.Errorf("%d days after its end: %+v", days, got)
		}
	}
	if got := checkSecretFiles(in, nil); len(got) > 0 {
		t.Errorf("with the mode 0600: %+v", got)
	}
	if err := os.Chmod(path, 0o644); err != nil {
		t.Fatal(err)
	}
	if got := NewReport(checkSecretFiles(in, nil)); got.Counts[Warning] != 1 || got.Verdict != Works {
		t.Errorf("with the mode 0644: %+v", got)
	}
}
