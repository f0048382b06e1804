// SPDX-License-Identifier: Apache-2.0

//go:build live

// This file runs "gust logs" against a logviewer and a UI that require Kerberos.

package topologycmd

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/logviewer"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/ui"
)

func TestLogsWithKerberos(t *testing.T) {
	check := func(errs ...error) {
		t.Helper()
		if err := errors.Join(errs...); err != nil {
			t.Fatal(err)
		}
	}
	k, site, home := kdctest.Start(t), nimbustest.Start(t, nimbustest.Options{}), t.TempDir()
	t.Setenv("KRB5_CONFIG", k.Conf)
	site.Supervisor(t, "s1", 6700)
	id := nimbustest.Submit(t, site.Client(t), "words", config.Conf{}, nimbustest.WordCount(1, 1, 1))
	viewerPort, uiPort, jaasFile := int64(testbed.Port(t)), int64(testbed.Port(t)), filepath.Join(home, "jaas.conf")
	conf := config.Merge(site.Conf, config.Conf{
		config.UiFilter:       "org.apache.hadoop.security.authentication.server.AuthenticationFilter",
		config.UiFilterParams: map[string]any{"type": "kerberos", "kerberos.principal": "*", "kerberos.keytab": k.Keytab(t, "HTTP/"+nimbustest.Host)},
		config.NimbusAdmins:   []any{"storm"}, config.JavaSecurityAuthLoginConfig: jaasFile, config.LogviewerPort: viewerPort, config.UiPort: uiPort,
	})
	slot := filepath.Join(config.ArtifactsDir(conf, home), id, "6700")
	check(os.MkdirAll(slot, 0o700), os.WriteFile(slot+"/worker.yaml", []byte("logs.users: [ann]"), 0o600), os.WriteFile(slot+"/worker.log", []byte("boom\n"), 0o600),
		os.WriteFile(jaasFile, fmt.Appendf(nil, "StormClient { Krb5LoginModule required useKeyTab=true keyTab=%q; };", k.Keytab(t, "storm")), 0o600))

	viewerCfg, viewerErr := logviewer.ConfigFrom(conf, home)
	uiCfg, uiErr := ui.ConfigFrom(conf)
	check(viewerErr, uiErr)
	viewerPorts, viewerErr := viewerCfg.HTTP.Listen(t.Context(), nimbustest.Host)
	uiPorts, uiErr := uiCfg.HTTP.Listen(t.Context(), nimbustest.Host)
	check(viewerErr, uiErr)
	nimbustest.Background(t, "logviewer", logviewer.New(viewerCfg, logviewer.Deps{Listeners: viewerPorts, Log: site.Log}).Run)
	nimbustest.Background(t, "ui", ui.New(uiCfg, ui.Deps{Listeners: uiPorts, Nimbus: leader.Config{Seeds: []string{site.Addr()}}, Cluster: site.State, Log: site.Log}).Run)

	logs := func(cache string, more ...string) string {
		t.Setenv("KRB5CCNAME", cache)
		var out strings.Builder
		host, port, _ := strings.Cut(site.Addr(), ":")
		cmd := NewLogs()
		cmd.SetArgs(append(more, "words", "-c", "nimbus.seeds=["+host+"]", "-c", "nimbus.thrift.port="+port, "-c", fmt.Sprint("logviewer.port=", viewerPort)))
		cmd.SetOut(&out)
		cmd.SetErr(&out)
		_ = cmd.ExecuteContext(t.Context()) // it prints its errors
		return out.String()
	}
	ann := k.Cache(t, "ann")
	nimbustest.Until(t, "the topology has a worker", func() bool { return strings.Contains(logs(ann), ":6700") })
	for cache, want := range map[string]string{ann: "| boom", k.Cache(t, "bob"): "403 Forbidden", home + "/absent": "run kinit", "KCM:": "export KRB5CCNAME"} {
		for _, got := range []string{logs(cache), logs(cache, "--ui", uiPorts.URL())} {
			if !strings.Contains(got, want) {
				t.Errorf("with the cache %s: %s, want %q", cache, got, want)
			}
		}
	}
}
