// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"encoding/json"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/go-zookeeper/zk"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/federation/multisite"
	"github.com/gust-stream/gust/federation/sites"
	"github.com/gust-stream/gust/federation/sitestore"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

// TestProblemsComeAndGo causes each problem that Nimbus can detect without statistics.
func TestProblemsComeAndGo(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) {
		c.Detection, c.Site.Name, c.StragglersEvery, c.TaskTimeout = time.Second, "eu", time.Hour, time.Hour
	}})
	c := site.Client(t)
	id := nimbustest.Submit(t, c, "words", nil, nimbustest.WordCount(1, 1, 1))
	expect := func(want string) {
		t.Helper()
		last := ""
		nimbustest.Until(t, "the problems are "+want, func() bool {
			o, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
			if err != nil {
				t.Fatal(err)
			}
			var kinds []string
			for _, p := range o.Problems {
				if p.Kind != "space-low" { // It depends on the machine that runs the test.
					kinds = append(kinds, p.Kind)
				}
			}
			if got := strings.Join(slices.Sorted(slices.Values(kinds)), " "); got != last {
				t.Log(got)
				last = got
			}
			return last == want
		})
	}
	expect("no-slots")
	busy := site.Supervisor(t, "busy", 6700)
	nimbustest.Until(t, "it is assigned", func() bool { return busy.Executors(id) > 0 })
	idle := site.Supervisor(t, "idle")
	expect("")
	busy.Mute(true)
	idle.Cut()
	beat := &storm.SupervisorWorkerHeartbeat{StormID: id, TimeSecs: -1} // so both were heard at least once
	for task := range int32(4) {
		beat.Executors = append(beat.Executors, &storm.ExecutorInfo{TaskStart: task + 1, TaskEnd: task + 1})
	}
	if err := errors.Join(c.SendSupervisorWorkerHeartbeat(t.Context(), beat),
		c.SendSupervisorWorkerHeartbeats(t.Context(), &storm.SupervisorWorkerHeartbeats{SupervisorID: "idle"})); err != nil {
		t.Fatal(err)
	}
	expect("supervisor-lost worker-dead")
	busy.Stop()
	expect("no-slots supervisor-lost supervisor-lost worker-dead")
	busy.Mute(false)
	busy.Restart(t)
	expect("supervisor-lost")

	if err := site.State.SetStragglers(t.Context(), []cluster.Event{{Topology: id, Straggler: &cluster.Straggler{Component: "count", Cause: "more tuples"}}}); err != nil {
		t.Fatal(err)
	}
	if err := sitestore.New(site.State).SetReport(t.Context(), sitestore.Report{
		Site: "eu", Time: time.Now().Add(time.Hour).UnixMilli(), Peers: []sites.Status{{Name: "us"}, {Name: "asia", Up: true}},
		Flows: []multisite.Flow{{Topology: id, Site: "us", Blocked: true}, {Topology: id, Site: "asia"}},
	}); err != nil {
		t.Fatal(err)
	}
	expect("border-blocked site-away skew supervisor-lost")
}

// TestLockedNodesHideNoOtherTopology uses a worker that makes its znodes unreadable for Nimbus.
func TestLockedNodesHideNoOtherTopology(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: quick})
	c, sup := site.Client(t), site.Supervisor(t, "s1", 6700)
	id := nimbustest.Submit(t, c, "rude", nil, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it is assigned", func() bool { return sup.Executors(id) > 0 })
	conn, _, err := zk.Connect([]string{site.ZooKeeper()}, nimbustest.Limit, zk.WithLogInfo(false))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	root, locked := site.Conf.String(config.StormZookeeperRoot, ""), zk.WorldACL(zk.PermAll&^zk.PermRead)
	_, beat := conn.Create(root+"/workerbeats/"+id+"/s1-6700", nil, 0, locked)
	_, faults := conn.SetACL(root+"/errors/"+id, locked, -1)
	if err := errors.Join(beat, faults); err != nil {
		t.Fatal(err)
	}
	nimbustest.Submit(t, c, "polite", nil, nimbustest.WordCount(1, 1, 1))
	if o, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}); err != nil || len(o.Topologies) != 2 {
		t.Errorf("the overview has %v, %v", o.Topologies, err)
	}
	if _, err := c.GetTopologyPageInfo(t.Context(), id, "600", false); err != nil {
		t.Errorf("its own page: %v", err)
	}
}

// The list of problems quotes errors, and must fit into one answer however long a host name a worker reports.
func TestErrorsAreQuotedShort(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Quiet: true})
	c, long := site.Client(t), strings.Repeat("x", 100_000)
	id := nimbustest.Submit(t, c, "words", nil, nimbustest.WordCount(1, 1, 1))
	if err := site.State.AddError(t.Context(), id, "count", &storm.ErrorInfo{Error: long, Host: &long, ErrorTimeSecs: int32(time.Now().Unix())}, 1); err != nil {
		t.Fatal(err)
	}
	flow, err := monitor.GetFlow.Ask(t.Context(), c, monitor.Query{ID: id})
	if text, _ := json.Marshal(flow); err != nil || len(text) > 10_000 || !strings.Contains(string(text), "reported an error") {
		t.Errorf("%d bytes, %v: %.300s", len(text), err, text)
	}
}

// A worker that dies before its first heartbeat is known to its supervisor alone.
func TestDeathsAreToldOfOwnSlotsOnly(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) { c.Detection, c.TaskTimeout = time.Hour, time.Hour }})
	c, sup := site.Client(t), site.Supervisor(t, "s1", 6700)
	id := nimbustest.Submit(t, c, "words", nil, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it is assigned", func() bool { return sup.Executors(id) > 0 })
	var f monitor.Flow
	nimbustest.Until(t, "a problem", func() bool {
		ago := []time.Duration{time.Second, -time.Hour, time.Minute, time.Hour, 0}
		for _, d := range []monitor.Deaths{
			{Topology: id, Supervisor: "s1", Port: 6700, Ago: ago, Why: "signal 9" + strings.Repeat("!", 5000)},
			{Topology: id, Supervisor: "s2", Port: 6700, Ago: ago},
			{Topology: id, Supervisor: "s1", Port: 6701, Ago: ago},
			{Topology: "none", Supervisor: "s1", Port: 6700, Ago: ago},
		} {
			if err := d.Report(t.Context(), c); err != nil {
				t.Fatal(err)
			}
		}
		var err error
		if f, err = monitor.GetFlow.Ask(t.Context(), c, monitor.Query{ID: id}); err != nil {
			t.Fatal(err)
		}
		return len(f.Problems) > 0
	})
	if p := f.Problems[0]; len(f.Problems) > 1 || p.Severity != monitor.Critical || !strings.HasPrefix(p.Why, "3 restarts") || !strings.Contains(p.Why, "signal 9") || len(p.Why) > 400 {
		t.Errorf("%+v", f.Problems)
	}
	if err := (monitor.Deaths{Topology: id, Ago: make([]time.Duration, 10_000)}).Report(t.Context(), c); err == nil {
		t.Error("a report of any length is taken")
	}
}
