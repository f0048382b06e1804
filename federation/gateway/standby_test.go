// SPDX-License-Identifier: Apache-2.0

// This file tests a site with two gateways, which have a directory and a loopback address each.

package gateway

import (
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/extension"
)

const hostA, hostB = "127.0.0.1", "127.0.0.2"

// startOn starts the site's gateway on one of the two hosts. That of hostA has the directory of the site's only gateway.
func (s *site) startOn(t *testing.T, host string) *site {
	t.Helper()
	one := &site{Site: s.Site}
	one.start(t, func(cfg *Config) {
		cfg.Election = ElectionConfig{Hosts: []string{hostA, hostB}, Host: host, Timeout: maxElectionTimeout}
		cfg.Bind, cfg.Streams.Listen = host, host+":0"
		if host != hostA {
			cfg.Dir, cfg.Streams.Dir = filepath.Join(s.Dir, host, "gateway"), filepath.Join(s.Dir, host, "streams")
		}
	})
	return one
}

// awaitRole waits until the gateway is active and returns the Gateway of its term, or until it is a standby.
func (s *site) awaitRole(t *testing.T, role string) (active *Gateway) {
	t.Helper()
	nimbustest.Until(t, "the role "+role, func() bool {
		active = s.gateway.candidate.active()
		return s.gateway.Started() && (active != nil) == (role == roleActive)
	})
	if standby := s.gateway.MetricsSnapshot().Standby; standby != (role == roleStandby) {
		t.Errorf("in the role %s, the metrics say that it is a standby: %t", role, standby)
	}
	return active
}

func (s *site) awaitEvent(t *testing.T, text string) {
	t.Helper()
	nimbustest.Until(t, "the event "+text, func() bool {
		events, err := s.State.Events(t.Context())
		return err == nil && strings.Contains(fmt.Sprint(events), text)
	})
}

func notes() query.Definition {
	return query.Definition{Schema: query.Schema{{Name: "n", Type: query.Int}}, RetainMB: 1}
}

// publish adds a row to the stream "notes" as soon as that is possible.
func publish(t *testing.T, c *stream.Client, n int) {
	t.Helper()
	var p *stream.Publisher
	nimbustest.Until(t, "a publisher", func() bool {
		p, _ = c.Publish(t.Context(), "notes")
		return p != nil
	})
	defer p.Close()
	_, err := p.Add(n)
	testbed.Must(t, err, p.Flush(t.Context()))
}

// withNotes returns two sites. The only gateway of eu is stopped, and has the stream "notes" with one row, which us may read.
func withNotes(t *testing.T) (eu, us *site, client *stream.Client) {
	t.Helper()
	eu, us = startPair(t, "run")
	client = stream.NewClient(eu.Conf)
	nimbustest.Until(t, "the stream", func() bool { return client.Create(t.Context(), "notes", notes()) == nil })
	testbed.Must(t, client.Grant(t.Context(), "notes", query.Grant{Site: "us", Fields: []string{"n"}}))
	publish(t, client, 1)
	eu.stop()
	return eu, us, client
}

// failOver starts both gateways, and lets the second take over without its mirror of the stream.
func (s *site) failOver(t *testing.T) (first *Gateway, second *site) {
	t.Helper()
	second = s.startOn(t, hostB) // it has no data, so it must not be the first to be elected
	a := s.startOn(t, hostA)
	first = a.awaitRole(t, roleActive)
	nimbustest.Until(t, "the standby, and the record of the stream", func() bool {
		var recorded struct{ Streams map[string]any }
		testbed.Must(t, first.siteStore.StreamLedger(sitestore.GatewayID{}).Read(t.Context(), &recorded))
		return first.gatewayStatus()[1].Role == roleStandby && len(recorded.Streams) == 1
	})
	second.stop()
	a.stop()
	testbed.Must(t, os.RemoveAll(second.gateway.cfg.Streams.Dir))
	second = s.startOn(t, hostB)
	second.awaitRole(t, roleActive)
	s.awaitEvent(t, "has replaced the one on "+hostA)
	nimbustest.Until(t, "the missing stream", func() bool { return len(second.gateway.candidate.active().gatewayStatus()[0].Streams) == 1 })
	return first, second
}

