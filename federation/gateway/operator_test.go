// SPDX-License-Identifier: Apache-2.0

// This file tests what an operator sees of mistakes and of changes to the peers.

package gateway

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// hasProblem reports whether Nimbus lists a problem with all the words.
func hasProblem(t *testing.T, nimbus *storm.NimbusClient, kind string, words ...string) bool {
	t.Helper()
	overview, err := monitor.GetOverview.Ask(t.Context(), nimbus, monitor.Query{})
	testbed.Must(t, err)
	return slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool {
		lacks := func(word string) bool { return !strings.Contains(p.What+p.Why+p.Advice, word) }
		return p.Kind == kind && !slices.ContainsFunc(words, lacks)
	})
}

func TestAMissingCertificateIsAProblemUntilItExists(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := &site{Site: nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: siteConf(t, "eu")})}
	var edited atomic.Value
	edited.Store(eu.Conf)
	eu.files.Load = func() (config.Conf, error) {
		conf, _ := edited.Load().(config.Conf) // Nothing else is stored.
		return conf, nil
	}
	eu.start(t, nil)
	us := startAlone(t, "us")
	sa := startAlone(t, "sa")
	testbed.Must(t, us.join(t, eu.invite(t, time.Hour)), sa.join(t, us.invite(t, time.Hour)))
	eu.awaitPeers(t, "sa", "us")

	nimbus := eu.Client(t)
	missing := filepath.Join(t.TempDir(), "missing.crt")
	entry := map[string]any{"name": "sa", "address": sa.gateway.cfg.ownAddresses()[0], "certificate": missing, "may": []any{"run"}}
	edited.Store(config.Merge(eu.Conf, config.Conf{config.GustFederationPeers: []any{entry}}))
	testbed.Must(t, eu.gateway.directory.Reload())
	nimbustest.Until(t, "the problem", func() bool { return hasProblem(t, nimbus, "peers-invalid", missing, "no connection to sa") })
	eu.awaitPeers(t, "us") // The introduced key must not be served with the entry's rights.

	testbed.Must(t, os.WriteFile(missing, []byte(sa.asMember(t, "").Certificate), 0o600))
	eu.awaitPeers(t, "sa", "us")
	nimbustest.Until(t, "the end of the problem", func() bool { return !hasProblem(t, nimbus, "peers-invalid") })
	if !eu.gateway.known.Load().peers["sa"].May(sites.Run) {
		t.Error("the listed key lacks the entry's grant")
	}
}

func TestChangesOfPeersLeaveEventsAndAuditEntries(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	ctx := t.Context()
	dir := t.TempDir()
	audited := config.Conf{config.GustAuditEnabled: true, config.GustAuditDir: dir}
	eu := startWith(t, config.Merge(siteConf(t, "eu"), audited))
	us := startAlone(t, "us")
	asia := startAlone(t, "asia")
	nimbus := eu.Client(t)
	unused, err := roster.ParseToken(eu.inviteAs(t, "za"))
	testbed.Must(t, err)
	_, err = roster.InvitationsCall().Ask(ctx, nimbus, roster.InvitationsOrder{Withdraw: unused.Text()[:99]})
	expectError(t, err, "there is no invitation")
	_, err = roster.InvitationsCall().Ask(ctx, nimbus, roster.InvitationsOrder{Withdraw: unused.ID()})
	testbed.Must(t, err)
	invited, err := roster.InviteCall().Ask(ctx, nimbus, roster.InviteOrder{Valid: time.Hour, Name: "us", May: []sites.Grant{sites.Relay}})
	testbed.Must(t, err, us.join(t, invited.Token), eu.join(t, asia.invite(t, time.Hour)))
	nimbustest.Until(t, "the join's event", func() bool { return eu.hasEvent(t, cluster.SiteAccepted, "site us", "may: relay") })
	eu.accept(t, us)
	steer := []sites.Grant{sites.Steer}
	for _, change := range []roster.GrantChange{{Site: "asia"}, {Site: "us", Add: steer, Workers: new(8)}, {Site: "us", Revoke: steer}} {
		_, err = roster.GrantCall().Ask(ctx, nimbus, change)
		testbed.Must(t, err)
	}
	nimbustest.Until(t, "the grants' events", func() bool {
		return eu.hasEvent(t, cluster.SiteGrants, "us; grant steer; workers 8") && eu.hasEvent(t, cluster.SiteGrants, "us; revoke steer")
	})
	if eu.hasEvent(t, cluster.SiteGrants, "asia") {
		t.Error("a question has left an event")
	}
	eu.remove(t, "us")

	log, err := os.ReadFile(filepath.Join(dir, "nimbus.log"))
	testbed.Must(t, err)
	for operation, subject := range map[string]string{
		"inviteSite": "us; grant relay", "joinSites": "asia", "withdrawInvitation": unused.ID(), "grantSite": "us; grant steer; workers 8",
		"acceptSite": "us; certificate " + roster.FingerprintOf(us.asMember(t, "").Certificate), "removeSite": "us",
	} {
		if !strings.Contains(string(log), `"operation":"`+operation+`","subject":"`+subject+`"`) {
			t.Errorf("%s of %s is not in %s", operation, subject, log)
		}
	}
	if strings.Contains(string(log), "gust1-") {
		t.Errorf("a token is in %s", log)
	}
}

func TestASiteThatHasAcceptedAKeyReplacesItOnlyItself(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	asia := startAlone(t, "asia")
	sa := startAlone(t, "sa")
	for _, guest := range []*site{us, asia, sa} {
		testbed.Must(t, guest.join(t, eu.invite(t, time.Hour)))
	}
	asia.awaitPeers(t, "eu", "sa", "us")
	sa.awaitPeers(t, "asia", "eu", "us")
	asia.accept(t, us)

	// Neither asia nor sa hears of the removal, because us is back before they ask.
	for _, s := range []*site{us, asia, sa} {
		s.stop()
	}
	testbed.Must(t, os.Remove(us.gateway.cfg.Site.Certificate), os.Remove(us.gateway.cfg.Site.Key))
	testbed.Must(t, sites.NewIdentity(filepath.Dir(us.gateway.cfg.Site.Key), "us"))
	us.start(t, nil)
	fingerprint := roster.FingerprintOf(us.asMember(t, "").Certificate)
	eu.remove(t, "us")
	testbed.Must(t, us.join(t, eu.inviteAs(t, "us")))
	asia.start(t, nil)
	sa.start(t, nil)
	sa.awaitPeers(t, "asia", "eu", "us")

	nimbus := asia.Client(t)
	nimbustest.Until(t, "the problem", func() bool {
		return hasProblem(t, nimbus, "site-away", "site us has another key", "gust site rm us and gust site invite --name us")
	})
	_, err := roster.AcceptCall().Ask(t.Context(), nimbus, roster.AcceptOrder{Site: "us", Fingerprint: fingerprint})
	expectError(t, err, "gust site rm us and gust site invite --name us")
	asia.remove(t, "us")
	testbed.Must(t, us.join(t, asia.inviteAs(t, "us")))
	asia.awaitPeers(t, "eu", "sa", "us")
	nimbustest.Until(t, "the end of the problem", func() bool { return !hasProblem(t, nimbus, "site-away", "site us") })
}
