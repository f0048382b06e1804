// SPDX-License-Identifier: Apache-2.0

// This file tests multi-site topologies between two real Nimbuses and their gateways, and has the helpers that start such
// sites.

package gateway

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/roster"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/security/audit"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

type site struct {
	*nimbustest.Site
	gateway *Gateway
	stop    func()
	// files is passed to the next gateway that starts.
	files roster.Files
}

// startPair starts the sites eu and us. Each gives the other the same grants and a quota of two workers.
func startPair(t *testing.T, grants ...any) (eu, us *site) {
	t.Helper()
	return startPairWithQuota(t, 2, grants...)
}

func startPairWithQuota(t *testing.T, workers int64, grants ...any) (eu, us *site) {
	t.Helper()
	return startPairWith(t, func(_ string, _ config.Conf, peer map[string]any) { peer["may"], peer["workers"] = grants, workers })
}

// startPairWith lets tune change the conf of each site, and its entry for the other.
func startPairWith(t *testing.T, tune func(name string, conf config.Conf, peer map[string]any)) (eu, us *site) {
	t.Helper()
	dir, names, both := t.TempDir(), []string{"eu", "us"}, [2]*site{}
	ports, err := testbed.Ports(4)
	testbed.Must(t, err, sites.NewIdentity(dir, "eu"), sites.NewIdentity(dir, "us"))
	for i, name := range names {
		own, key := sites.Files(dir, name)
		other, _ := sites.Files(dir, names[1-i])
		peer := map[string]any{"name": names[1-i], "address": fmt.Sprint("127.0.0.1:", ports[1-i]), "certificate": other, "mb": int64(3)}
		conf := config.Conf{
			config.GustSiteName: name, config.GustSiteCertificate: own, config.GustSiteKey: key, "only.in." + name: "x",
			config.GustFederationPort: int64(ports[i]), config.GustGatewayPorts: []any{int64(ports[2+i]), int64(ports[2+i])},
			config.NimbusTopologyBlobstoreDeletionDelayMs: int64(0), config.NimbusMonitorFreqSecs: int64(1),
			config.GustFederationLabels: map[string]any{"far": []any{names[1-i]}},
			config.GustFederationPeers:  []any{peer},
		}
		tune(name, conf, peer)
		both[i] = &site{Site: nimbustest.Start(t, nimbustest.Options{Quiet: true, Conf: conf})}
		both[i].start(t, nil)
	}
	// Without this wait, a site report that lists a member as unreachable could be written, and would be valid for 2 s.
	nimbustest.Until(t, "the sites to meet", func() bool { return both[0].gateway.mesh.Status()[0].Up && both[1].gateway.mesh.Status()[0].Up })
	return both[0], both[1]
}

func (s *site) start(t *testing.T, tune func(*Config)) {
	t.Helper()
	cfg, err := ConfigFrom(s.Conf, s.Dir, nimbustest.Host)
	testbed.Must(t, err)
	if tune != nil {
		tune(&cfg)
	}
	identity, err := sites.LoadIdentity(cfg.Site)
	testbed.Must(t, err)
	seeds := leader.Config{Seeds: []string{s.Addr()}}
	trail, err := audit.Open(s.Conf, "gateway", s.Dir, s.Log)
	testbed.Must(t, err)
	t.Cleanup(func() { testbed.Must(t, trail.Close()) })
	dial := func(ctx context.Context) (*leader.Nimbus, error) { return leader.Dial(ctx, seeds) }
	s.gateway = New(cfg, Deps{Identity: identity, Cluster: s.State, Log: s.Log, Audit: trail, ConfFiles: s.files, Nimbus: dial})
	g := s.gateway
	s.stop = nimbustest.Background(t, "gateway", func(ctx context.Context) error {
		if err := g.Run(ctx); ctx.Err() == nil {
			return err
		}
		return nil
	})
}

func (s *site) submit(t *testing.T, workersInUS int64) string {
	t.Helper()
	return nimbustest.Submit(t, s.Client(t), "words", config.Conf{
		config.GustTopologySites: map[string]any{"split": []any{"eu", "us"}, "count": "us"}, config.GustTopologySiteWorkers: map[string]any{"us": workersInUS},
	}, nimbustest.WordCount(1, 2, 4))
}

// awaitStatus waits until a topology has the given status. A status of 0 waits until it is removed.
func (s *site) awaitStatus(t *testing.T, id string, want storm.TopologyStatus) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprint("status ", want), func() bool {
		base, err := s.State.Storm(t.Context(), id)
		testbed.Must(t, err)
		return base == nil && want == 0 || base != nil && base.Status == want
	})
}

// awaitFlowReason waits until a flow in the site's report has the given reason.
func (s *site) awaitFlowReason(t *testing.T, why string) {
	t.Helper()
	nimbustest.Until(t, why, func() bool { return strings.Contains(fmt.Sprint(s.gateway.report().Flows), why) })
}

