// SPDX-License-Identifier: Apache-2.0

//go:build live

package nimbus_test

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/runtimes/pluginhost"
	"github.com/gust-stream/gust/internal/security/autocreds"
	"github.com/gust-stream/gust/internal/testbed/kdctest"
	"github.com/gust-stream/gust/internal/testbed/plugintest"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func startCredentialSite(t *testing.T, home *plugintest.Home, conf config.Conf) (*pluginSite, *observer.ObservedLogs) {
	t.Helper()
	core, logs := observer.New(zap.DebugLevel)
	s := &pluginSite{t: t}
	s.Site = nimbustest.Start(t, nimbustest.Options{
		Conf: config.Merge(config.Conf{config.GustPluginsChildopts: home.Childopts, config.NimbusCredentialRenewersFreqSecs: int64(1)}, conf),
		Tune: func(c *nimbus.Config) { c.StormHome = home.Dir }, Log: zap.New(core),
	})
	s.c = s.Client(t)
	return s, logs
}

func (s *pluginSite) credential(id, key string) string {
	s.t.Helper()
	stored, err := s.State.Credentials(s.t.Context(), id)
	if err != nil || stored == nil {
		s.t.Fatalf("the credentials of %s are %v, %v", id, stored, err)
	}
	return stored.Creds[key]
}

func TestCredentialPlugins(t *testing.T) {
	home := plugintest.NewHome(t)
	s, logs := startCredentialSite(t, home, config.Conf{
		config.NimbusAutocredentialPluginsClasses: []any{plugintest.Vault}, config.NimbusCredentialRenewersClasses: []any{plugintest.Vault},
		config.GustPluginsTimeoutSecs: int64(6),
	})
	renews := func(name string) {
		id := s.submit(name, nil)
		lease := s.credential(id, "lease")
		if !strings.HasPrefix(lease, "secret-of-") {
			t.Errorf("the submit has stored the lease %q", lease)
		}
		nimbustest.Until(t, "the lease of "+name+" is renewed", func() bool { return s.credential(id, "renewed") == "renewal-of-"+lease })
	}
	s.refused("throws", `{"example.obtain": "throws"}`, "failed in populateCredentials: java.lang.IllegalStateException: cannot store {lease=*****}")
	s.awaitReport("plugin-failed/credentials", cluster.PluginFailed, "cannot store")

	failing := s.submit("failing", config.Conf{"example.renew": "throws"})
	renews("first") // The failure with an older topology does not end the round.
	s.awaitReport("plugin-failed/renewer", cluster.PluginFailed, "cannot renew")
	if renewed := s.credential(failing, "renewed"); renewed != "" {
		t.Errorf("the change of a renewer that threw is stored: %q", renewed)
	}
	s.kill("failing")

	s.refused("hangs", `{"example.obtain": "hangs"}`, "did not answer within 6s")
	nimbustest.Until(t, "the host runs again", func() bool { return logs.FilterMessage("plug-in host started").Len() > 1 })
	s.submit("stuck", config.Conf{"example.renew": "hangs"})
	s.awaitReport("plugin-failed/renewer", cluster.PluginFailed, "the renewer did not answer")
	s.kill("stuck")
	nimbustest.Until(t, "the renewer's problem is gone", func() bool { return !s.hasProblem("plugin-failed/renewer", "") })
	renews("second")

	s.StopNimbus()
	if home.Calls("vault shut down") != 1 {
		t.Error("the plug-in was not shut down")
	}
	for _, entry := range logs.All() {
		if text := fmt.Sprint(entry.Message, entry.ContextMap()); strings.Contains(text, "secret-of-") {
			t.Errorf("the log has a credential: %s", text)
		}
	}
}

// Release 0.1.0 ignored these keys.
func TestMissingCredentialPluginDoesNotStopSubmits(t *testing.T) {
	s, _ := startCredentialSite(t, plugintest.NewHome(t), config.Conf{config.NimbusAutocredentialPluginsClasses: []any{"example.Missing"}})
	s.submit("words", nil)
	nimbustest.Until(t, "it is a problem", func() bool { return s.hasProblem("plugin-failed/host", "example.Missing") })
}

func TestAutoTGTIsRenewedByTheKDC(t *testing.T) {
	const autoTGT = "org.apache.storm.security.auth.kerberos.AutoTGT"
	kdc, home := kdctest.Start(t), plugintest.NewHome(t)
	conf := config.Conf{config.NimbusChildopts: "-Djava.security.krb5.conf=" + kdc.Conf, config.NimbusCredentialRenewersClasses: []any{autoTGT}}
	s, _ := startCredentialSite(t, home, conf)
	id := s.submit("words", nil)

	// AutoTGT renews in the last fifth of a ticket's life.
	login := filepath.Join(t.TempDir(), "jaas.conf")
	err := os.WriteFile(login, fmt.Appendf(nil, `StormClient { com.sun.security.auth.module.Krb5LoginModule required
		doNotPrompt=true useTicketCache=true ticketCache=%q; };`, kdc.Cache(t, "alice", "-f", "-A", "-l", "40s", "-r", "1h")), 0o600)
	ticket, err2 := autocreds.Collect(t.Context(), pluginhost.Config{
		Conf: config.Merge(s.Conf, config.Conf{config.JavaSecurityAuthLoginConfig: login}), Home: home.Dir, StormVersion: config.TableVersion,
	}, config.Conf{config.TopologyAutoCredentials: []any{autoTGT}, config.JavaSecurityAuthLoginConfig: "/the/file/of/nimbus"})
	if err := errors.Join(err, err2); err != nil || ticket["TGT"] == "" {
		t.Fatalf("AutoTGT yields %d credentials, %v", len(ticket), err)
	}
	if err := s.c.UploadNewCredentials(t.Context(), "words", &storm.Credentials{Creds: ticket}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the ticket is renewed", func() bool { return s.credential(id, "TGT") != ticket["TGT"] })

	const emptyList = "rO0ABXNyABNqYXZhLnV0aWwuQXJyYXlMaXN0eIHSHZnHYZ0DAAFJAARzaXpleHAAAAAAdwQAAAAAeA==" // a serialized ArrayList
	if err := s.c.UploadNewCredentials(t.Context(), "words", &storm.Credentials{Creds: map[string]string{"TGT": emptyList}}); err != nil {
		t.Fatal(err)
	}
	s.awaitReport("plugin-failed/renewer", cluster.PluginFailed, "the credential TGT is not a Kerberos ticket")
}
