// SPDX-License-Identifier: Apache-2.0

// This file logs in by each filter, and asks the authorizer.

package httpd

import (
	"crypto/ed25519"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"golang.org/x/crypto/bcrypt"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
)

const security = "org.apache.storm.security.auth."

func serveConf(t *testing.T, conf config.Conf) *bed {
	t.Helper()
	cfg, err := ForLogviewer(config.Merge(config.Conf{config.StormGroupMappingService: security + "FixedGroupsMapping"}, conf))
	testbed.Must(t, err)
	return serve(t, cfg, nil, tellCaller)
}

// expect sends header lines and looks for a text in the answer.
func (b *bed) expect(want string, lines ...string) {
	b.tb.Helper()
	if got := b.ended(b.send(head + strings.Join(append(lines, "Connection: close"), "\r\n") + "\r\n\r\n")); !strings.Contains(got, want) {
		b.tb.Errorf("%q: %q, want %q", lines, got, want)
	}
}

func TestProxyHeader(t *testing.T) {
	t.Parallel()
	b := serveConf(t, config.Conf{
		config.UiFilter: proxyFilter, config.UiFilterParams: map[string]any{"groups.header": "X-Groups", "proxies": "127.0.0.1"},
		config.StormPrincipalTolocal: security + "KerberosPrincipalToLocal",
	})
	b.expect("{ann ann@A.ORG [x y]}", "X-Forwarded-User: ann@A.ORG", "X-Groups: x, y")
	b.expect("401 Unauthorized")
	b.expect("401 Unauthorized", "X-Forwarded-User: root", "X-Forwarded-User: ann")
	// A logviewer shares its machine, and so its loopback, with everybody's workers.
	serveConf(t, config.Conf{config.UiFilter: proxyFilter}).expect("127.0.0.1 is none", "X-Forwarded-User: root")
	far := serveConf(t, config.Conf{config.LogviewerFilter: proxyFilter, config.LogviewerFilterParams: map[string]any{"proxies": "10.0.0.0/8, 127.0.0.2"}})
	far.expect("127.0.0.1 is none", "X-Forwarded-User: ann", "X-Forwarded-For: 10.0.0.1")
}

func TestPasswordFile(t *testing.T) {
	t.Parallel()
	file := filepath.Join(t.TempDir(), "passwords")
	set := func(name, password string) {
		hash, err := bcrypt.GenerateFromPassword([]byte(password), bcrypt.MinCost)
		testbed.Must(t, err, os.WriteFile(file+".new", fmt.Appendf(nil, "# users\n%s:$2y%s\n", name, hash[3:]), 0o600), os.Rename(file+".new", file))
	}
	basic := func(pair string) string {
		return "Authorization: Basic " + base64.StdEncoding.EncodeToString([]byte(pair))
	}
	set("ann", "one")
	b := serveConf(t, config.Conf{config.UiFilter: passwordFilter, config.UiFilterParams: map[string]any{"file": file}})
	b.expect("Www-Authenticate: Basic")
	for range 2 { // the second time the password is remembered
		b.expect("{ann ann []}", basic("ann:one"))
		for _, wrong := range []string{"ann:two", "ann:", "bob:one", ":one"} {
			b.expect("401 Unauthorized", basic(wrong))
		}
	}
	set("ann", "two")
	b.expect("401 Unauthorized", basic("ann:one"))
	b.expect("{ann", basic("ann:two"))
	testbed.Must(t, os.Truncate(file, 20))
	b.expect("cannot read its file", basic("ann:two"))
}

// identity writes a key and a certificate that it has signed itself into a PEM file.
func identity(t *testing.T, name string) (file string, pair tls.Certificate) {
	t.Helper()
	public, key, err := ed25519.GenerateKey(rand.Reader)
	testbed.Must(t, err)
	template := &x509.Certificate{Subject: pkix.Name{CommonName: name}, NotAfter: time.Now().Add(time.Hour), IPAddresses: []net.IP{{127, 0, 0, 1}}}
	der, err := x509.CreateCertificate(rand.Reader, template, template, public, key)
	testbed.Must(t, err)
	private, err := x509.MarshalPKCS8PrivateKey(key)
	certificate := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
	file = filepath.Join(t.TempDir(), name)
	testbed.Must(t, err, os.WriteFile(file+".crt", certificate, 0o600),
		os.WriteFile(file, append(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private}), certificate...), 0o600))
	pair, err = tls.LoadX509KeyPair(file, file)
	testbed.Must(t, err)
	return file, pair
}

