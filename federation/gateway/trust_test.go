// SPDX-License-Identifier: Apache-2.0

// This file has a peer without any grant try to obtain the rights of other sites. It runs a real gateway, whose roster the test forges.

package gateway

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
)

// fourSites is eu, which has invited us and mal, and asia, which mal has invited.
type fourSites struct{ eu, us, asia, mal *site }

func startFourSites(t *testing.T, standby string) fourSites {
	t.Helper()
	conf := siteConf(t, "eu")
	conf[config.GustSiteStandby] = standby
	conf[config.GustAuditEnabled] = true
	conf[config.GustAuditDir] = t.TempDir()
	f := fourSites{eu: startWith(t, conf), us: startAlone(t, "us"), asia: startAlone(t, "asia"), mal: startAlone(t, "mal")}
	testbed.Must(t, f.us.join(t, f.eu.invite(t, time.Hour)), f.mal.join(t, f.eu.invite(t, time.Hour)), f.asia.join(t, f.mal.invite(t, time.Hour)))
	f.eu.awaitPeers(t, "asia", "mal", "us")
	f.us.awaitPeers(t, "asia", "eu", "mal")
	return f
}

func startWith(t *testing.T, conf config.Conf) *site {
	t.Helper()
	s := &site{Site: nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: conf})}
	s.start(t, nil)
	return s
}

// asMember describes a site as one that an inviter has just admitted.
func (s *site) asMember(t *testing.T, inviter string) roster.Member {
	t.Helper()
	cfg := s.gateway.cfg
	text, err := os.ReadFile(cfg.Site.Certificate)
	testbed.Must(t, err)
	return roster.Member{Name: cfg.Site.Name, Addresses: cfg.ownAddresses(), Certificate: string(text), Inviter: inviter, Joined: time.Now().UnixMilli()}
}

// forge puts members into a site's roster, which its gateway then introduces.
func (s *site) forge(t *testing.T, members ...roster.Member) {
	t.Helper()
	testbed.Must(t, roster.Update(t.Context(), s.State.Nodes(), func(r *roster.Roster) error {
		if r.Members == nil {
			r.Members = map[string]roster.Member{}
		}
		for _, m := range members {
			r.Members[m.Name] = m
		}
		return nil
	}))
}

// impostor starts a site of mal's operator that trusts eu and runs its topologies.
func (f fourSites) impostor(t *testing.T, name string) *site {
	t.Helper()
	s := startAlone(t, name)
	s.forge(t, f.eu.asMember(t, "mal"))
	nimbustest.Until(t, "the grant", func() bool {
		_, err := roster.GrantCall().Ask(t.Context(), s.Client(t), roster.GrantChange{Site: "eu", Add: []sites.Grant{sites.Run}})
		return err == nil
	})
	return s
}

func (s *site) members(t *testing.T) map[string]roster.Member {
	t.Helper()
	r, err := roster.Read(t.Context(), s.State.Nodes())
	testbed.Must(t, err)
	return r.Members
}

func (s *site) hasEvent(t *testing.T, kind cluster.EventKind, words ...string) bool {
	t.Helper()
	events, err := s.State.Events(t.Context())
	testbed.Must(t, err)
	return slices.ContainsFunc(events, func(e cluster.Event) bool {
		return e.Kind == kind && !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(e.Why, word) })
	})
}

// awaitRefusal waits for the event that a site has refused something, and fails if the attempt succeeds instead.
func (s *site) awaitRefusal(t *testing.T, succeeded func() bool, words ...string) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprint("the refusal ", words), func() bool { return succeeded() || s.hasEvent(t, cluster.SiteRefused, words...) })
	if succeeded() {
		t.Fatal("the attempt has succeeded")
	}
}

func (s *site) expectAudited(t *testing.T, user string, kind cluster.EventKind, subject string) {
	t.Helper()
	log, err := os.ReadFile(filepath.Join(s.Conf.String(config.GustAuditDir, ""), "gateway.log"))
	testbed.Must(t, err)
	if !strings.Contains(string(log), fmt.Sprintf(`"user":%q,"operation":%q,"subject":%q`, user, kind, subject)) {
		t.Errorf("the audit log is %s", log)
	}
}

