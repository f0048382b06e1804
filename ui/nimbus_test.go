// SPDX-License-Identifier: Apache-2.0

// This file has Nimbuses that are dead, hang, or are not this gust's.

package ui

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/httpd"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/rpc"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestNimbusDiesAndReturns(t *testing.T) {
	t.Parallel()
	site, id := withWords(t, nil)
	b := serveSite(t, site, nil, nil)
	b.expect(http.StatusOK, id, "GET topology/summary")
	site.StopNimbus()
	site.StartNimbus(t, nil)
	b.expect(http.StatusOK, "success", "POST topology/"+id+"/deactivate") // the connection that was kept is dead
	site.StopNimbus()
	for _, request := range []string{"GET cluster/summary", "GET topology/" + id, "POST topology/" + id + "/activate"} {
		if status, body, header := b.do(request); status != http.StatusInternalServerError || header.Get(httpd.StatusHeader) != "503" ||
			!strings.Contains(body, "no answer from Nimbus") || !strings.Contains(body, site.Addr()) {
			t.Errorf("%s: %d %s %v", request, status, body, header)
		}
	}
	b.expect(http.StatusOK, "events", "GET events")
	site.StartNimbus(t, nil)
	b.expect(http.StatusOK, "INACTIVE", "GET topology/"+id)
}

// other is a Nimbus with a conf of the test's choice, which can hang.
type other struct {
	storm.Nimbus

	conf  string
	port  int
	hangs atomic.Bool
	// follows is the leader that it names, or nil if it leads.
	follows atomic.Pointer[other]
}

func (o *other) GetLeader(ctx context.Context) (*storm.NimbusSummary, error) {
	return &storm.NimbusSummary{Host: nimbustest.Host, Port: int32(cmp.Or(o.follows.Load(), o).port)}, o.hang(ctx)
}

func (o *other) hang(ctx context.Context) error {
	if o.hangs.Load() {
		<-ctx.Done()
	}
	return ctx.Err()
}

func (o *other) GetNimbusConf(ctx context.Context) (string, error) { return o.conf, o.hang(ctx) }

func (o *other) GetClusterInfo(ctx context.Context) (*storm.ClusterSummary, error) {
	return &storm.ClusterSummary{}, o.hang(ctx)
}

// GetTopologyPageInfo sets nothing that is optional.
func (o *other) GetTopologyPageInfo(_ context.Context, id, _ string, _ bool) (*storm.TopologyPageInfo, error) {
	return &storm.TopologyPageInfo{ID: id, TopologyConf: &o.conf, IDToBoltAggStats: map[string]*storm.ComponentAggregateStats{"b": {}}}, nil
}

func (o *other) GetUserTopology(context.Context, string) (*storm.StormTopology, error) {
	t := nimbustest.WordCount(1, 1, 1)
	for _, spout := range t.Spouts {
		spout.Common.JSONConf = new(`{"config.groupid": "readers", "config.topics": "t", "config.bootstrap.servers": "127.0.0.1:1"}`)
	}
	return t, nil
}

func startOther(t *testing.T, conf string) *other {
	t.Helper()
	o := &other{conf: conf}
	server := rpc.New(rpc.Config{Addr: nimbustest.Host + ":0", ShutdownGrace: time.Second}, storm.NewNimbusProcessor(o), zap.NewNop())
	addr, err := server.Listen()
	testbed.Must(t, err)
	tcp, _ := addr.(*net.TCPAddr)
	o.port = tcp.Port
	nimbustest.Background(t, "another nimbus", server.Run)
	return o
}

// serveOthers runs a server that never reaches the cluster state.
func serveOthers(t *testing.T, timeout time.Duration, seeds ...*other) *bed {
	t.Helper()
	site := &nimbustest.Site{Conf: config.Conf{config.UiDisableSpoutLagMonitoring: false}, Log: zap.NewNop()}
	return serveSite(t, site, nil, func(cfg *Config, deps *Deps) {
		cfg.HTTP.Timeout, deps.Nimbus.Seeds = timeout, nil
		for _, o := range seeds {
			deps.Nimbus.Seeds = append(deps.Nimbus.Seeds, net.JoinHostPort(nimbustest.Host, strconv.Itoa(o.port)))
		}
		deps.Connect = func(ctx context.Context) (*cluster.State, error) {
			<-ctx.Done()
			return nil, ctx.Err()
		}
	})
}

