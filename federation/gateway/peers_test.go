// SPDX-License-Identifier: Apache-2.0

// This file tests joins, grants and removals between real Nimbuses and their gateways.

package gateway

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

// siteConf returns the settings of a new site without peers.
func siteConf(t *testing.T, name string) config.Conf {
	t.Helper()
	dir := t.TempDir()
	ports, err := testbed.Ports(2)
	testbed.Must(t, err, sites.NewIdentity(dir, name))
	certificate, key := sites.Files(dir, name)
	return config.Conf{
		config.GustSiteName: name, config.GustSiteCertificate: certificate, config.GustSiteKey: key,
		config.GustFederationPort: int64(ports[0]), config.GustGatewayPorts: []any{int64(ports[1]), int64(ports[1])},
		config.NimbusTopologyBlobstoreDeletionDelayMs: int64(0), config.NimbusMonitorFreqSecs: int64(1),
	}
}

func startAlone(t *testing.T, name string) *site {
	t.Helper()
	return startWith(t, siteConf(t, name))
}

func (s *site) awaitReport(t *testing.T) {
	t.Helper()
	nimbustest.Until(t, "a report", func() bool {
		report, err := sitestore.New(s.State).Report(t.Context())
		return err == nil && report.Fingerprint != ""
	})
}

func (s *site) invite(t *testing.T, valid time.Duration) string {
	t.Helper()
	s.awaitReport(t)
	invited, err := roster.InviteCall().Ask(t.Context(), s.Client(t), roster.InviteOrder{Valid: valid})
	testbed.Must(t, err)
	return invited.Token
}

// inviteAs returns a token for one name.
func (s *site) inviteAs(t *testing.T, name string) string {
	t.Helper()
	nimbustest.Until(t, "a bound roster", func() bool { return s.gateway.reliedOn.Load() != nil })
	s.awaitReport(t)
	invited, err := roster.InviteCall().Ask(t.Context(), s.Client(t), roster.InviteOrder{Valid: time.Hour, Name: name})
	testbed.Must(t, err)
	return invited.Token
}

// accept accepts the key of another site, and waits until the gateway knows of that.
func (s *site) accept(t *testing.T, other *site) {
	t.Helper()
	m := other.asMember(t, "")
	_, err := roster.AcceptCall().Ask(t.Context(), s.Client(t), roster.AcceptOrder{Site: m.Name, Fingerprint: roster.FingerprintOf(m.Certificate)})
	testbed.Must(t, err)
	nimbustest.Until(t, "the acceptance", func() bool { return !s.gateway.known.Load().peers[m.Name].Unaccepted })
}

func (s *site) join(t *testing.T, token string) error {
	t.Helper()
	s.awaitReport(t)
	_, err := roster.JoinCall().Ask(t.Context(), s.Client(t), roster.JoinOrder{Token: token})
	return err
}

// awaitPeers waits until a site has exactly these peers, and all are up.
func (s *site) awaitPeers(t *testing.T, want ...string) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprint("the peers ", want), func() bool {
		return slices.EqualFunc(s.gateway.mesh.Status(), want, func(p sites.Status, name string) bool { return p.Up && p.Name == name })
	})
}

func expectError(t *testing.T, err error, want string) {
	t.Helper()
	if !strings.Contains(fmt.Sprint(err), want) {
		t.Errorf("got %v, want %q", err, want)
	}
}

