// SPDX-License-Identifier: Apache-2.0

// This file tests that each member shows the statistics of the whole topology.

package gateway

import (
	"encoding/json"
	"fmt"
	"math"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/ui"
)

// wordsInBoth runs a topology with the spout and a splitter in eu, and a splitter and four counters on two workers in us.
func wordsInBoth(t *testing.T) (eu, us *site, id string) {
	t.Helper()
	eu, us = startPair(t, "run")
	inEU, inUS := eu.Supervisor(t, "e", 6700), us.Supervisor(t, "u", 6710, 6711)
	id = eu.submit(t, 2)
	nimbustest.Until(t, "executors in both", func() bool { return inEU.Executors(id) == 3 && inUS.Executors(id) == 6 })
	return eu, us, id
}

func (s *site) page(t *testing.T, id string) *storm.TopologyPageInfo {
	t.Helper()
	nimbus, err := leader.Dial(t.Context(), leader.Config{Seeds: []string{s.Addr()}})
	testbed.Must(t, err)
	page, err := nimbus.GetTopologyPageInfo(t.Context(), id, ":all-time", false)
	testbed.Must(t, err, nimbus.Close())
	return page
}

func (s *site) awaitEmitted(t *testing.T, id string, want int64) {
	t.Helper()
	nimbustest.Until(t, fmt.Sprint(want, " emitted"), func() bool { return s.page(t, id).TopologyStats.WindowToEmitted["600"] == want })
}

func TestEachMemberShowsTheWholeTopology(t *testing.T) {
	testbed.Long(t)
	t.Parallel()
	eu, us, id := wordsInBoth(t)
	ctx := t.Context()
	eu.ReportStats(t, id, 1)
	us.ReportStats(t, id, 100)
	testbed.Must(t, us.State.AddError(ctx, id, "count", &storm.ErrorInfo{Error: "far away", ErrorTimeSecs: 7, Host: new("h"), Port: new(int32(6710))}, 10))
	for _, s := range []*site{eu, us} {
		s.awaitEmitted(t, id, 2*1+5*100)
		nimbustest.Until(t, "the error", func() bool { return s.page(t, id).IDToBoltAggStats["count"].GetLastError() != nil })
		page := s.page(t, id)
		if split := page.IDToBoltAggStats["split"]; split.SpecificStats.Bolt.GetExecuted() != 101 || split.CommonStats.GetNumExecutors() != 2 ||
			page.GetNumWorkers() != 3 || page.GetNumExecutors() != 9 || page.GetNumTasks() != 9 || page.TopologyStats.WindowToAcked["600"] != 1 {
			t.Errorf("page: %v", page)
		}
	}
	if last := eu.page(t, id).Workers[2]; last.GetSupervisorID() != "us/u" || last.GetPort() != 6711 || last.GetUptimeSecs() != 20 {
		t.Errorf("worker in us: %v", last)
	}
	count, err := eu.Client(t).GetComponentPageInfo(ctx, id, "count", "600", false)
	testbed.Must(t, err)
	if len(count.ExecStats) != 4 || len(count.GsidToInputStats) != 1 {
		t.Errorf("counters: %v", count)
	}
	if len(count.Errors) != 1 || count.Errors[0].Error != "far away" {
		t.Errorf("counters: %v", count)
	}

	// Unchanged statistics are confirmed, but neither sent nor stored again.
	stored, version, err := sitestore.New(eu.State).StatsSince(ctx, id, "us", 0)
	testbed.Must(t, err)
	now := time.Now().UnixMilli()
	nimbustest.Until(t, "a later answer from us", func() bool { return eu.gateway.stats.freshnessOf("us", id).Time > now })
	if _, later, err := sitestore.New(eu.State).StatsSince(ctx, id, "us", 0); later != version || err != nil {
		t.Errorf("stored again: %v", err)
	}
	testbed.Must(t, us.State.RemoveWorkerBeat(ctx, id, "u", 6711))
	var answer multisite.Stats
	nimbustest.Until(t, "another version", func() bool {
		stream, err := eu.gateway.mesh.Open(ctx, "us", statsKind, stored.Question(id), &answer)
		testbed.Must(t, err)
		stream.End()
		return answer.Version != stored.Version
	})
	if len(answer.Workers) != 2 || slices.ContainsFunc(answer.Workers, func(w multisite.SiteWorker) bool { return w.Beat != nil }) {
		t.Errorf("a heartbeat is sent twice: %v", answer)
	}
	if _, err := eu.gateway.mesh.Open(ctx, "us", statsKind, multisite.StatsQuestion{ID: "other"}, &answer); !strings.Contains(fmt.Sprint(err), "shares no topology") {
		t.Errorf("asked for another topology: %v", err)
	}

	// The statistics of an unreachable site are kept, even across a restart of Nimbus, and catch up when the site returns.
	us.ReportStats(t, id, 200)
	eu.awaitEmitted(t, id, 2*1+5*200)
	us.stop()
	us.ReportStats(t, id, 300)
	eu.StopNimbus()
	eu.StartNimbus(t, nil)
	eu.ReportStats(t, id, 2)
	eu.awaitEmitted(t, id, 2*2+5*200)
	us.start(t, nil)
	eu.awaitEmitted(t, id, 2*2+5*300)
}