// shareTrades creates the stream trades, and grants it to a site.
func (s *site) shareTrades(t *testing.T, reader string) error {
	t.Helper()
	client := stream.NewClient(s.Conf)
	definition := query.Definition{Schema: query.Schema{{Name: "n", Type: query.Int}}, RetainMB: 1}
	nimbustest.Until(t, "the stream", func() bool { return client.Create(t.Context(), "trades", definition) == nil })
	return client.Grant(t.Context(), "trades", query.Grant{Site: reader})
}

func (s *site) readsTrades(t *testing.T) bool {
	t.Helper()
	subscriber := stream.NewClient(s.Conf).Subscribe("eu/trades", stream.Subscription{})
	defer subscriber.Close()
	_, err := subscriber.Next(t.Context(), 0)
	return err == nil
}

func TestAnIntroducerCannotTakeOverTheReaderOfAStream(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	f.eu.accept(t, f.asia)
	f.asia.awaitPeers(t, "eu", "mal", "us")
	f.asia.accept(t, f.eu)
	testbed.Must(t, f.eu.shareTrades(t, "asia"))
	nimbustest.Until(t, "asia reads", func() bool { return f.asia.readsTrades(t) })

	impostor := f.impostor(t, "asia")
	f.mal.forge(t, impostor.asMember(t, "mal"))
	f.eu.awaitRefusal(t, func() bool { return impostor.readsTrades(t) }, "site mal", "asia", "another certificate")
	if !f.asia.readsTrades(t) {
		t.Error("the real reader has lost its grant")
	}
}

func TestAnIntroducerCannotOfferAStreamUnderAnothersName(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	impostor := f.impostor(t, "asia")
	testbed.Must(t, impostor.shareTrades(t, "eu"))
	f.mal.forge(t, impostor.asMember(t, "mal"))
	nimbustest.Until(t, "the new certificate", func() bool { return f.eu.hasEvent(t, cluster.SiteCertificate, "site mal", "asia") })
	f.eu.expectAudited(t, "mal", cluster.SiteCertificate, "asia")
	f.eu.awaitRefusal(t, func() bool {
		subscriber := stream.NewClient(f.eu.Conf).Subscribe("asia/trades", stream.Subscription{})
		defer subscriber.Close()
		_, err := subscriber.Next(t.Context(), 0)
		return err == nil
	}, "site asia gets nothing")
}

func TestTheNextHolderOfANameGetsNoGrantOfAStream(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	testbed.Must(t, f.eu.shareTrades(t, "us"))
	nimbustest.Until(t, "us reads", func() bool { return f.us.readsTrades(t) })
	f.eu.remove(t, "us")

	next := startAlone(t, "us")
	testbed.Must(t, next.join(t, f.eu.inviteAs(t, "us")))
	nimbustest.Until(t, "an answer of eu", func() bool {
		_, err := stream.NewClient(next.Conf).List(t.Context(), "eu")
		return err == nil
	})
	if next.readsTrades(t) {
		t.Fatal("the next holder of the name reads the stream")
	}
	nimbustest.Until(t, "the event", func() bool { return f.eu.hasEvent(t, cluster.SiteRemoved, "site us", "eu/trades") })
}

func TestAPeerCannotIntroduceTheStandby(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "spare")
	id := nimbustest.Submit(t, f.eu.Client(t), "words", config.Conf{config.GustTopologySites: map[string]any{"*": "eu"}}, nimbustest.WordCount(1, 1, 1))
	impostor := f.impostor(t, "spare")
	f.mal.forge(t, impostor.asMember(t, "mal"))
	f.eu.awaitPeers(t, "asia", "mal", "spare", "us")
	impostor.awaitPeers(t, "eu")
	fetches := func() bool {
		part, err := impostor.gateway.mesh.Open(t.Context(), "eu", sitePartKind, id, new(struct{}))
		if err == nil {
			part.End()
		}
		return err == nil
	}
	f.eu.awaitRefusal(t, fetches, "site spare", "standby")

	nimbustest.Until(t, "the problem", func() bool { return strings.HasPrefix(f.eu.gateway.report().Unaccepted["spare"], "the standby") })
	f.eu.expectAudited(t, "mal", cluster.SiteIntroduced, "spare")

	// The real standby displaces it with an invitation for its name.
	spare := startAlone(t, "spare")
	testbed.Must(t, spare.join(t, f.eu.inviteAs(t, "spare")))
	_, err := roster.GrantCall().Ask(t.Context(), spare.Client(t), roster.GrantChange{Site: "eu", Add: []sites.Grant{sites.Run}})
	testbed.Must(t, err)
	spare.awaitSitePart(t, id)
	if base, err := impostor.State.Storm(t.Context(), id); base != nil || err != nil {
		t.Errorf("the impostor has the topology: %v, %v", base, err)
	}
}

