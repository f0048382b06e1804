// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

// resourceSite is a site with the resource-aware scheduler. Its supervisors have 4096 MB and four cores each.
type resourceSite struct {
	*nimbustest.Site
	t       *testing.T
	c       *storm.NimbusClient
	confDir string
}

func newResourceSite(t *testing.T) *resourceSite {
	t.Helper()
	s := &resourceSite{t: t, confDir: t.TempDir()}
	s.Site = nimbustest.Start(t, nimbustest.Options{Tune: s.tune, Conf: config.Conf{
		config.StormScheduler: scheduler.ResourceAware.String(), config.SchedulerConfigCacheExpirationSecs: int64(0), config.NimbusSlotsPerTopology: int64(1),
	}})
	s.c = s.Client(t)
	return s
}

func (s *resourceSite) tune(c *nimbus.Config) {
	patient(c)
	c.ConfDir, c.TaskTimeout = s.confDir, c.MonitorEvery
}

func (s *resourceSite) awaitStatus(id, prefix string) (summary *storm.TopologySummary) {
	s.t.Helper()
	nimbustest.Until(s.t, id+" has the status "+prefix, func() bool {
		summary, _ = s.c.GetTopologySummary(s.t.Context(), id)
		return summary != nil && strings.HasPrefix(summary.GetSchedStatus(), prefix) && (summary.NumWorkers > 0) == strings.Contains(prefix, "Fully")
	})
	return summary
}

func (s *resourceSite) awaitEvent(kind cluster.EventKind, text string) {
	s.t.Helper()
	nimbustest.Until(s.t, "an event says "+text, func() bool {
		events, _ := s.State.Events(s.t.Context())
		return slices.ContainsFunc(events, func(e cluster.Event) bool { return e.Kind == kind && strings.Contains(e.Why, text) })
	})
}

func (s *resourceSite) assignment(id string) *storm.Assignment {
	s.t.Helper()
	a, err := s.State.Assignment(s.t.Context(), id)
	testbed.Must(s.t, err)
	return a
}

// writePools replaces the file, so that Nimbus never reads half of it.
func (s *resourceSite) writePools(text string) {
	s.t.Helper()
	path := filepath.Join(s.confDir, "user-resource-pools.yaml")
	testbed.Must(s.t, os.WriteFile(path+".new", []byte(text), 0o600))
	testbed.Must(s.t, os.Rename(path+".new", path))
}

const (
	placedByDefault = "Running - Fully Scheduled by DefaultResourceAwareStrategy ("
	lacksResources  = "Not enough resources to schedule after evicting lower priority topologies. "
)

// withCPU is the conf of a word count without ackers.
func withCPU(percent float64, priority int64) config.Conf {
	return config.Conf{config.TopologyComponentCpuPcorePercent: percent, config.TopologyPriority: priority, config.TopologyAckerExecutors: int64(0)}
}

func TestResourceAwareAssignmentsAndFigures(t *testing.T) {
	t.Parallel()
	s, ctx := newResourceSite(t), t.Context()
	s.Supervisor(t, "a", 1, 2, 3)
	topo := nimbustest.WordCount(2, 2, 2)
	topo.SharedMemory = map[string]*storm.SharedMemory{"cache": {Name: "cache", OnHeap: new(50.0), OffHeapNode: new(300.0)}}
	topo.ComponentToSharedMemory = map[string][]string{"count": {"cache"}}
	id := nimbustest.Submit(t, s.c, "wc", config.Conf{config.TopologyWorkers: int64(2), config.TopologySpreadComponents: []any{"count"}}, topo)
	summary := s.awaitStatus(id, placedByDefault)
	s.awaitEvent(cluster.ConfWarning, "topology.spread.components (topology.scheduler.strategy is not ConstraintSolverStrategy)")

	var figures []float64 // Six executors and two ackers of 128 MB are estimated at two workers, so there are two ackers.
	for _, r := range s.assignment(id).WorkerResources {
		figures = append(figures, r.GetMemOnHeap())
	}
	slices.Sort(figures)
	page, err := s.c.GetTopologyPageInfo(ctx, id, ":all-time", false)
	testbed.Must(t, err)
	info, err := s.c.GetTopologyInfo(ctx, id)
	testbed.Must(t, err)
	machine, err := s.c.GetSupervisorPageInfo(ctx, "a", "", false)
	testbed.Must(t, err)
	all, err := s.c.GetClusterInfo(ctx)
	testbed.Must(t, err)
	figures = append(figures, s.assignment(id).TotalSharedOffHeap["a"], summary.GetAssignedMemoffheap(), info.GetAssignedCPU(),
		page.GetRequestedSharedOnHeapMemory(), page.GetAssignedSharedOnHeapMemory(), page.GetAssignedRegularOnHeapMemory(),
		machine.SupervisorSummaries[0].GetUsedMem(), all.Supervisors[0].GetUsedCPU())
	if diff := cmp.Diff([]float64{434, 690, 300, 300, 80, 50, 100, 1024, 1424, 80}, figures); diff != "" {
		t.Error(diff)
	}

	bigger := &storm.RebalanceOptions{WaitSecs: new(int32), TopologyResourcesOverrides: map[string]map[string]float64{"count": {"onheap.memory.mb": 750}}}
	if err := s.c.Rebalance(ctx, "wc", bigger); err == nil || !strings.Contains(err.Error(), "count needs 800.0 MB of heap") {
		t.Errorf("a rebalance beyond the heap: %v", err)
	}
	bigger.TopologyResourcesOverrides["count"]["onheap.memory.mb"] = 1000
	bigger.TopologyConfOverrides = new(`{"topology.worker.max.heap.size.mb": 3000}`)
	testbed.Must(t, s.c.Rebalance(ctx, "wc", bigger))
	nimbustest.Until(t, "one worker has all", func() bool {
		now, err := s.c.GetTopologySummary(ctx, id)
		return err == nil && now.NumWorkers == 1 && now.GetAssignedMemonheap() == 2818
	})

	err = s.c.SubmitTopology(ctx, "small", nimbustest.Upload(t, s.c), `{"topology.worker.max.heap.size.mb": 100}`, nimbustest.WordCount(1, 1, 1))
	if err == nil || !strings.Contains(err.Error(), "fits in no worker") {
		t.Errorf("a heap below the default request: %v", err)
	}
}