func TestAPeerIsBelievedOnlyOfItsOwnTasks(t *testing.T) {
	t.Parallel()
	eu, us, id := wordsInBoth(t)
	ctx := t.Context()
	eu.ReportStats(t, id, 1)
	us.stop()
	s := eu.gateway.sharedWith("us")[0]
	counters, err := s.Plan.Component("count")
	spout, err2 := s.Plan.Component("spout")
	testbed.Must(t, err, err2)
	wild := statstest.Steady(false, math.MaxInt64, math.NaN())
	wild.Emitted["600"]["undeclared"] = 5
	beat, err := cluster.Encode(ctx, &storm.ClusterWorkerHeartbeat{UptimeSecs: -1, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{
		{TaskStart: counters.First, TaskEnd: counters.First}: wild, {TaskStart: counters.Last, TaskEnd: counters.Last}: wild,
		{TaskStart: spout.First, TaskEnd: spout.First}: statstest.Steady(true, 1000, 1),
	}})
	bomb, err2 := cluster.Pack(make([]byte, 65<<20))
	testbed.Must(t, err, err2)
	one := func(task int32) [2]int32 { return [2]int32{task, task} }
	eu.stop() // so that only the following is stored, without any gateway having validated it
	testbed.Must(t, sitestore.New(eu.State).SetStats(ctx, id, "us", multisite.Stats{
		Workers: []multisite.SiteWorker{
			{Host: "evil/<script>", Beat: beat, CPU: -5, Executors: [][2]int32{
				one(counters.First), one(counters.First), one(counters.Last), one(spout.First), one(0), one(9999), {math.MinInt32, math.MaxInt32},
			}},
			{Beat: bomb, Executors: [][2]int32{one(counters.First + 1)}},
		},
		Errors: map[string][]*storm.ErrorInfo{"spout": {{Error: "not its own"}}, "count": {nil, {Error: strings.Repeat("x", 1e6), ErrorTimeSecs: math.MaxInt32}}},
		Taken:  9000,
	}))
	page := eu.page(t, id)
	count, own := page.IDToBoltAggStats["count"], page.IDToSpoutAggStats["spout"]
	if own.CommonStats.GetEmitted() != 1 || own.LastError != nil || page.GetNumExecutors() != 3+3 {
		t.Errorf("us speaks for eu: %v of %d executors", own, page.GetNumExecutors())
	}
	if bolt := count.SpecificStats.Bolt; bolt.GetExecuted() != math.MaxInt64 || bolt.GetExecuteLatencyMs() != 0 || count.CommonStats.GetNumExecutors() != 2 ||
		len(count.LastError.Error) != 2000 || count.LastError.ErrorTimeSecs != 9 {
		t.Errorf("counters: %.500v", count)
	}
	if w := page.Workers[2]; w.GetHost() != "evil__script_" || w.GetAssignedCPU() != 0 || w.GetUptimeSecs() != 0 {
		t.Errorf("worker: %v", w)
	}
	streams, err := eu.Client(t).GetComponentPageInfo(ctx, id, "count", "600", false)
	testbed.Must(t, err)
	if len(streams.SidToOutputStats) != 1 {
		t.Errorf("streams: %v", streams.SidToOutputStats)
	}
}