func TestTLSAndCertificates(t *testing.T) {
	t.Parallel()
	serverFile, server := identity(t, "server")
	annFile, ann := identity(t, "user.ann")
	_, stranger := identity(t, "user.ann")
	roots := x509.NewCertPool()
	roots.AddCert(server.Leaf)
	ask := func(b *bed, shown tls.Certificate) string {
		r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, b.URL(), http.NoBody)
		testbed.Must(t, err)
		answer, err := (&http.Transport{DisableKeepAlives: true, TLSClientConfig: &tls.Config{
			RootCAs: roots, GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) { return &shown, nil },
		}}).RoundTrip(r)
		if err != nil {
			return "no handshake"
		}
		text, err := io.ReadAll(answer.Body)
		testbed.Must(t, err, answer.Body.Close())
		return string(text)
	}
	for key, without := range map[string]string{config.LogviewerHttpsNeedClientAuth: "no handshake", config.LogviewerHttpsWantClientAuth: "401"} {
		b := serveConf(t, config.Conf{
			config.LogviewerHttpsPort: int64(1), config.LogviewerHttpsKeystorePath: serverFile, config.LogviewerHttpsTruststorePath: annFile + ".crt",
			key: true, config.LogviewerFilter: certificateFilter, certificateKey: `^user\.(.+)$`,
		})
		got := []string{ask(b, ann), ask(b, stranger), ask(b, tls.Certificate{})}
		if b.Plain != nil || got[0] != "{ann CN=user.ann []}" || got[1] != "no handshake" || !strings.Contains(got[2], without) {
			t.Errorf("%s: %q, plain port %v", key, got, b.Plain)
		}
	}
}

func TestConfsThatAreRefused(t *testing.T) {
	t.Parallel()
	for says, conf := range map[string]config.Conf{
		"runs no servlet filters":   {config.UiFilter: "com.example.Filter"},
		`not "simple"`:              {config.UiFilter: hadoopFilter, config.UiFilterParams: map[string]any{"type": "simple"}},
		"needs kerberos.principal":  {config.UiFilter: hadoopFilter, config.UiFilterParams: map[string]any{"type": "kerberos"}},
		"needs the parameter file":  {config.UiFilter: passwordFilter},
		"line 1":                    {config.UiFilter: passwordFilter, config.UiFilterParams: map[string]any{"file": "doc.go"}},
		`has "proxy"`:               {config.UiFilter: proxyFilter, config.UiFilterParams: map[string]any{"proxy": "10.0.0.1"}},
		`not "gateway"`:             {config.UiFilter: proxyFilter, config.UiFilterParams: map[string]any{"proxies": "gateway"}},
		"needs ui.https.port":       {config.UiFilter: certificateFilter},
		"needs ui.https.keystore":   {config.UiHttpsPort: int64(1)},
		"need ui.https.truststore.": {config.UiHttpsPort: int64(1), config.UiHttpsKeystorePath: "x", config.UiHttpsNeedClientAuth: true},
	} {
		if _, err := ForUI(conf); err == nil || !strings.Contains(err.Error(), says) {
			t.Errorf("%v: %v, want %q", conf, err, says)
		}
	}
}

func TestAuthorizers(t *testing.T) {
	t.Parallel()
	ann, list := Caller{Name: "ann", Principal: "CN=ann", Groups: []string{"g"}}, func(s string) []any { return []any{s} }
	for _, c := range []struct {
		class          string
		conf, topology config.Conf
		want           string // the rights in their order
	}{
		{"Noop", nil, nil, "yyyy"},
		{"Deny", config.Conf{config.NimbusAdmins: list("ann")}, nil, "----"},
		{"SimpleWhitelist", config.Conf{config.StormAuthSimpleWhiteListUsers: list("ann")}, nil, "yyyy"},
		{"SimpleWhitelist", nil, nil, "----"},
		{"SimpleACL", nil, nil, "-y--"},
		{"SimpleACL", config.Conf{config.NimbusAdminsGroups: list("g")}, nil, "yyyy"},
		{"SimpleACL", config.Conf{config.NimbusGroups: list("other")}, nil, "----"},
		{"SimpleACL", config.Conf{config.NimbusUsers: list("bob")}, config.Conf{config.TopologyUsers: list("CN=ann")}, "--yy"},
		{"SimpleACL", config.Conf{config.NimbusSupervisorUsers: list("ann")}, config.Conf{config.TopologyUsers: list("ann")}, "----"},
		{"SimpleACL", nil, config.Conf{config.TopologyReadonlyGroups: list("g")}, "-yy-"},
		{"SimpleACL", nil, config.Conf{config.TopologySubmitterUser: "ann"}, "-y--"},
		{"SimpleACL", nil, config.Conf{config.TopologySubmitterUser: "ann", config.TopologySubmitterPrincipal: "CN=user.ann"}, "-yyy"},
	} {
		a, err := ReadAuthorizer(config.Merge(c.conf, config.Conf{config.NimbusAuthorizer: security + "authorizer." + c.class + "Authorizer"}), nil)
		testbed.Must(t, err)
		for i, right := range []Right{Administer, SeeCluster, SeeTopology, ChangeTopology} {
			if got := a.Permits(t.Context(), ann, right, c.topology); got != (c.want[i] == 'y') {
				t.Errorf("%+v: right %s is %v", c, right, got)
			}
		}
	}
}
