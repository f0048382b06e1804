// SPDX-License-Identifier: Apache-2.0

// This file tests targets that cannot accept a slide, names that are qualified with a site, the hidden spout, and a site that
// returns with a topology that has been replaced.

package gateway

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestNoTaskStopsBeforeItsTargetCanRunIt(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us := startPair(t, "run")
	ctx, inEU := t.Context(), eu.Supervisor(t, "e", 6700)
	nimbustest.Submit(t, us.Client(t), "words", nil, nimbustest.WordCount(1, 1, 1))
	id := nimbustest.Submit(t, eu.Client(t), "words", config.Conf{config.GustTopologySites: map[string]any{"*": "eu"}}, nimbustest.WordCount(1, 1, 1))
	r := multisite.Slide{Topology: "eu/words", Component: "eu/count", To: "us", DryRun: true}
	nimbustest.Until(t, "the terms of us", func() bool { return eu.gateway.requestSlide(ctx, r) == nil })
	r.DryRun = false
	stays := func(why string) {
		t.Helper()
		err := eu.gateway.requestSlide(ctx, r)
		record, err2 := sitestore.New(eu.State).Topology(ctx, id)
		testbed.Must(t, err2)
		if !strings.Contains(fmt.Sprint(err), why) || record.Plan.Placement.Runs("us") {
			t.Fatalf("%s: %v, with %+v", why, err, record.Plan.Placement)
		}
		if inEU.Executors(id) != 4 {
			t.Fatalf("%s: %v, with %+v", why, err, record.Plan.Placement)
		}
	}
	stays("already alive")

	testbed.Must(t, us.Client(t).KillTopologyWithOpts(ctx, "us/words", &storm.KillOptions{WaitSecs: new(int32)}))
	nimbustest.Until(t, "us to take it back", func() bool {
		return eu.gateway.requestSlide(ctx, multisite.Slide{Topology: id, From: "eu", To: "us", DryRun: true}) == nil
	})
	stays("no free slot")

	inUS := us.Supervisor(t, "u", 6700)
	testbed.Must(t, eu.gateway.requestSlide(ctx, r))
	nimbustest.Until(t, "a counter and an acker in us", func() bool { return inEU.Executors(id) == 3 && inUS.Executors(id) == 2 })
	r.Component, r.To = "us/split", "eu"
	eu.requireRefusal(t, r, "no such task")
	for component, want := range map[string]string{"us/count": "site us moves its own tasks", "eu/count": `runs no component "count"`} {
		if _, err := move.Ask(ctx, eu.Client(t), move.Request{Topology: "eu/words", Component: component}); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("move %s: %v", component, err)
		}
	}
}

func TestASiteThatReturnsWithAnOldTopologyTakesTheNewOne(t *testing.T) {
	t.Parallel()
	eu, us := startPair(t, "run")
	old := eu.submit(t, 1)
	us.awaitSitePart(t, old)
	us.stop()
	testbed.Must(t, eu.Client(t).KillTopologyWithOpts(t.Context(), "words", &storm.KillOptions{WaitSecs: new(int32)}))
	home := eu.Client(t)
	nimbustest.Until(t, "the name is free", func() bool {
		free, err := home.IsTopologyNameAllowed(t.Context(), "words")
		return err == nil && free
	})
	next := eu.submit(t, 1)
	us.start(t, nil)
	us.awaitStatus(t, old, 0)
	us.awaitStatus(t, next, storm.TopologyStatus_ACTIVE)
}

func TestTheBordersSpoutIsInNoList(t *testing.T) {
	t.Parallel()
	eu, _ := startPair(t, "run")
	machine, ctx, home := eu.Supervisor(t, "e", 6700), t.Context(), eu.Client(t)
	id := eu.submit(t, 1)
	nimbustest.Until(t, "executors", func() bool { return machine.Executors(id) > 0 })
	user, err := home.GetUserTopology(ctx, id)
	info, err2 := home.GetTopologyInfoByName(ctx, "eu/words")
	page, err3 := home.GetTopologyPageInfo(ctx, id, ":all-time", true)
	testbed.Must(t, err, err2, err3)
	for _, list := range []any{user.Spouts, info.Executors, page.IDToSpoutAggStats, info.Errors} {
		if text := fmt.Sprint(list); strings.Contains(text, topology.BorderID) || !strings.Contains(text, "spout") {
			t.Errorf("%T: %s", list, text)
		}
	}
}

func TestNoTaskSlidesToASiteThatLacksItsMemory(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	eu, us := startPairWith(t, func(name string, conf config.Conf, peer map[string]any) {
		if peer["may"] = []any{"run"}; name == "us" {
			conf[config.StormScheduler] = "org.apache.storm.scheduler.resource.ResourceAwareScheduler"
		}
	})
	eu.Supervisor(t, "e", 6700)
	us.Supervisor(t, "u", 6700)
	conf := config.Conf{config.GustTopologySites: map[string]any{"*": "eu"}, config.TopologyComponentResourcesOffheapMemoryMb: int64(5000)}
	conf[config.TopologyWorkerMaxHeapSizeMb] = int64(6000)
	nimbustest.Submit(t, eu.Client(t), "words", conf, nimbustest.WordCount(1, 1, 1))
	r := multisite.Slide{Topology: "words", Component: "count", To: "us", DryRun: true}
	nimbustest.Until(t, "the terms of us", func() bool { return eu.gateway.requestSlide(t.Context(), r) == nil })
	r.DryRun = false
	if err := eu.gateway.requestSlide(t.Context(), r); !strings.Contains(fmt.Sprint(err), "has 4096 MB of memory left, and the tasks request 5128 MB") {
		t.Errorf("the slide gives %v", err)
	}
}
