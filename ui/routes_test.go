// SPDX-License-Identifier: Apache-2.0

// This file asks every route of a server over a real cluster state. "go test -rewrite" writes testdata/routes.txt anew.

package ui

import (
	"fmt"
	"io"
	"maps"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"time"

	"github.com/cockroachdb/datadriven"
	"go.uber.org/goleak"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/federation/stream/query"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

const acl = "org.apache.storm.security.auth.authorizer.SimpleACLAuthorizer"

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

type bed struct {
	*Server
	tb       testing.TB
	site     *nimbustest.Site
	listener net.Listener
}

// start runs a server over a cluster state that nobody else writes to.
func start(tb testing.TB, timeout time.Duration) *bed {
	tb.Helper()
	site := nimbustest.Start(tb, nimbustest.Options{Quiet: true})
	site.StopNimbus()
	return serveSite(tb, site, config.Conf{config.GustSiteName: "eu"}, func(cfg *Config, _ *Deps) { cfg.HTTP.Timeout = timeout })
}

// serveSite runs a server whose conf is the site's with own laid over it. tune may be nil.
func serveSite(tb testing.TB, site *nimbustest.Site, own config.Conf, tune func(*Config, *Deps)) *bed {
	tb.Helper()
	cfg, err := ConfigFrom(config.Merge(site.Conf, own))
	testbed.Must(tb, err)
	cfg.HTTP.Port, cfg.HTTP.Timeout = 0, nimbustest.Limit
	deps := Deps{Nimbus: leader.Config{Seeds: []string{site.Addr()}}, Cluster: site.State, Log: site.Log}
	deps.Listeners, err = cfg.HTTP.Listen(tb.Context(), nimbustest.Host)
	testbed.Must(tb, err)
	if tune != nil {
		tune(&cfg, &deps)
	}
	s := New(cfg, deps)
	nimbustest.Background(tb, "ui", s.Run)
	return &bed{Server: s, tb: tb, site: site, listener: deps.Listeners.Plain}
}

// call asks on a new connection, as a page of another origin would.
func (b *bed) call(method, path string) (status int, body string) {
	b.tb.Helper()
	r, err := http.NewRequestWithContext(b.tb.Context(), method, "http://"+b.listener.Addr().String()+path, http.NoBody)
	testbed.Must(b.tb, err)
	r.Close = true
	r.Header.Set("Origin", "http://other.example")
	answer, err := (&http.Client{Timeout: nimbustest.Limit}).Do(r)
	testbed.Must(b.tb, err)
	text, err := io.ReadAll(answer.Body)
	testbed.Must(b.tb, err, answer.Body.Close())
	if h := answer.Header; h.Get("Access-Control-Allow-Origin") != "" || !strings.HasPrefix(h.Get("Content-Type"), "application/json") {
		b.tb.Errorf("%s %s has the headers %v", method, path, h)
	}
	return answer.StatusCode, string(text)
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	b, ctx := start(t, nimbustest.Limit), t.Context()
	for _, name := range []string{"words", "ü %41 <b>"} {
		testbed.Must(t, b.cluster.SetStorm(ctx, name+"-1-2", &storm.StormBase{Name: name, Status: storm.TopologyStatus_ACTIVE, Owner: new("alice")}))
	}
	shared := b.cluster.Batch()
	shared.SetStorm(ctx, "far-us-1-2", &storm.StormBase{Name: "far", Status: storm.TopologyStatus_ACTIVE})
	sitestore.SetTopology(shared, &multisite.Record{ID: "far-us-1-2", Home: "us"})
	testbed.Must(t, shared.Commit(ctx))
	slow := cluster.Event{
		Time: 2000, Kind: cluster.StragglerFound, Topology: "words-1-2", Supervisor: "s1", Host: "h1", Why: "a move helps",
		Straggler: &cluster.Straggler{Component: "count", FirstTask: 3, LastTask: 4, Port: 6700, Cause: "slow machine", Slower: 10, More: 1, Busy: 0.9},
	}
	testbed.Must(t, b.cluster.SetStragglers(ctx, []cluster.Event{slow, {Topology: "words-1-2"}}),
		b.cluster.AddEvents(ctx, []cluster.Event{slow, {Time: 3000, Kind: cluster.SupervisorLost, Supervisor: "s2"}}),
		statestore.New(b.cluster).SetInventory(ctx, "s1", statestore.Inventory{Host: "h1", Components: []statestore.StateComponent{
			{Topology: "words", Owner: "alice", Component: "count", Tasks: 2, Here: []int32{1}, Entries: 5, Bytes: 640, Opened: 1000},
			{Topology: "words", Owner: "bob", Component: "count", Tasks: 1, Here: []int32{0}},
		}}))
	testbed.Must(t, sitestore.New(b.cluster).SetStreams(ctx, []query.Status{{
		Name: "eu/trades", Schema: query.Schema{{Name: "price", Type: query.Float}}, RetainMB: 64, Published: 9, Retained: 9,
		Sent: 5, Shed: 4, Grants: []query.Grant{{Site: "us", Rate: 5}}, Subscribers: []query.Subscriber{{Site: "us", Done: 9}},
	}}))
	b.secret = []byte("the same in each run")
	unasked := b.routes()
	maps.DeleteFunc(unasked, func(_ string, r route) bool { return r.storm }) // TestStormRoutes in compat-tests/e2e/rest asks those
	for pattern := range b.monitorRoutes() {                                  // they need Nimbus: monitor_test.go
		delete(unasked, pattern)
	}
	for pattern := range b.logRoutes() { // and a logviewer: logs_test.go
		delete(unasked, pattern)
	}
	for pattern := range b.entryRoutes() { // and supervisors: TestStatesFromAClientMachine in cmd/gust
		delete(unasked, pattern)
	}
	for pattern := range b.operateRoutes() { // and Nimbus: operate_test.go
		delete(unasked, pattern)
	}
	datadriven.RunTest(t, "testdata/routes.txt", func(_ *testing.T, d *datadriven.TestData) string {
		_, pattern := b.handler().Handler(httptest.NewRequestWithContext(ctx, d.Cmd, d.Input, http.NoBody))
		delete(unasked, pattern)
		status, body := b.call(d.Cmd, d.Input)
		return fmt.Sprint(status, " ", body)
	})
	for pattern := range unasked {
		t.Errorf("testdata/routes.txt does not ask %s", pattern)
	}
}

func TestClusterStateAway(t *testing.T) {
	t.Parallel()
	b := start(t, 5*time.Second)
	b.site.StopZooKeeper()
	if status, body := b.call(http.MethodGet, "/api/v1/events"); status != http.StatusServiceUnavailable {
		t.Errorf("%d %s", status, body)
	}
	b.site.StartZooKeeper(t)
	nimbustest.Until(t, "it answers again", func() bool {
		status, _ := b.call(http.MethodGet, "/api/v1/events")
		return status == http.StatusOK
	})
}

func TestProtectionThatIsNotThereIsRefused(t *testing.T) {
	t.Parallel()
	for key, value := range (config.Conf{config.UiFilter: "a.b.Filter", config.UiHttpsPort: int64(8443), config.NimbusAuthorizer: acl}) {
		if _, err := ConfigFrom(config.Conf{key: value}); err == nil || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", key, err)
		}
	}
}
