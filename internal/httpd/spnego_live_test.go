// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file logs in with curl and with gust's own client, against MIT's KDC.

package httpd

import (
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
)

func kerberosConf(k *kdctest.KDC, params map[string]any) config.Conf {
	option := "-Xmx768m -Djava.security.krb5.conf=" + k.Conf
	return config.Conf{
		config.UiFilter: hadoopFilter, config.UiFilterParams: params, config.DrpcHttpFilter: hadoopFilter, config.DrpcHttpFilterParams: params,
		config.UiChildopts: option, config.LogviewerChildopts: option, config.DrpcChildopts: option, config.DrpcHttpPort: int64(0),
		config.StormLocalHostname: "localhost", config.StormGroupMappingService: security + "FixedGroupsMapping",
	}
}

func contains(t *testing.T, got string, wants ...string) {
	t.Helper()
	for _, want := range wants {
		if !strings.Contains(got, want) {
			t.Errorf("%q is missing from %s", want, got)
		}
	}
}

func TestCurlNegotiates(t *testing.T) {
	t.Parallel()
	k, secret := kdctest.Start(t), filepath.Join(t.TempDir(), "secret")
	testbed.Must(t, os.WriteFile(secret, []byte("a secret that both have\n"), 0o600))
	keytab, ann := k.Keytab(t, "HTTP/localhost"), k.Cache(t, "ann/admin")
	curl := func(b *bed, cache string, args ...string) string {
		cmd := exec.CommandContext(t.Context(), "curl", append(args, "-sSv", "--noproxy", "*", strings.Replace(b.URL(), "127.0.0.1", "localhost", 1))...)
		cmd.Env = append(k.Env(), "KRB5CCNAME=FILE:"+cache)
		out, err := cmd.CombinedOutput()
		testbed.Must(t, err)
		return string(out)
	}
	var b *bed
	var cookie string
	for principal, read := range map[string]func(config.Conf) (Config, error){"HTTP/_HOST@GUST.TEST": ForUI, "*": ForLogviewer, "HTTP/localhost": ForDRPC} {
		cfg, err := read(kerberosConf(k, map[string]any{
			"config.prefix": "p", "p.type": "kerberos", "p.kerberos.principal": principal, "p.kerberos.keytab": keytab, "p.signature.secret.file": secret,
			"p.kerberos.name.rules": "RULE:[2:$2-$1](admin-.*) RULE:[1:$1](bob)", "p.token.validty": "1",
		}))
		testbed.Must(t, err)
		contains(t, strings.Join(cfg.Login.warnings, ""), `"p.token.validty" has no effect`)
		b = serve(t, cfg, nil, tellCaller)
		const caller = "{admin-ann ann/admin@GUST.TEST []}"
		contains(t, curl(b, ann), "401 Unauthorized", "Www-Authenticate: Negotiate", "run kinit")
		jar := filepath.Join(t.TempDir(), "jar")
		first := curl(b, ann, "--negotiate", "-u", ":", "-c", jar, "-H", "Padding: "+strings.Repeat("x", 60_000))
		contains(t, first, caller, "Www-Authenticate: Negotiate o")
		contains(t, curl(b, "absent", "-b", jar), caller)
		contains(t, curl(b, "absent", "-H", regexp.MustCompile(`Authorization: Negotiate \S+`).FindString(first)), "401 Unauthorized", "is a replay")
		contains(t, curl(b, k.Cache(t, "eve"), "--negotiate", "-u", ":"), "401 Unauthorized", "no rule applies to eve@GUST.TEST")
		cookie = regexp.MustCompile(`u=admin-ann[^"]+`).FindString(first)
	}

	// Hadoop's signatures name a servlet class that Storm's libraries lack, and that the cookie does not need.
	classes := t.TempDir()
	stub, classPath := filepath.Join(classes, "ServletContext.java"), classes+":"+os.Getenv("GUST_STORM_STOCK")+"/lib/*"
	testbed.Must(t, os.WriteFile(stub, []byte("package javax.servlet; public interface ServletContext {}"), 0o600))
	out, err := exec.CommandContext(t.Context(), "javac", "-proc:none", "-d", classes, "-cp", classPath, stub, "testdata/Cookie.java").CombinedOutput()
	if err == nil {
		out, err = exec.CommandContext(t.Context(), "java", "-Xmx128m", "-cp", classPath, "Cookie", secret, cookie).CombinedOutput()
	}
	_, hadoops, found := strings.Cut(string(out), "ann/admin@GUST.TEST ")
	if err != nil || !found {
		t.Fatalf("Hadoop refuses the cookie: %v\n%s", err, out)
	}
	contains(t, curl(b, "absent", "-H", `Cookie: hadoop.auth="`+hadoops+`"`), "{bob bob@GUST.TEST []}")
}

func TestNegotiator(t *testing.T) {
	t.Parallel()
	k := kdctest.Start(t)
	keytab := k.Keytab(t, "HTTP/127.0.0.1")
	conf := config.Merge(kerberosConf(k, map[string]any{"type": "kerberos", "kerberos.principal": "*", "kerberos.keytab": keytab}),
		config.Conf{config.NimbusAdmins: []any{"storm"}})
	cfg, err := ForLogviewer(conf)
	testbed.Must(t, err)
	logviewer := httptest.NewServer(Secret("").Guard(cfg.Login, "localhost", http.HandlerFunc(tellCaller)))
	defer logviewer.Close()
	plain := httptest.NewServer(cfg.Login.Guard(http.HandlerFunc(tellCaller))) // like Storm's, it would ignore the user
	defer plain.Close()
	as := func(principal string) *Negotiator {
		path := filepath.Join(t.TempDir(), "jaas.conf")
		testbed.Must(t, os.WriteFile(path, []byte(`StormClient { Krb5LoginModule required useKeyTab=true keyTab="`+k.Keytab(t, principal)+`"; };`), 0o600))
		return UINegotiator(config.Merge(conf, config.Conf{config.JavaSecurityAuthLoginConfig: path}))
	}
	ask := func(n *Negotiator, server *httptest.Server, onBehalfOf Caller) string {
		answer, err := (&http.Client{Transport: n.Transport(server.Client().Transport, onBehalfOf)}).Get(server.URL)
		if errors.Is(err, ErrNegotiate) {
			return err.Error()
		}
		testbed.Must(t, err)
		text, err := io.ReadAll(answer.Body)
		testbed.Must(t, err, answer.Body.Close())
		return string(text)
	}
	ui, bob, ann := as("storm"), as("bob"), Caller{Name: "ann", Principal: "ann@GUST.TEST"}
	contains(t, ask(bob, logviewer, Caller{}), "{bob bob@GUST.TEST []}")
	contains(t, ask(ui, logviewer, ann), "{ann ann@GUST.TEST []}")
	contains(t, ask(bob, logviewer, ann), "403 Forbidden", "may not ask on behalf")
	contains(t, ask(ui, plain, ann), "401 Unauthorized")
	contains(t, ask(UINegotiator(conf), logviewer, ann), "no Kerberos login in the section StormClient")

	k.Rotate(t, keytab, "HTTP/127.0.0.1")
	testbed.Must(t, k.Admin("ktremove -k "+keytab+" HTTP/127.0.0.1 old"))
	contains(t, ask(bob, logviewer, Caller{}), "{bob bob@GUST.TEST []}")
}