func TestEvictionAndPools(t *testing.T) {
	t.Parallel()
	s, ctx := newResourceSite(t), t.Context()
	sup := s.Supervisor(t, "a", 1, 2)
	minor := nimbustest.Submit(t, s.c, "minor", withCPU(100, 20), nimbustest.WordCount(1, 1, 1))
	owner := s.awaitStatus(minor, placedByDefault).GetOwner()

	// A Nimbus that has never been able to read the pools evicts nothing.
	s.writePools("resource.aware.scheduler.user.pools:\n  ann: {cpu: many}\n")
	before := s.assignment(minor)
	s.StopNimbus()
	s.StartNimbus(t, s.tune)
	s.c = s.Client(t)
	s.awaitEvent(cluster.ConfWarning, "cpu of ann must be a number")
	major := nimbustest.Submit(t, s.c, "major", withCPU(100, 0), nimbustest.WordCount(1, 1, 1))
	s.awaitStatus(major, lacksResources+"Additional Memory Required: 384.0 MB")
	if s.awaitStatus(minor, "Fully Scheduled"); !before.Equals(s.assignment(minor)) {
		t.Error("the new leader has changed an assignment")
	}

	s.writePools("resource.aware.scheduler.user.pools:\n  idle-user: {cpu: 1}\n  \"" + owner + "\": {cpu: 1000, memory: 2000}\n")
	s.Supervisor(t, "portless") // This causes a pass.
	s.awaitStatus(major, placedByDefault)
	s.awaitStatus(minor, lacksResources)
	s.awaitEvent(cluster.TopologyEvicted, major)
	nimbustest.Until(t, "the supervisor is told", func() bool { return sup.Executors(minor) == 0 && sup.Executors(major) == 3 })
	owners, err := s.c.GetOwnerResourceSummaries(ctx, "")
	testbed.Must(t, err)
	remaining := map[string][2]float64{}
	for _, o := range owners {
		remaining[o.Owner] = [2]float64{o.GetCPUGuaranteeRemaining(), o.GetMemoryGuaranteeRemaining()}
	}
	if diff := cmp.Diff(map[string][2]float64{"idle-user": {1, 0}, owner: {700, 1616}}, remaining); diff != "" {
		t.Error(diff)
	}

	testbed.Must(t, s.c.KillTopologyWithOpts(ctx, "major", &storm.KillOptions{WaitSecs: new(int32)}))
	s.awaitStatus(minor, placedByDefault)
}

func TestMigrationsStayWithinResources(t *testing.T) {
	t.Parallel()
	s := newResourceSite(t)
	s.Supervisor(t, "a", 1, 2)
	s.Supervisor(t, "b", 1, 2, 3, 4)
	id := nimbustest.Submit(t, s.c, "wc", withCPU(100, 0), nimbustest.WordCount(1, 1, 1))
	s.awaitStatus(id, placedByDefault)
	s.awaitStatus(nimbustest.Submit(t, s.c, "other", withCPU(50, 0), nimbustest.WordCount(1, 1, 1)), placedByDefault)
	if _, err := move.Ask(t.Context(), s.c, move.Request{Topology: "wc", Task: 1}); err == nil || !strings.Contains(err.Error(), "has the resources") {
		t.Errorf("a move to a supervisor without the CPU: %v", err)
	}
	s.Supervisor(t, "c", 1)
	if _, err := move.Ask(t.Context(), s.c, move.Request{Topology: "wc", Task: 1}); err != nil || s.assignment(id).NodeHost["c"] == "" {
		t.Errorf("the worker is on %v: %v", s.assignment(id).NodeHost, err)
	}
}

func TestResourceAwareSettingsThatAreRefused(t *testing.T) {
	t.Parallel()
	defaults, _, err := config.Load(config.Options{})
	testbed.Must(t, err)
	conf := config.Merge(defaults, config.Conf{
		config.StormScheduler: scheduler.ResourceAware.String(), config.ResourceAwareSchedulerUserPools: map[string]any{"ann": int64(5)},
	})
	if _, err := nimbus.ConfigFrom(conf, t.TempDir(), "2.8.3", ""); err == nil || !strings.Contains(err.Error(), "the pool of ann must be a map") {
		t.Errorf("pools that are not maps: %v", err)
	}
}