func TestASiteJoinsIsGrantedWorkAndIsTakenOut(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	ctx := t.Context()
	eu, us := startPair(t)
	asia := startAlone(t, "asia")
	testbed.Must(t, asia.join(t, us.invite(t, time.Hour)))
	eu.awaitPeers(t, "asia", "us")
	asia.awaitPeers(t, "eu", "us")

	home := eu.Client(t)
	err := home.SubmitTopology(ctx, "words", nimbustest.Upload(t, home), `{"gust.topology.sites": {"count": "asia"}}`, nimbustest.WordCount(1, 1, 1))
	expectError(t, err, "run in eu: gust site accept asia")
	expectError(t, eu.shareTrades(t, "asia"), "run in eu: gust site accept asia")
	_, err = roster.AcceptCall().Ask(ctx, home, roster.AcceptOrder{Site: "asia", Fingerprint: strings.Repeat("0", 32)})
	expectError(t, err, "site us has introduced site asia with another certificate")
	_, err = roster.AcceptCall().Ask(ctx, home, roster.AcceptOrder{Site: "asia"})
	expectError(t, err, "at least 32 digits")
	eu.accept(t, asia)
	id := nimbustest.Submit(t, home, "words", config.Conf{config.GustTopologySites: map[string]any{"count": "asia"}}, nimbustest.WordCount(1, 1, 1))
	eu.awaitFlowReason(t, "run in asia: gust site accept eu")
	_, err = roster.GrantCall().Ask(ctx, asia.Client(t), roster.GrantChange{Site: "eu", Add: []sites.Grant{sites.Run}})
	expectError(t, err, "run in asia: gust site accept eu")
	asia.accept(t, eu)
	eu.awaitFlowReason(t, "may not run")
	_, err = roster.GrantCall().Ask(ctx, asia.Client(t), roster.GrantChange{Site: "eu", Add: []sites.Grant{sites.Run}})
	testbed.Must(t, err)
	asia.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
	_, err = roster.RemoveCall().Ask(ctx, eu.Client(t), roster.RemoveOrder{Site: "asia"})
	expectError(t, err, "is a member of the topology words")
	for name, refusal := range map[string]string{"asia": "is a member of the topology words", "us": "is listed in", "mars": "is not a peer"} {
		_, err = roster.CoveredCall().Ask(ctx, home, roster.RemoveOrder{Site: name})
		expectError(t, err, refusal)
	}
	_, err = roster.CoveredCall().Ask(ctx, us.Client(t), roster.RemoveOrder{Site: "asia"})
	testbed.Must(t, err)
	if us.members(t)["asia"].Name == "" {
		t.Fatal("a dry run has removed the site")
	}

	asia.stop()
	asia.StopNimbus()
	asia.StartNimbus(t, nil)
	asia.start(t, nil)
	asia.awaitPeers(t, "eu", "us")
	_, err = roster.GrantCall().Ask(ctx, asia.Client(t), roster.GrantChange{Site: "eu", Revoke: []sites.Grant{sites.Run}})
	testbed.Must(t, err)
	asia.awaitStatus(t, id, 0)

	_, err = roster.RemoveCall().Ask(ctx, us.Client(t), roster.RemoveOrder{Site: "asia"})
	testbed.Must(t, err)
	us.awaitPeers(t, "eu")
	testbed.Must(t, eu.Client(t).KillTopologyWithOpts(ctx, "words", &storm.KillOptions{WaitSecs: new(int32)}))
	eu.awaitPeers(t, "us")

	testbed.Must(t, asia.join(t, us.invite(t, time.Hour)))
	eu.awaitPeers(t, "asia", "us")
}

func TestATokenWorksOnceAndOnlyWithItsSite(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	twin := startAlone(t, "us")
	expectError(t, us.join(t, eu.invite(t, time.Nanosecond)), "the token has expired")
	text := eu.invite(t, time.Hour)
	expectError(t, us.join(t, text[:len(text)-9]), "damaged or incomplete")
	expectError(t, eu.join(t, text), "both sites have the name eu")
	token, err := roster.ParseToken(text)
	testbed.Must(t, err)
	guessed := token
	misdirected := token
	guessed.Secret = "guess"
	misdirected.Fingerprint = strings.Repeat("0", 64)
	expectError(t, us.join(t, guessed.Text()), "no such invitation")
	expectError(t, us.join(t, misdirected.Text()), "does not have the certificate")
	eu.awaitPeers(t)

	testbed.Must(t, us.join(t, " "+text[:40]+"\r\n"+text[40:]+"\n"))
	expectError(t, twin.join(t, text), "has been used")
	expectError(t, twin.join(t, eu.invite(t, time.Hour)), "already has a peer us with another certificate")
	eu.awaitPeers(t, "us")
	twin.awaitPeers(t)

	_, err = roster.RemoveCall().Ask(t.Context(), eu.Client(t), roster.RemoveOrder{Site: "us"})
	testbed.Must(t, err, twin.join(t, eu.invite(t, time.Hour)))
	twin.awaitPeers(t, "eu")
}

func TestAnInvitationNeedsASiteAndItsGateway(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	s := &site{Site: nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: config.Conf{}})}
	invite := func() error {
		_, err := roster.InviteCall().Ask(t.Context(), s.Client(t), roster.InviteOrder{Valid: time.Hour})
		return err
	}
	expectError(t, invite(), "run gust site init NAME")
	s.StopNimbus()
	s.Conf = config.Merge(s.Conf, siteConf(t, "eu"))
	s.StartNimbus(t, nil)
	expectError(t, invite(), "start gust gateway")
	s.start(t, nil)
	s.awaitReport(t)
	testbed.Must(t, invite())
}