// restPage is the part of the response of /api/v1/topology/ID that the tests check.
type restPage struct {
	ExecutorsTotal int
	SitesError     string
	TopologyStats  []struct{ Emitted int64 }
	Sites          []struct {
		Name               string
		Home, Local, Stale bool
		AgeSecs            *int
		Tasks              map[string]int
	}
}

// startUI starts the site's UI. It returns a function that waits until the topology's page satisfies a condition.
func (s *site) startUI(t *testing.T, id string) func(what string, wanted func(restPage) bool) restPage {
	t.Helper()
	cfg, err := ui.ConfigFrom(s.Conf)
	testbed.Must(t, err)
	cfg.HTTP.Port, cfg.HTTP.Timeout = 0, nimbustest.Limit
	deps := ui.Deps{Nimbus: leader.Config{Seeds: []string{s.Addr()}}, Cluster: s.State, Log: s.Log}
	deps.Listeners, err = cfg.HTTP.Listen(t.Context(), nimbustest.Host)
	testbed.Must(t, err)
	nimbustest.Background(t, "ui", ui.New(cfg, deps).Run)
	return func(what string, wanted func(restPage) bool) (page restPage) {
		nimbustest.Until(t, what, func() bool {
			r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprint("http://", deps.Listeners.Plain.Addr(), "/api/v1/topology/", id), http.NoBody)
			testbed.Must(t, err)
			r.Close = true
			answer, err := http.DefaultClient.Do(r)
			testbed.Must(t, err)
			page = restPage{}
			testbed.Must(t, json.NewDecoder(answer.Body).Decode(&page), answer.Body.Close())
			if page.SitesError != "" {
				t.Log(page.SitesError) // a page does not wait long for the cluster state
				return false
			}
			if len(page.Sites) != 2 {
				t.Fatalf("%s with %+v", answer.Status, page)
			}
			return wanted(page)
		})
		return page
	}
}

func TestRESTSaysWhoseNumbersAreStale(t *testing.T) {
	t.Parallel()
	eu, us, id := wordsInBoth(t)
	eu.ReportStats(t, id, 1)
	us.ReportStats(t, id, 100)
	await := us.startUI(t, id)
	whole := func(p restPage) bool { return len(p.TopologyStats) > 0 && p.TopologyStats[0].Emitted == 2*1+5*100 }
	page := await("fresh numbers of eu", func(p restPage) bool { return whole(p) && !p.Sites[0].Stale })
	if far, own := page.Sites[0], page.Sites[1]; far.Name != "eu" || !far.Home || far.Local || far.AgeSecs == nil || far.Tasks["spout"] != 1 ||
		own.Name != "us" || own.Home || !own.Local || own.Stale || page.ExecutorsTotal != 9 {
		t.Errorf("page: %+v", page)
	}
	eu.stop()
	page = await("old numbers of eu", func(p restPage) bool { return p.Sites[0].Stale && *p.Sites[0].AgeSecs >= 3 })
	if !whole(page) || page.Sites[1].Stale {
		t.Errorf("while eu is away: %+v", page)
	}
	eu.start(t, nil)
	await("eu is back", func(p restPage) bool { return !p.Sites[0].Stale })
}
