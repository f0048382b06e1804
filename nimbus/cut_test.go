// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/apache/thrift/lib/go/thrift"
	"go.uber.org/zap"
	"go.uber.org/zap/zaptest/observer"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/internal/testbed/zktest"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/zookeeper/jute"
)

// patient configures a Nimbus that never declares a worker dead during a test, and schedules only on events.
func patient(c *nimbus.Config) { c.Detection, c.MonitorEvery = nimbustest.Limit, time.Hour }

// cutSite is a site with one running topology, whose Nimbus reaches ZooKeeper through a proxy.
type cutSite struct {
	*nimbustest.Site
	proxy  *zktest.Proxy
	sup    *nimbustest.Supervisor
	logs   *observer.ObservedLogs
	id     string
	placed *storm.Assignment
}

// startCutSite uses the servers of an ensemble, or the embedded server if there are none.
func startCutSite(t *testing.T, servers []string, tune func(*cluster.Config)) *cutSite {
	t.Helper()
	core, logs := observer.New(zap.WarnLevel)
	s := &cutSite{logs: logs}
	o := nimbustest.Options{Log: zap.New(core), Conf: config.Conf{config.StormZookeeperRoot: "/" + strings.ReplaceAll(t.Name(), "/", "-")}}
	o.Tune = patient
	if servers != nil {
		o.ZooKeeper = servers[0]
	}
	o.Cluster = func(cfg *cluster.Config) {
		if s.proxy == nil {
			s.proxy = zktest.StartProxy(t, append(slices.Clone(servers), cfg.Servers...)...)
		}
		cfg.Servers = slices.Repeat([]string{s.proxy.Addr}, 100) // the client pauses for a second when it has tried all
		if tune != nil {
			tune(cfg)
		}
	}
	s.Site = nimbustest.Start(t, o)
	s.sup = s.Supervisor(t, "sup-1", 6700, 6701, 6702)
	s.id = nimbustest.Submit(t, s.Client(t), "steady", nil, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it is assigned", func() bool { return s.sup.Executors(s.id) == 4 })
	s.placed = s.sup.Pushed()[s.id]
	return s
}

// unharmed fails unless the running topology is listed and has the assignment that it had.
func (s *cutSite) unharmed(t *testing.T) {
	t.Helper()
	s.unharmedOn(t, s.Site)
}

// unharmedOn is unharmed for another leader.
func (s *cutSite) unharmedOn(t *testing.T, leader *nimbustest.Site) {
	t.Helper()
	c := leader.Client(t)
	set, err := c.GetSupervisorAssignments(t.Context(), "sup-1")
	if leader != s.Site { // It reloads its model when a blob arrives late.
		nimbustest.Until(t, "the new leader answers", func() bool {
			set, err = c.GetSupervisorAssignments(t.Context(), "sup-1")
			return err == nil
		})
	}
	if err != nil || !s.placed.Equals(set.StormAssignment[s.id]) {
		t.Fatalf("the supervisor is to run %v, %v", set, err)
	}
	if stored, err := s.State.Assignment(t.Context(), s.id); err != nil || !s.placed.Equals(stored) {
		t.Fatalf("the stored assignment is %v, %v", stored, err)
	}
	if said := s.logs.FilterMessageSnippet("not readable").All(); len(said) > 0 {
		t.Fatalf("a lost connection was taken for damage: %v", said)
	}
}

// submit submits a topology and waits until it is assigned.
func (s *cutSite) submit(t *testing.T, name string) string {
	t.Helper()
	id := nimbustest.Submit(t, s.Client(t), name, nil, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, name+" is assigned", func() bool { return s.sup.Executors(id) == 4 })
	return id
}

// kill kills a topology and waits until only the steady one is left.
func (s *cutSite) kill(t *testing.T, name, id string) {
	t.Helper()
	if err := s.Client(t).KillTopologyWithOpts(t.Context(), name, &storm.KillOptions{WaitSecs: new(int32)}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, name+" is gone", func() bool {
		ids, err := s.State.Storms(t.Context())
		return err == nil && slices.Equal(ids, []string{s.id}) && s.sup.Executors(id) == 0
	})
}

// cutEverywhere cuts the connection at each request of an operation in turn, before the request and before its answer.
func cutEverywhere(t *testing.T, servers []string) {
	t.Helper()
	// Each operation calls cut around the part of it that is to be disturbed.
	operations := map[string]func(t *testing.T, s *cutSite, name string, cut func(func())){
		"start and takeover": func(t *testing.T, s *cutSite, _ string, cut func(func())) {
			t.Helper()
			s.StopNimbus()
			cut(func() { s.StartNimbus(t, patient) })
		},
		"submit": func(t *testing.T, s *cutSite, name string, cut func(func())) {
			t.Helper()
			var id string
			cut(func() { id = s.submit(t, name) })
			s.kill(t, name, id)
		},
		"rebalance": func(t *testing.T, s *cutSite, name string, cut func(func())) {
			t.Helper()
			id := s.submit(t, name)
			cut(func() {
				if err := s.Client(t).Rebalance(t.Context(), name, &storm.RebalanceOptions{WaitSecs: new(int32), NumWorkers: new(int32(2))}); err != nil {
					t.Fatal(err)
				}
				nimbustest.Until(t, "it is active on two workers", func() bool {
					summary, err := s.Client(t).GetTopologySummary(t.Context(), id)
					return err == nil && summary.NumWorkers == 2 && summary.Status == "ACTIVE"
				})
			})
			s.kill(t, name, id)
		},
		"kill": func(t *testing.T, s *cutSite, name string, cut func(func())) {
			t.Helper()
			id := s.submit(t, name)
			cut(func() { s.kill(t, name, id) })
		},
	}
	var all sync.WaitGroup // the cases mostly wait, so they do not take slots from parallel tests
	defer all.Wait()
	for what, operate := range operations {
		for _, applied := range []bool{false, true} {
			all.Go(func() {
				t.Run(fmt.Sprintf("%s/applied=%t", what, applied), func(t *testing.T) {
					s := startCutSite(t, servers, nil)
					cuts := 0
					for made := true; made; cuts++ {
						operate(t, s, fmt.Sprint("wc", cuts), func(part func()) {
							s.proxy.Arm(zktest.Cut{Skip: cuts, Applied: applied})
							part()
							made = s.proxy.Disarm()
						})
						s.unharmed(t)
					}
					if t.Logf("%d requests", cuts-1); cuts < 3 {
						t.Error("the operation did not pass through the proxy")
					}
				})
			})
		}
	}
}

func TestConnectionCutAtEveryRequest(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	cutEverywhere(t, nil)
}

// Without retries, each lost connection reaches the takeover as an error.
func TestLostConnectionIsNotTakenForDamage(t *testing.T) {
	t.Parallel()
	s := startCutSite(t, nil, func(cfg *cluster.Config) { cfg.Retry = &cluster.Retry{} })
	for cuts, made := 0, true; made; cuts++ {
		s.StopNimbus()
		s.proxy.Arm(zktest.Cut{Skip: cuts, Only: jute.OpGetData})
		s.StartNimbus(t, patient)
		made = s.proxy.Disarm()
		s.unharmed(t)
	}
}

// toldOfZooKeeper fails unless err is the exception that Storm's clients expect, and contains the given text.
func toldOfZooKeeper(t *testing.T, err error, words string) {
	t.Helper()
	app, ok := errors.AsType[thrift.TApplicationException](err)
	if !ok || app.TypeId() != thrift.INTERNAL_ERROR || !strings.Contains(app.Error(), words) {
		t.Fatalf("the client is told %v, not %q", err, words)
	}
}

func TestUnknownOutcomeIsToldAndThenFoundOut(t *testing.T) {
	t.Parallel()
	s := startCutSite(t, nil, func(cfg *cluster.Config) {
		cfg.Servers, cfg.Retry = cfg.Servers[:1], &cluster.Retry{}
	})
	c := s.Client(t)
	status := func(want string) {
		s.proxy.Block(false)
		nimbustest.Until(t, "wc is "+want, func() bool {
			summary, err := c.GetTopologySummaryByName(t.Context(), "wc")
			return err == nil && summary.Status == want && s.sup.Executors(summary.ID) == 4
		})
	}
	jar := nimbustest.Upload(t, c)
	s.proxy.Arm(zktest.Cut{Only: jute.OpMulti, Path: "/storms/", Applied: true, Block: true})
	toldOfZooKeeper(t, c.SubmitTopology(t.Context(), "wc", jar, "{}", nimbustest.WordCount(1, 1, 1)), "outcome is unknown")
	status("ACTIVE")
	s.proxy.Arm(zktest.Cut{Only: jute.OpMulti, Path: "/storms/", Applied: true, Block: true})
	toldOfZooKeeper(t, c.Deactivate(t.Context(), "wc"), "outcome is unknown")
	status("INACTIVE")
	s.unharmed(t)
}

func TestNimbusWithoutASessionSaysSo(t *testing.T) {
	t.Parallel()
	s := startCutSite(t, nil, func(cfg *cluster.Config) { cfg.Servers, cfg.SessionTimeout = cfg.Servers[:1], 4*time.Second })
	c := s.Client(t)
	s.proxy.Block(true)
	var err error
	nimbustest.Until(t, "nimbus refuses", func() bool {
		_, err = c.GetClusterInfo(t.Context())
		return err != nil
	})
	toldOfZooKeeper(t, err, "cannot reach ZooKeeper")
	_, err = c.GetLeader(t.Context())
	toldOfZooKeeper(t, err, "cannot reach ZooKeeper")
	if err := c.SendSupervisorWorkerHeartbeats(t.Context(), &storm.SupervisorWorkerHeartbeats{}); !strings.Contains(fmt.Sprint(err), "not the leader") {
		t.Errorf("it keeps the heartbeats from the next leader: %v", err)
	}
	if set, _ := c.GetSupervisorAssignments(t.Context(), "sup-1"); set != nil {
		t.Errorf("supervisors are told %v", set)
	}
	s.proxy.Block(false)
	nimbustest.Until(t, "nimbus answers again", func() bool {
		_, err = c.GetClusterInfo(t.Context())
		return err == nil
	})
	s.unharmed(t)
}

func TestClusterStateIsWipedUnderNimbus(t *testing.T) {
	t.Parallel()
	s := startCutSite(t, nil, func(cfg *cluster.Config) { cfg.Servers, cfg.SessionTimeout = cfg.Servers[:1], 4*time.Second })
	c := s.Client(t)
	session, err := c.BeginCreateBlob(t.Context(), "mine", &storm.SettableBlobMeta{Acl: []*storm.AccessControl{}})
	if err := errors.Join(err, c.FinishBlobUpload(t.Context(), session)); err != nil {
		t.Fatal(err)
	}
	s.WipeZooKeeper(t)
	nimbustest.Until(t, "nimbus has read the empty cluster state", func() bool {
		list, err := c.GetTopologySummaries(t.Context())
		return err == nil && len(list) == 0
	})
	s.Supervisor(t, "sup-2", 6700)
	nimbustest.Submit(t, c, "second", nil, nimbustest.WordCount(1, 1, 1))
	s.StopNimbus()
	s.StartNimbus(t, patient) // a start reconciles the blobs with the cluster state
	if _, err := s.Client(t).GetBlobMeta(t.Context(), "mine"); err != nil {
		t.Errorf("the user's blob is gone: %v", err)
	}
}