func TestAMemberReplacesItsCertificate(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	testbed.Must(t, us.join(t, eu.invite(t, time.Hour)))
	eu.awaitPeers(t, "us")
	testbed.Must(t, eu.shareTrades(t, "us"))
	dir := t.TempDir()
	testbed.Must(t, sites.NewIdentity(dir, "us"))
	certificate, key := sites.Files(dir, "us")
	text, err := os.ReadFile(certificate)
	testbed.Must(t, err, os.Rename(certificate, us.gateway.cfg.Site.Certificate), os.Rename(key, us.gateway.cfg.Site.Key))
	nimbustest.Until(t, "eu trusts the new certificate", func() bool { return eu.gateway.known.Load().identity.Of("us") == string(text) })
	us.stop()
	us.start(t, nil)
	us.awaitPeers(t, "eu")
	nimbustest.Until(t, "us still reads", func() bool { return us.readsTrades(t) })
	nimbustest.Until(t, "the event", func() bool { return eu.hasEvent(t, cluster.SiteCertificate, "site us") })
}

func TestAnUnusedTokenIsListedAndWithdrawn(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	ask := func(withdraw string) ([]roster.OpenInvitation, error) {
		return roster.InvitationsCall().Ask(t.Context(), eu.Client(t), roster.InvitationsOrder{Withdraw: withdraw})
	}
	forAsia := eu.inviteAs(t, "asia")
	forUS := eu.inviteAs(t, "us")
	open, err := ask("")
	testbed.Must(t, err)
	if len(open) != 2 || open[0].For != "asia" {
		t.Fatalf("the invitations are %+v", open)
	}
	expectError(t, us.join(t, forAsia), `the token is for site "asia"`)
	edited, err := roster.ParseToken(forAsia)
	testbed.Must(t, err)
	edited.For = ""
	expectError(t, us.join(t, edited.Text()), "the invitation is for site asia")

	_, err = ask(open[0].ID)
	testbed.Must(t, err)
	left, err := ask(open[1].ID)
	testbed.Must(t, err)
	if len(left) > 0 {
		t.Fatalf("the invitations are %+v", left)
	}
	expectError(t, us.join(t, forUS), "has been withdrawn")
	nimbustest.Until(t, "the event", func() bool { return eu.hasEvent(t, cluster.SiteRefused, `"us"`, "withdrawn") })
	_, err = ask(open[1].ID)
	expectError(t, err, "there is no invitation")
	used, err := roster.ParseToken(eu.inviteAs(t, "us"))
	testbed.Must(t, err, us.join(t, used.Text()))
	_, err = ask(used.ID())
	expectError(t, err, "gust site rm us")
	if open, err = ask(""); len(open) != 0 {
		t.Errorf("the invitations are %+v: %v", open, err)
	}
}

func TestARemovedSiteIsToldAndCanReturnOrPart(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	for range 2 {
		testbed.Must(t, us.join(t, eu.invite(t, time.Hour)))
		us.awaitPeers(t, "eu")
		if status := us.gateway.mesh.Status()[0]; status.Rejects {
			t.Errorf("a peer that is up: %+v", status)
		}
		eu.remove(t, "us")
		nimbustest.Until(t, "the rejection", func() bool { return us.gateway.mesh.Status()[0].Rejects })
	}
	us.remove(t, "eu")
	us.awaitPeers(t)
}

func TestANewSiteDropsOneThatWasTakenOutBefore(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	gone := startAlone(t, "gone")
	asia := startAlone(t, "asia")
	testbed.Must(t, us.join(t, eu.invite(t, time.Hour)), gone.join(t, eu.invite(t, time.Hour)))
	us.awaitPeers(t, "eu", "gone")
	us.accept(t, gone)
	_, err := roster.GrantCall().Ask(t.Context(), us.Client(t), roster.GrantChange{Site: "gone", Add: []sites.Grant{sites.Run}})
	testbed.Must(t, err)
	eu.remove(t, "gone")
	// Site us keeps the removed site for its grant, and introduces it after asia has heard of the removal.
	testbed.Must(t, asia.join(t, eu.invite(t, time.Hour)))
	asia.awaitPeers(t, "eu", "us")
	asia.accept(t, us)
	us.awaitPeers(t, "asia", "eu", "gone")
	us.accept(t, asia)
	nimbustest.Until(t, "the removal", func() bool { return len(asia.gateway.directory.Current().Roster.Removed) == 1 })
	asia.awaitPeers(t, "eu", "us")
}

func (s *site) remove(t *testing.T, name string) {
	t.Helper()
	_, err := roster.RemoveCall().Ask(t.Context(), s.Client(t), roster.RemoveOrder{Site: name})
	testbed.Must(t, err)
}