func TestAStandbyGatewayTakesOver(t *testing.T) {
	t.Parallel()
	eu, us, client := withNotes(t)
	ctx, machine := t.Context(), eu.Supervisor(t, "e", 6700)
	id := eu.submit(t, 1)
	nimbustest.Until(t, "an assignment", func() bool { return machine.Executors(id) > 0 })
	before := machine.Pushed()[id]
	replaced, _ := eu.failOver(t)

	t.Log("workers are pointed at the new gateway under another node, and keep their executors")
	nimbustest.Until(t, "the new host", func() bool { return machine.Pushed()[id].NodeHost["site:us@"+hostB] == hostB })
	if after := machine.Pushed()[id]; fmt.Sprint(after.ExecutorStartTimeSecs) != fmt.Sprint(before.ExecutorStartTimeSecs) {
		t.Errorf("the executors were restarted: %v, then %v", before, after)
	}

	t.Log("the replaced gateway can change nothing")
	if err := replaced.siteStore.SetReport(ctx, sitestore.Report{}); !errors.Is(err, sitestore.ErrTermEnded) {
		t.Errorf("its report: %v", err)
	}
	for _, err := range []error{
		replaced.withNimbus(ctx, func(n localNimbus) error { return n.applyStep(ctx, multisite.Step{Do: multisite.RecordNotice}) }),
		replaced.requestSlide(ctx, multisite.Slide{Topology: id, From: "us", To: "eu"}),
	} {
		if extension.CodeOf(err) != extension.Denied {
			t.Errorf("its call of Nimbus: %v", err)
		}
	}

	t.Log("the stream is unavailable, and its name stays taken")
	remote := stream.NewClient(us.Conf).Subscribe("eu/notes", stream.Subscription{})
	defer remote.Close()
	nimbustest.Until(t, "an error that is no refusal", func() bool {
		_, err := remote.Next(ctx, 10)
		return !stream.Refused(err) && strings.Contains(fmt.Sprint(err), "unavailable until another gateway")
	})
	nimbustest.Until(t, "the name to be taken", func() bool {
		return strings.Contains(fmt.Sprint(client.Create(ctx, "notes", notes())), "lies on the disk of the gateway on "+hostA)
	})

	t.Log("the first gateway returns as a standby, and the stream continues with its next row")
	eu.startOn(t, hostA).awaitRole(t, roleStandby)
	eu.awaitEvent(t, "has handed over the named stream notes")
	publish(t, client, 2)
	var rows [][]any
	nimbustest.Until(t, "both rows", func() bool {
		d, _ := remote.Next(ctx, 10)
		rows = append(rows, d.Rows...)
		return d.Cursor.Row >= 2
	})
	if fmt.Sprint(rows) != "[[1] [2]]" {
		t.Errorf("rows: %v", rows)
	}
}

func TestAForgottenStreamDoesNotComeBack(t *testing.T) {
	t.Parallel()
	eu, _, client := withNotes(t)
	_, second := eu.failOver(t)
	var forgotten Forgotten
	nimbustest.Until(t, "the command to succeed", func() bool {
		forgotten, _ = Forget(t.Context(), eu.State, hostA)
		return len(forgotten.Streams) > 0
	})
	if _, err := Forget(t.Context(), eu.State, hostA); forgotten.String() != "the named stream notes" || err == nil {
		t.Errorf("gave up %s, and then %v", forgotten, err)
	}
	second.stop()
	eu.startOn(t, hostA).awaitRole(t, roleActive)
	var streams []query.Status
	nimbustest.Until(t, "the list of streams", func() (listed bool) {
		streams, _ = client.List(t.Context(), "")
		return streams != nil
	})
	if kept, _ := filepath.Glob(filepath.Join(eu.Dir, "local", "streams", "_notes.*", "terms")); len(streams) != 0 || len(kept) != 1 {
		t.Errorf("the site has the streams %v, and has set aside %v", streams, kept)
	}
}

func TestASiteThatElectsRefusesOtherGatewaysAndCallers(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t)
	eu.stop()
	a := eu.startOn(t, hostA)
	a.awaitRole(t, roleActive)
	active, err := sitestore.New(eu.State).ActiveGateway(t.Context())
	testbed.Must(t, err)
	for i := range 3 * maxUnauthenticated {
		conn, err := net.Dial("tcp", fmt.Sprint(hostA, ":", active.Port))
		testbed.Must(t, err)
		t.Cleanup(func() { _ = conn.Close() })
		_, _ = io.WriteString(conn, strings.Repeat("\x7f\xff", i%3*20))
	}
	nimbustest.Until(t, "the refusal of an unknown request", func() bool {
		_, err := dialSite(t.Context(), sitestore.New(eu.State), nil, active, siteRequest{Do: "other"})
		return strings.Contains(fmt.Sprint(err), "unknown request")
	})

	mirror := siteRequest{Do: doMirror, From: sitestore.GatewayID{Host: hostB, Disk: "b"}, Term: active.Term}
	if _, err := dialSite(t.Context(), sitestore.New(us.State), nil, active, mirror); err == nil {
		t.Error("a caller with the key of another site may mirror the gateway")
	}
	mirror.Term--
	nimbustest.Until(t, "the refusal of another term", func() bool {
		_, err := dialSite(t.Context(), sitestore.New(eu.State), nil, active, mirror)
		return strings.Contains(fmt.Sprint(err), "another term")
	})

	cfg := a.gateway.cfg
	cfg.Election, cfg.Dir = ElectionConfig{}, t.TempDir()
	nimbustest.Until(t, "the refusal of a gateway without the list", func() bool {
		return strings.Contains(fmt.Sprint(New(cfg, a.gateway.Deps).Run(t.Context())), config.GustGatewayHosts)
	})
}