func TestASiteThatWasAwayCatchesUp(t *testing.T) {
	eu, us := startPair(t, "run", "steer")
	ctx, home, machine := t.Context(), eu.Client(t), us.Supervisor(t, "m", 6700, 6701)
	id := eu.submit(t, 2)
	nimbustest.Until(t, "an acker, a splitter and four counters", func() bool { return machine.Executors(id) == 6 })
	conf, err := us.Client(t).GetTopologyConf(ctx, id)
	testbed.Must(t, err)
	if strings.Contains(conf, "only.in.eu") || strings.Contains(conf, eu.Dir) {
		t.Errorf("conf in us: %s", conf)
	}
	if !strings.Contains(conf, "only.in.us") {
		t.Errorf("conf in us: %s", conf)
	}
	us.stop()
	us.StopNimbus()
	levels := &storm.LogConfig{NamedLoggerLevel: map[string]*storm.LogLevel{"ROOT": {Action: storm.LogLevelAction_UPDATE, TargetLogLevel: new("DEBUG")}}}
	testbed.Must(t, home.Deactivate(ctx, "words"), home.SetLogConfig(ctx, id, levels),
		home.Rebalance(ctx, "words", &storm.RebalanceOptions{WaitSecs: new(int32), NumExecutors: map[string]int32{"count": 1, "split": 1}}))
	us.StartNimbus(t, nil)
	us.start(t, nil)
	nimbustest.Until(t, "one counter", func() bool { return machine.Executors(id) == 3 })
	us.awaitStatus(t, id, storm.TopologyStatus_INACTIVE)
	if a := machine.Pushed()[id]; len(a.ExecutorNodePort) != 6 || a.NodeHost["site:eu"] == "" {
		t.Errorf("the border's spout, the spout and a splitter belong at the gateway: %v", a)
	}
	if got, err := us.State.LogConfig(ctx, id); err != nil || got == nil || got.NamedLoggerLevel["ROOT"] == nil {
		t.Errorf("levels: %v, %v", got, err)
	}
	testbed.Must(t, us.Client(t).KillTopologyWithOpts(ctx, "eu/words", &storm.KillOptions{WaitSecs: new(int32)}))
	eu.awaitStatus(t, id, 0)
	nimbustest.Until(t, "no record is left", func() bool {
		records, err := sitestore.New(us.State).Topologies(ctx)
		return err == nil && len(records) == 0
	})
}

func TestARebalanceNamesTheComponentOfOneSite(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	home, inEU, inUS := eu.Client(t), eu.Supervisor(t, "e", 6700), us.Supervisor(t, "u", 6700)
	id := nimbustest.Submit(t, home, "words", config.Conf{config.GustTopologySites: map[string]any{"count": []any{"eu", "us"}}}, nimbustest.WordCount(1, 1, 6))
	rebalance := func(key string, count int32) error {
		return home.Rebalance(t.Context(), "eu/words", &storm.RebalanceOptions{WaitSecs: new(int32), NumExecutors: map[string]int32{key: count}})
	}
	counters := func(ofEU, ofUS int) {
		nimbustest.Until(t, fmt.Sprint("counters: ", ofEU, ofUS), func() bool { return inEU.Executors(id) == 3+ofEU && inUS.Executors(id) == 1+ofUS })
		eu.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
	}
	counters(3, 3)
	for key, want := range map[string]string{"us/split": "runs no task", "us/cuont": "runs no task", "mars/count": "Invalid component", "us/count": "greater than 0"} {
		if err := rebalance(key, 0); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("%s: %v", key, err)
		}
	}
	testbed.Must(t, rebalance("us/count", 2))
	counters(3, 2)
	testbed.Must(t, rebalance("count", 2))
	counters(1, 1)
}

func TestASiteDoesOnlyWhatItGrants(t *testing.T) {
	eu, us := startPair(t, "run")
	ctx, now := t.Context(), &storm.KillOptions{WaitSecs: new(int32)}
	home := eu.Client(t)
	next := func() string {
		testbed.Must(t, eu.Client(t).KillTopologyWithOpts(ctx, "words", now))
		nimbustest.Until(t, "the name is free", func() bool {
			free, err := home.IsTopologyNameAllowed(ctx, "words")
			return err == nil && free
		})
		id := eu.submit(t, 1)
		us.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
		return id
	}
	id := eu.submit(t, 3)
	eu.awaitFlowReason(t, "which grants it 2")
	if _, err := multisite.SitePartCall().Ask(ctx, eu.Client(t), multisite.Proved[multisite.Addressee]{Request: multisite.Addressee{ID: id, Site: "us"}}); !strings.Contains(fmt.Sprint(err), "Only the site's gateway") {
		t.Errorf("a client asks for a site part: %v", err)
	}

	id = next()
	member := us.Client(t)
	nimbustest.Until(t, "Nimbus knows what it has stored", func() bool {
		summary, err := member.GetTopologySummaryByName(ctx, "words")
		return err == nil && summary.ID == id
	})
	testbed.Must(t, member.KillTopologyWithOpts(ctx, "words", now))
	eu.awaitFlowReason(t, "killed there")
	eu.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)

	id = next()
	us.stop()
	us.start(t, func(cfg *Config) {
		revoked := cfg.Site.Peers["eu"]
		revoked.Grants = nil
		cfg.Site.Peers["eu"] = revoked
	})
	us.awaitStatus(t, id, 0)
	eu.awaitFlowReason(t, "may not run")
}