func TestNimbusHangs(t *testing.T) {
	t.Parallel()
	o := startOther(t, "{}")
	b := serveOthers(t, 2*time.Second, o)
	works := func() bool {
		status, _, _ := b.do("GET cluster/summary")
		return status == http.StatusOK
	}
	nimbustest.Until(t, "it answers", works)
	o.hangs.Store(true)
	var callers sync.WaitGroup
	for range maxCalls + 2 {
		callers.Go(func() { b.expect(http.StatusInternalServerError, "no answer from Nimbus", "GET cluster/configuration") })
		callers.Go(func() { b.expect(http.StatusInternalServerError, "no answer from Nimbus", "GET cluster/summary") })
	}
	callers.Wait()
	serveOthers(t, nimbustest.Limit, o, startOther(t, `{"second": 1}`)).expect(http.StatusOK, "second", "GET cluster/configuration")
	o.hangs.Store(false)
	nimbustest.Until(t, "it answers again", works)
}

func TestTheUIFollowsTheLeader(t *testing.T) {
	t.Parallel()
	first, second := startOther(t, `{"first": 1}`), startOther(t, `{"second": 1}`)
	second.follows.Store(first)
	b := serveOthers(t, nimbustest.Limit, second, first)
	b.expect(http.StatusOK, "first", "GET cluster/configuration")

	second.follows.Store(nil) // the former leader keeps answering on the open connection
	first.follows.Store(second)
	nimbustest.Until(t, "the answer of the new leader", func() bool {
		_, body, _ := b.do("GET cluster/configuration")
		return strings.Contains(body, "second")
	})

	second.hangs.Store(true) // the request is sent to a frozen leader, and still succeeds
	first.follows.Store(nil)
	b.expect(http.StatusOK, "first", "GET cluster/configuration")
}

func TestNimbusOfStormOrOlder(t *testing.T) {
	t.Parallel()
	stock := serveOthers(t, nimbustest.Limit, startOther(t, `{"db.password": "hunter2", "share": 1.0}`))
	stock.expect(http.StatusOK, `{"db.password":"*****","share":1.0}`, "GET cluster/configuration")
	stock.expect(http.StatusOK, `"configuration":{"db.password":"*****"`, "GET topology/t-1-1")
	stock.expect(http.StatusOK, `"spoutType":"KAFKA","errorInfo":"Unable to get offset lags for kafka. Reason: broker 127.0.0.1:1: `, "GET topology/t-1-1/lag")
	for pattern, route := range stock.routes() {
		if route.since != "" {
			stock.expect(http.StatusNotImplemented, "Nimbus is Apache Storm's", strings.NewReplacer("/api/v1/", "", "{", "", "}", "").Replace(pattern))
		}
	}
	older := serveOthers(t, nimbustest.Limit, startOther(t, `{"`+config.GustNimbusDetectionTimeoutSecs+`": 5}`))
	older.expect(http.StatusNotImplemented, "older gust", "GET sites")
}

// GetTopologyConf lets ann see every topology.
func (o *other) GetTopologyConf(ctx context.Context, _ string) (string, error) {
	return `{"topology.users": ["ann"]}`, o.hang(ctx)
}

// A stream asks for rights with a context of ten minutes, and keeps what it has learnt as long.
func TestRightsOfAStreamOutlastAHangingNimbus(t *testing.T) {
	t.Parallel()
	o := startOther(t, "{}")
	conf := config.Conf{config.UiFilter: "gust.ProxyHeader", config.NimbusAuthorizer: acl}
	b := serveSite(t, &nimbustest.Site{Conf: conf, Log: zap.NewNop()}, nil, func(cfg *Config, deps *Deps) {
		cfg.HTTP.Timeout, deps.Nimbus.Seeds = time.Second, []string{net.JoinHostPort(nimbustest.Host, strconv.Itoa(o.port))}
		deps.Cluster = &cluster.State{} // it is not read
	})
	ctx, cancel := context.WithTimeout(t.Context(), 2*nimbustest.Limit)
	defer cancel()
	r := httptest.NewRequestWithContext(ctx, http.MethodGet, "/", http.NoBody)
	r.RemoteAddr = "127.0.0.1:1"
	r.Header.Set(as, "ann")
	var seen func(string) bool
	b.cfg.HTTP.Login.Guard(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { seen = b.seen(r.Context()) })).ServeHTTP(httptest.NewRecorder(), r)
	nimbustest.Until(t, "there is a connection", func() bool { return seen("a-1-1") })
	o.hangs.Store(true)
	if seen("b-1-1") || ctx.Err() != nil {
		t.Fatal("it is seen, or the call has held one of the few connections for as long as a stream lasts")
	}
	o.hangs.Store(false)
	nimbustest.Until(t, "the doubt is forgotten", func() bool { return seen("b-1-1") })
}
