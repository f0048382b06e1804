// SPDX-License-Identifier: Apache-2.0

// This file tests that Nimbus decides for the user of each request, and what the audit log says about the requests.

package ui

import (
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/security/thriftauth"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/certtest"
	"github.com/gust-stream/gust/internal/testbed/digesttest"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestUsersArePassedOn(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Merge(digesttest.Conf(t, "ui", "ann"), config.Conf{
		config.NimbusAuthorizer: acl, config.NimbusUsers: []any{"ann", "bob"}, config.GustAuditDir: dir,
	})})
	id := nimbustest.Submit(t, storm.NewNimbusClient(digesttest.Dial(t, site.Addr(), "ann", "")), "words", nil, nimbustest.WordCount(1, 1, 1))
	trail, err := audit.Open(site.Conf, "ui", "", site.Log)
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, trail.Close()) })
	// This UI has no authorizer, and its own user has no rights, so every decision is Nimbus's.
	own := config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: "", config.NimbusAdmins: []any{"portal"}}
	b := serveSite(t, site, own, func(cfg *Config, deps *Deps) {
		cfg.HTTP.Audit, deps.Nimbus.RPC = trail, digesttest.Login(t, "ui")
	})
	for range 2 { // The second round finds the connections of the first.
		b.expect(http.StatusOK, id, "GET topology/"+id, as, "ann")
		b.expect(http.StatusForbidden, `user \"bob\" (impersonated by \"ui\")`, "GET topology/"+id, as, "bob")
		b.expect(http.StatusOK, `"topologies":1`, "GET cluster/summary", as, "bob")
		b.expect(http.StatusForbidden, "stranger", "GET cluster/summary", as, "stranger")
		b.expect(http.StatusOK, id, "GET overview", as, "ann")
		b.expect(http.StatusOK, `"topologies":[]`, "GET overview", as, "bob")
		b.expect(http.StatusForbidden, "bob", "GET topology/"+id+"/flow", as, "bob")
	}
	b.expect(http.StatusForbidden, "bob", "POST topology/"+id+"/deactivate", as, "bob")
	b.expect(http.StatusOK, "success", "POST topology/"+id+"/deactivate?token=hidden", as, "ann")
	b.expect(http.StatusUnauthorized, "", "GET overview")
	b.expect(http.StatusOK, "success", "POST topology/"+id+"/activate?doAsUser=ann", as, "portal")
	b.expect(http.StatusForbidden, `user \"bob\"`, "GET topology/"+id+"?doAsUser=bob", as, "portal")
	b.expect(http.StatusForbidden, "may not impersonate", "GET topology/"+id+"?doAsUser=ann", as, "bob")
	text, err := os.ReadFile(filepath.Join(dir, "ui.log"))
	testbed.Must(t, err)
	action := `","host":"127.0.0.1","operation":"POST","subject":"/api/v1/topology/` + id + `/deactivate","allowed":`
	for _, want := range []string{
		"bob" + action + "false", "ann" + action + "true", `"allowed":false,"reason":"401 Unauthorized"`, `"principal":"ann","real_user":"portal"`,
		`"allowed":false,"reason":"user \"bob\" may not impersonate \"ann\"`,
	} {
		if !strings.Contains(string(text), want) || strings.Contains(string(text), "hidden") {
			t.Errorf("the audit log lacks %s, or has a query:\n%s", want, text)
		}
	}
}

func TestTheLagOfAReaderIsAskedWithTheSpoutsOwnLogin(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Merge(digesttest.Conf(t, "ui", "ann"), config.Conf{
		config.NimbusAuthorizer: acl, config.NimbusAdmins: []any{"ui"},
	})})
	code := nimbustest.WordCount(1, 1, 1)
	for _, spout := range code.Spouts { // The password is empty, which a masked one is not.
		spout.Common.JSONConf = new(`{"config.groupid": "g", "config.topics": "t", "config.bootstrap.servers": "127.0.0.1:1",
			"config.security.protocol": "SASL_PLAINTEXT", "config.sasl.mechanism": "PLAIN", "config.sasl.jaas.config": "M required username=ann password='';"}`)
	}
	ann := storm.NewNimbusClient(digesttest.Dial(t, site.Addr(), "ann", ""))
	id := nimbustest.Submit(t, ann, "words", config.Conf{config.TopologyReadonlyUsers: []any{"reader"}}, code)
	own := config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: "", config.UiDisableSpoutLagMonitoring: false}
	b := serveSite(t, site, own, func(_ *Config, deps *Deps) { deps.Nimbus.RPC = digesttest.Login(t, "ui") })
	b.expect(http.StatusOK, "has no username and password", "GET topology/"+id+"/lag", as, "reader")
	b.expect(http.StatusForbidden, "bob", "GET topology/"+id+"/lag", as, "bob")
}

func TestUsersArePassedOnOverTLS(t *testing.T) {
	t.Parallel()
	ca := certtest.New(t)
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Conf{
		config.NimbusThriftTlsPort: int64(testbed.Port(t)), config.NimbusThriftTlsServerOnly: true,
		config.GustTlsKeystorePath:   ca.Issue(t, "daemon", time.Hour, nimbustest.Host),
		config.GustTlsTruststorePath: ca.Trust, config.NimbusThriftTlsClientTruststorePath: ca.Trust,
		config.StormPrincipalTolocal: "org.apache.storm.security.auth.X509CertPrincipalToLocal", "x509.cert.principal.to.local.regex": "^(.+)$",
		config.NimbusAuthorizer: acl, config.NimbusAdmins: []any{"daemon"}, config.NimbusSupervisorUsers: []any{"daemon"},
	}})
	wayOf := func(user string) leader.Config {
		conf := config.Merge(site.Conf, config.Conf{config.GustTlsKeystorePath: ca.Issue(t, user, time.Hour)})
		way := leader.Config{Seeds: []string{nimbustest.Host}}
		way.RPC.ConnectTimeout = nimbustest.Limit
		return thriftauth.LazyClient(conf, thriftauth.Nimbus).Leader(way)
	}
	ann, err := leader.Dial(t.Context(), wayOf("ann"))
	testbed.Must(t, err)
	defer func() { testbed.Must(t, ann.Close()) }()
	id := nimbustest.Submit(t, ann.NimbusClient, "words", nil, nimbustest.WordCount(1, 1, 1))
	own := config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: ""}
	b := serveSite(t, site, own, func(_ *Config, deps *Deps) { deps.Nimbus = wayOf("daemon") })
	b.expect(http.StatusOK, `"owner":"ann"`, "GET topology/"+id, as, "ann")
	b.expect(http.StatusForbidden, `user \"bob\" (impersonated by \"daemon\")`, "GET topology/"+id, as, "bob")
	b.expect(http.StatusOK, id, "GET owner-resources/ann", as, "bob")
	b.expect(http.StatusOK, `"owner":"ann"`, "GET owner-resources", as, "bob") // Its call sends a null argument.
	serveSite(t, site, own, func(_ *Config, deps *Deps) { deps.Nimbus = wayOf("bob") }).
		expect(http.StatusForbidden, "may not impersonate", "GET topology/"+id, as, "ann")
}