func TestTasksSlideToANewSiteAndBack(t *testing.T) {
	eu, us := startPair(t, "run")
	inEU, inUS := eu.Supervisor(t, "e", 6700, 6701), us.Supervisor(t, "u", 6700, 6701)
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{
		config.GustTopologySites: map[string]any{"*": "eu"}, config.GustTopologySplitHeadroom: int64(2),
	}, nimbustest.WordCount(1, 1, 1))
	slide := func(r multisite.Slide) error {
		r.Topology = "eu/words"
		_, err := multisite.SlideCall().Ask(t.Context(), eu.Client(t), r)
		return err
	}
	have := func(ofEU, ofUS int) {
		nimbustest.Until(t, fmt.Sprint("executors: ", ofEU, ofUS), func() bool { return inEU.Executors(id) == ofEU && inUS.Executors(id) == ofUS })
	}
	nimbustest.Until(t, "the terms of us", func() bool {
		report, err := sitestore.New(eu.State).Report(t.Context())
		return err == nil && report.Terms["us"].Run
	})
	if err := slide(multisite.Slide{From: "eu", To: "mars"}); !strings.Contains(fmt.Sprint(err), "not a peer") {
		t.Errorf("to mars: %v", err)
	}
	testbed.Must(t, slide(multisite.Slide{From: "eu", To: "us", DryRun: true}), slide(multisite.Slide{Component: "count", Tasks: 1, To: "us"}))
	have(4, 2)
	testbed.Must(t, slide(multisite.Slide{From: "eu", To: "us"}))
	have(0, 4)
	eu.StopNimbus()
	eu.StartNimbus(t, nil)
	us.stop()
	testbed.Must(t, slide(multisite.Slide{From: "us", To: "eu"}))
	have(4, 4)
	us.start(t, nil)
	have(4, 0)
	nimbustest.Until(t, "us tells why", func() bool {
		events, err := us.State.Events(t.Context())
		return err == nil && strings.Contains(fmt.Sprint(events), "go to site us: an operator asked")
	})
}

func TestALeaseEndsASitePartUntilItsHomeIsBack(t *testing.T) {
	eu, us := startPair(t, "run", "steer")
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{
		config.GustTopologySites: map[string]any{"count": "@far"}, config.GustTopologyLeaseSecs: int64(1),
	}, nimbustest.WordCount(1, 1, 1))
	us.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
	eu.stop()
	us.awaitStatus(t, id, 0)
	eu.start(t, nil)
	us.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
	eu.awaitStatus(t, id, storm.TopologyStatus_ACTIVE)
}

func TestWhatCannotSpanSitesIsRefused(t *testing.T) {
	eu, _ := startPair(t)
	client := eu.Client(t)
	for _, c := range []struct{ conf, spout, want string }{
		{`{"cuont": "us"}`, "", "the components are count, split, spout"},
		{`{"count": "mars"}`, "", "names site mars"},
		{`{"count": "@edge"}`, "", "no label edge"},
		{`{"count": "../us"}`, "", "not a valid site name"},
		{`{"count": "us"}, "gust.shed": {"split/other": "oldest"}`, "", "has no stream other"},
		{`{"count": "us"}, "gust.shed": {"split": "some"}`, "", "not some"},
		{`{"count": []}`, "", "a list of sites"},
		{`{"spout": ["eu", "us", "asia"]}`, "", "2 tasks for 3 sites"},
		{`{"count": "us"}, "storm.messaging.netty.tls.enable": true`, "", "TLS settings of its own"},
		{`{"count": "us"}`, "$mastercoord-bg0", "Trident"},
	} {
		words := nimbustest.WordCount(2, 2, 2)
		if c.spout != "" {
			words.Spouts[c.spout] = words.Spouts["spout"]
		}
		err := client.SubmitTopology(t.Context(), "words", nimbustest.Upload(t, client), `{"gust.topology.sites": `+c.conf+"}", words)
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%s: %v", c.want, err)
		}
	}
}