func TestOnlyOneGatewayWinsAnElection(t *testing.T) {
	t.Parallel()
	ctx, store := t.Context(), sitestore.New(nimbustest.Start(t, nimbustest.Options{Quiet: true}).State)
	for term := uint64(1); term <= 2; term++ {
		previous, err := store.ActiveGateway(ctx)
		testbed.Must(t, err, store.BeginTerm(ctx, previous, sitestore.ActiveGateway{Term: term}, term > 1), store.During(term).SetReplicaStorePort(ctx, int(term)))
		if store.BeginTerm(ctx, previous, sitestore.ActiveGateway{Term: 9}, false) == nil {
			t.Errorf("a second gateway has won the election of term %d", term)
		}
	}
	lasts, err := store.TermLasts(ctx, 1)
	late := store.During(1).SetReplicaStorePort(ctx, 1)
	if port, _ := store.ReplicaStorePort(ctx); err != nil || lasts || !errors.Is(late, sitestore.ErrTermEnded) || port != 2 {
		t.Errorf("the first term lasts: %t (%v); its write: %v; port: %d", lasts, err, late, port)
	}
}

func TestAGatewayFindsItselfInTheList(t *testing.T) {
	for _, c := range []struct {
		conf       config.Conf
		bind, want string
	}{
		{nil, "", "gw2 <nil>"},
		{nil, "10.0.0.1", "10.0.0.1 <nil>"},
		{config.Conf{config.StormLocalHostname: "gw3"}, "0.0.0.0", "this machine is called gw3"},
		{config.Conf{config.GustGatewayHost: "gw2"}, "", "remove the latter"},
		{config.Conf{config.GustGatewayFailoverSecs: int64(1)}, "", "from 4 to 40"},
		{config.Conf{config.GustGatewayHosts: []any{"gw2", "gw2"}}, "", "twice"},
	} {
		base := config.Conf{config.GustGatewayHosts: []any{"10.0.0.1", "gw2"}, config.StormLocalHostname: "GW2", config.GustGatewayFailoverSecs: int64(6)}
		if cfg, err := electionFrom(config.Merge(base, c.conf), c.bind); !strings.Contains(fmt.Sprint(cfg.Host, " ", err), c.want) {
			t.Errorf("%s: %+v, %v", c.want, cfg, err)
		}
	}
}

func TestADamagedDiskFileIsNotReplaced(t *testing.T) {
	dir := t.TempDir()
	first, err := openDisk(dir)
	again, err2 := openDisk(dir)
	testbed.Must(t, err, err2)
	if first.ID == "" || again != first {
		t.Errorf("%+v, then %+v", first, again)
	}
	for _, text := range []string{"", `{"version":1,"id":"A`, `{"version":2,"id":"A"}`, `{"version":1}`} {
		testbed.Must(t, os.WriteFile(filepath.Join(dir, diskFile), []byte(text), 0o600))
		if _, err := openDisk(dir); !strings.Contains(fmt.Sprint(err), diskFile) {
			t.Errorf("%q: %v", text, err)
		}
	}
}

func TestASlideOutlastsTheNimbusOfAMember(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	id := eu.submit(t, 1)
	us.openState(t, id, "count")
	nimbustest.Until(t, "the state to be known", func() bool { return len(eu.awaitSitePart(t, id).Keyed["us"]) > 0 })
	us.StopNimbus()
	r := multisite.Slide{Topology: id, Component: "count", Tasks: 1, To: "eu", Request: "once"}
	slid, err := multisite.SlideCall().Ask(t.Context(), eu.Client(t), r)
	testbed.Must(t, err)

	// The member has seen the announcement and failed to store it, and must not report that as a refusal.
	var refused string
	nimbustest.Until(t, "us to see the announcement", func() bool {
		us.gateway.mu.Lock()
		defer us.gateway.mu.Unlock()
		refused = us.gateway.refused["eu"][id]
		return us.gateway.peerViews["eu"].Placements[id].Number >= slid.Placement.Number
	})
	if refused != "" {
		t.Errorf("us refuses: %s", refused)
	}
	eu.StopNimbus()
	eu.StartNimbus(t, nil)
	again, err := multisite.SlideCall().Ask(t.Context(), eu.Client(t), r)
	testbed.Must(t, err)
	if again.Placement.Version() != slid.Placement.Version() {
		t.Errorf("a repeated request leads to placement %s after %s", again.Placement.Version(), slid.Placement.Version())
	}
}

func TestASitePartDoesNotWaitForTheNimbusesOfItsHome(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{
		config.GustTopologySites:           map[string]any{"count": "us"},
		config.TopologyMinReplicationCount: int64(2), config.TopologyMaxReplicationWaitTimeSec: int64(1),
	}, nimbustest.WordCount(1, 1, 1))
	us.awaitSitePart(t, id)
	eu.awaitEvent(t, "its blobs were on 1 of 2 Nimbuses")
	if events, err := us.State.Events(t.Context()); err != nil || strings.Contains(fmt.Sprint(events), "its blobs were on") {
		t.Errorf("the events of us are %v, %v", events, err)
	}
}