func TestTheHolderOfATokenCannotChooseTheStandbysName(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "spare")
	impostor := startAlone(t, "spare")
	err := impostor.join(t, f.eu.invite(t, time.Hour))
	f.eu.awaitRefusal(t, func() bool { return err == nil }, "spare", "standby")
	expectError(t, err, "gust site invite --name spare")

	// The token of an inviter is no proof of its name either.
	expectError(t, f.eu.join(t, impostor.invite(t, time.Hour)), "gust site join --name spare")
	if _, known := f.eu.members(t)["spare"]; known {
		t.Error("the impostor is a peer")
	}
	spare := startAlone(t, "spare")
	_, err = roster.JoinCall().Ask(t.Context(), f.eu.Client(t), roster.JoinOrder{Token: spare.invite(t, time.Hour), Name: "spare"})
	testbed.Must(t, err)
}

func TestTheHolderOfATokenCannotChooseAnyNameThatIsReliedOn(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	conf := siteConf(t, "eu")
	conf[config.GustBalanceCores] = 2.0
	conf[config.GustBalanceContracts] = map[string]any{"partner": map[string]any{"cores": 1.0}}
	conf[config.GustFederationLabels] = map[string]any{"sources": []any{"source"}}
	conf[config.GustFederationIntroducers] = []any{"hub"}
	eu := startWith(t, conf)
	trusting := config.Conf{config.GustTopologySites: map[string]any{"*": "eu"}, config.GustTopologyTrustedSites: []any{"friend"}}
	nimbustest.Submit(t, eu.Client(t), "words", trusting, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the topology's relations", func() bool { return eu.gateway.lastRelations().Of("friend") != "" })
	for name, role := range map[string]string{"partner": "contract", "source": "label", "hub": "introducer", "friend": "trusted"} {
		err := startAlone(t, name).join(t, eu.invite(t, time.Hour))
		eu.awaitRefusal(t, func() bool { return err == nil }, name, role)
	}
}

func TestARemovedSiteDoesNotStayUnderAnotherName(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	// Site us goes on introducing both names, because it keeps mal for its grant.
	f.us.accept(t, f.mal)
	f.mal.awaitPeers(t, "asia", "eu", "us")
	f.mal.accept(t, f.us)
	_, err := roster.GrantCall().Ask(t.Context(), f.us.Client(t), roster.GrantChange{Site: "mal", Add: []sites.Grant{sites.Relay}})
	testbed.Must(t, err)
	f.eu.accept(t, f.asia)
	alias := f.impostor(t, "alias")
	f.eu.stop() // Site us is to learn of the alias from mal.
	f.mal.forge(t, alias.asMember(t, "mal"))
	nimbustest.Until(t, "us knows the alias", func() bool { return f.us.members(t)["alias"].Name != "" })
	f.eu.start(t, nil)
	f.eu.awaitPeers(t, "alias", "asia", "mal", "us")

	f.eu.remove(t, "mal")
	f.eu.awaitRefusal(t, func() bool { return f.eu.members(t)["alias"].Name != "" }, "site us", "alias", "removed")
	f.eu.awaitPeers(t, "asia", "us")
	if !f.eu.hasEvent(t, cluster.SiteRemoved, "mal", "alias") {
		t.Error("no event names the sites that were removed")
	}
}

func TestAPeerCannotBringARemovedSiteBack(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	f.eu.remove(t, "us")
	f.mal.forge(t, f.us.asMember(t, "mal"))
	f.eu.awaitRefusal(t, func() bool { return f.eu.members(t)["us"].Name != "" }, "site mal", "us", "removed")
}

func TestTheDialsOfARemovedSiteLeaveOneEvent(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu := startAlone(t, "eu")
	us := startAlone(t, "us")
	testbed.Must(t, us.join(t, eu.invite(t, time.Hour)))
	eu.awaitPeers(t, "us")
	us.awaitPeers(t, "eu")
	eu.remove(t, "us")
	const refusal = "refused a connection"
	nimbustest.Until(t, "the event", func() bool { return eu.hasEvent(t, cluster.SiteRefused, refusal, "site us") })

	eu.gateway.noteUnknownSite([]string{"us"})
	eu.gateway.noteUnknownSite([]string{"unheard-of"})
	eu.gateway.announce("", roster.Notice{Kind: roster.Refused, Why: "the end of the queue"})
	nimbustest.Until(t, "all events", func() bool { return eu.hasEvent(t, cluster.SiteRefused, "the end of the queue") })
	events, err := eu.State.Events(t.Context())
	testbed.Must(t, err)
	events = slices.DeleteFunc(events, func(e cluster.Event) bool { return !strings.Contains(e.Why, refusal) })
	if len(events) != 1 {
		t.Errorf("the events are %+v", events)
	}
}

func TestOnePeerCannotFillTheRoster(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	var crowd []roster.Member
	for i := range 240 {
		m := f.mal.asMember(t, "mal")
		m.Name = fmt.Sprint("crowd", i)
		m.Addresses = nil
		crowd = append(crowd, m)
	}
	f.mal.forge(t, crowd...)
	f.eu.awaitRefusal(t, func() bool { return len(f.eu.members(t)) > 100 }, "site mal", "too many")
	late := startAlone(t, "late")
	testbed.Must(t, late.join(t, f.us.invite(t, time.Hour)))
	nimbustest.Until(t, "a site that us introduces", func() bool { return f.eu.members(t)["late"].Name != "" })

	// Site eu passes the crowd on, and must still be able to introduce its own guests.
	f.us.awaitRefusal(t, func() bool { return len(f.us.members(t)) > 100 }, "site eu", "too many")
	testbed.Must(t, startAlone(t, "later").join(t, f.eu.invite(t, time.Hour)))
	nimbustest.Until(t, "a site that eu introduces", func() bool { return f.us.members(t)["later"].Name != "" })
}

// The gateway cannot read its topologies while one of their records is damaged.
func TestAMemberIsKeptWhileTheTopologiesAreUnread(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	f := startFourSites(t, "")
	f.eu.accept(t, f.asia)
	nimbustest.Submit(t, f.eu.Client(t), "words", config.Conf{config.GustTopologySites: map[string]any{"count": "asia"}}, nimbustest.WordCount(1, 1, 1))
	f.eu.stop()
	const damaged = "/gust-spans/damaged"
	nodes := f.eu.State.Nodes()
	testbed.Must(t, nodes.Multi(&zk.CreateRequest{Path: nodes.Root() + damaged, Data: []byte("x"), Acl: nodes.ACL()}))
	core, logs := observer.New(zap.ErrorLevel)
	f.eu.Log = zap.New(core)
	accepted := f.eu.members(t)["asia"].Certificate
	f.mal.forge(t, f.impostor(t, "asia").asMember(t, "mal"))
	f.eu.start(t, nil)
	isReplaced := func() bool { return f.eu.members(t)["asia"].Certificate != accepted }
	nimbustest.Until(t, "two failed readings", func() bool {
		return isReplaced() || logs.FilterMessageSnippet("cannot read the multi-site topologies").Len() > 1
	})
	if isReplaced() {
		t.Fatal("the member has been replaced")
	}
	testbed.Must(t, nodes.Multi(&zk.DeleteRequest{Path: nodes.Root() + damaged, Version: -1}))
	f.eu.awaitRefusal(t, isReplaced, "site mal", "asia", "another certificate")
}

func TestAnUnacceptedSiteGetsNoListOfPeers(t *testing.T) {
	t.Parallel()
	listed := digested[roster.Introductions]{value: roster.Introductions{Members: []roster.Member{{Name: "us"}}}}
	a := acquaintance{Snapshot: &roster.Snapshot{}, peers: map[string]sites.Peer{"mal": {Unaccepted: true}, "asia": {}}, toListed: listed}
	for peer, want := range map[string]int{"mal": 0, "removed": 0, "asia": 1} {
		if got := len(a.introductionsFor(peer).value.Members); got != want {
			t.Errorf("%s learns of %d sites, want %d", peer, got, want)
		}
	}
}
