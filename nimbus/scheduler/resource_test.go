// SPDX-License-Identifier: Apache-2.0

package scheduler_test

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	"pgregory.net/rapid"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/nimbus/scheduler/schedulertest"
	"github.com/gust-stream/gust/topology"
)

// TestResourceProperties adds what only gust has to generated clusters: engines, keyed state, slow and blacklisted supervisors, dead
// workers and rebalances.
func TestResourceProperties(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		c, err := schedulertest.GenerateResources(r)
		if err != nil {
			t.Fatal(err)
		}
		in, err := c.Input()
		if err != nil {
			t.Fatal(err)
		}
		addGustsInputs(r, &in)
		out, err := scheduler.Schedule(in)
		if err = errors.Join(err, schedulertest.Violations(in, out)); err != nil {
			t.Fatal(err)
		}
		if again, _ := scheduler.Schedule(in); !cmp.Equal(out, again) {
			t.Fatalf("two passes over one input differ:\n%s", cmp.Diff(out, again))
		}
		for i, topo := range in.Topologies {
			checkUndisturbed(t, topo, out.Topologies[i])
		}
	})
}

func addGustsInputs(r *rand.Rand, in *scheduler.Input) {
	in.Limits, in.Blacklist = scheduler.DefaultBlacklistLimits(), scheduler.Blacklist{}
	for i := range in.Supervisors {
		in.Supervisors[i].Slow = r.IntN(6) == 0
		if r.IntN(6) == 0 {
			in.Blacklist[in.Supervisors[i].ID] = scheduler.Record{Until: 100}
		}
	}
	for i := range in.Topologies {
		topo := &in.Topologies[i]
		topo.Rebalance = r.IntN(6) == 0
		if len(topo.Current) > 0 && r.IntN(4) == 0 {
			for k := range topo.Current {
				topo.Current[k].Alive = topo.Current[k].Alive && topo.Current[k].Slot != topo.Current[0].Slot
			}
		}
		if len(topo.Current) > 0 && !topo.Rebalance {
			continue
		}
		topo.Engines, topo.States, topo.Spread.Above = map[scheduler.Executor]scheduler.Engine{}, map[scheduler.Executor]scheduler.State{}, 100
		onGo := topo.Demand.Tasks[r.IntN(len(topo.Demand.Tasks))]
		for _, e := range topo.Executors {
			if topo.Demand.Tasks[e.Start-1] == onGo {
				topo.Engines[e], topo.States[e] = golang, scheduler.State{Lost: r.Uint64N(100)}
			}
		}
	}
}

// checkUndisturbed checks that a topology is placed wholly or not at all, and that its workers stay as they are unless it is evicted.
func checkUndisturbed(t *rapid.T, topo scheduler.Topology, o scheduler.Outcome) {
	if placed := strings.Contains(o.Status, "Fully Scheduled"); placed != (len(o.Unplaced) == 0) || len(o.Placements)+len(o.Unplaced) != len(topo.Executors) {
		t.Fatalf("%s has %d of %d executors placed: %s", o.ID, len(o.Placements), len(topo.Executors), o.Status)
	}
	var live []scheduler.Placement
	busy := map[scheduler.Slot]bool{}
	for _, c := range topo.Current {
		if !topo.Rebalance && o.EvictedBy == "" {
			busy[c.Slot] = true
			if c.Alive {
				live = append(live, c.Placement)
			}
		}
	}
	stayed := slices.DeleteFunc(slices.Clone(o.Placements), func(p scheduler.Placement) bool { return !busy[p.Slot] })
	if !slices.Equal(live, stayed) {
		t.Fatalf("%s has %v on its previous slots, want %v: %s", o.ID, stayed, live, o.Status)
	}
	if len(o.Unplaced) > 0 && len(o.Placements) != len(live) {
		t.Fatalf("%s is partly placed on %v, want only its live executors %v: %s", o.ID, o.Placements, live, o.Status)
	}
}

// testCluster is a cluster that keeps its assignments from pass to pass. It uses the resource-aware scheduler unless a test changes
// in.Kind.
type testCluster struct {
	t  *testing.T
	in scheduler.Input
}

// newTestCluster creates supervisors a, b and so on, one for each CPU capacity in cpus. Each has four slots and 1000 MB.
func newTestCluster(t *testing.T, cpus ...float64) *testCluster {
	t.Helper()
	c := &testCluster{t: t, in: scheduler.Input{Kind: scheduler.ResourceAware, Limits: scheduler.DefaultBlacklistLimits()}}
	for i, cpu := range cpus {
		id := string(rune('a' + i))
		c.in.Supervisors = append(c.in.Supervisors, scheduler.Supervisor{
			ID: id, Host: id, Ports: []int32{1, 2, 3, 4}, Resources: map[string]float64{"memory.mb": 1000, "cpu.pcore.percent": cpu},
		})
	}
	return c
}

// submit adds a topology without ackers that has one executor with 100 MB of heap for each of the CPU requests.
func (c *testCluster) submit(id string, conf config.Conf, cpus ...float64) *scheduler.Topology {
	c.t.Helper()
	var parts []schedulertest.Part
	for i, cpu := range cpus {
		parts = append(parts, schedulertest.Part{
			Name: fmt.Sprint("c", i), Executors: 1, Resources: map[string]float64{"cpu.pcore.percent": cpu, "onheap.memory.mb": 100},
		})
	}
	conf = config.Merge(config.Conf{config.TopologyAckerExecutors: int64(0)}, conf)
	topo, err := schedulertest.NewResourceTopology(id, "user", int64(len(c.in.Topologies)), conf, schedulertest.Chain(parts...))
	if err != nil {
		c.t.Fatal(err)
	}
	in, err := (&schedulertest.ResourceCase{Topologies: []*schedulertest.ResourceTopology{topo}}).Input()
	if err != nil {
		c.t.Fatal(err)
	}
	c.in.Topologies = append(c.in.Topologies, in.Topologies[0])
	return &c.in.Topologies[len(c.in.Topologies)-1]
}

// pass schedules, and compares the slots of each topology's executors with want.
func (c *testCluster) pass(want ...string) scheduler.Output {
	c.t.Helper()
	out, err := scheduler.Schedule(c.in)
	if err != nil {
		c.t.Fatal(err)
	}
	c.in.Blacklist = out.Blacklist
	for i, o := range out.Topologies {
		topo := &c.in.Topologies[i]
		topo.Current, topo.Rebalance, topo.Demand.Status = nil, false, o.Status
		var slots []string
		for _, p := range o.Placements {
			topo.Current = append(topo.Current, scheduler.Current{Placement: p, Alive: true})
			slots = append(slots, fmt.Sprint(p.Slot.Node, p.Slot.Port))
		}
		if got := strings.Join(slots, " "); got != want[i] {
			c.t.Fatalf("%s is on %q, want %q: %s", o.ID, got, want[i], o.Status)
		}
	}
	return out
}

func rank(priority int64) config.Conf { return config.Conf{config.TopologyPriority: priority} }

func TestEvictionTakesOnlyWhatIsNeeded(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100)
	c.submit("middle", rank(10), 50)
	c.submit("least", rank(20), 10)
	c.pass("a1", "a2")
	c.submit("giant", rank(0), 101)
	if out := c.pass("a1", "a2", ""); out.Topologies[0].Changed || out.Topologies[0].EvictedBy != "" {
		t.Errorf("a topology that can never fit has evicted another: %+v", out.Topologies[0])
	}
	c.in.Topologies = c.in.Topologies[:2]
	c.submit("most", rank(0), 60)
	c.in.Resources.NoEviction = true
	c.pass("a1", "a2", "")
	c.in.Resources.NoEviction = false
	out := c.pass("", "a2", "a3") // Both were evicted, but the small one still fits where it was.
	if got := []string{out.Topologies[0].EvictedBy, out.Topologies[1].EvictedBy}; !slices.Equal(got, []string{"most", ""}) {
		t.Errorf("evicted by %q", got)
	}
	const want = "Not enough resources to schedule after evicting lower priority topologies. Additional Memory Required: 100.0 MB " +
		"(Available: 900.0 MB). Additional CPU Required: 50.0% CPU (Available: 40.0 % CPU)."
	if got := out.Topologies[0].Status; got != want {
		t.Errorf("status is %q", got)
	}
	if got := out.Topologies[0].Lack; got != errcode.NoResources {
		t.Errorf("the code is %q", got)
	}
}

func TestADeadWorkersSlotIsTriedBeforeEvicting(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100)
	c.in.Supervisors[0].Ports = []int32{1, 2}
	c.submit("most", rank(0), 10)
	c.submit("least", rank(20), 10)
	c.pass("a1", "a2")
	c.in.Topologies[0].Current[0].Alive = false
	if !c.pass("", "a2").Again {
		t.Error("no further pass is requested")
	}
	c.pass("a1", "a2")
}

func TestRepackingPlacesATopologyAfterStormsSearchFails(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 100)
	// The search takes c1, c0 and c2 first, and is out of states before it has parted c0 from c1.
	c.submit("t", config.Conf{config.TopologyRasConstraintMaxStateSearch: int64(5)}, 30, 30, 70, 70)
	c.pass("a1 b1 a1 b1")
}

func TestDecimalRequestsFillASupervisorExactly(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 0.3)
	c.submit("t", nil, 0.1, 0.1, 0.1)
	c.submit("more", nil, 0.001)
	c.pass("a1 a1 a1", "")
}

func TestSlowAndBlacklistedSupervisorsComeLast(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 300, 200, 100)
	c.in.Blacklist, c.in.Supervisors[1].Slow = scheduler.Blacklist{"a": {Until: 100}}, true
	c.submit("one", nil, 100)
	c.submit("two", nil, 200)
	if out := c.pass("c1", "b1"); len(out.Released) > 0 {
		t.Errorf("released %v", out.Released)
	}
	c.submit("three", nil, 10)
	if out := c.pass("c1", "b1", "a1"); !slices.Equal(out.Released, []string{"a"}) || len(out.Blacklist.Blacklisted()) > 0 {
		t.Errorf("released %v, blacklist %v", out.Released, out.Blacklist)
	}
}

func TestKeyedStateUnderTheResourceAwareScheduler(t *testing.T) {
	t.Parallel()
	for want, state := range map[string]scheduler.State{"a1 a1": {Lost: 10}, "a1 b1": {Lost: 100}, "c1 c1": {Layout: 2}} {
		c := newTestCluster(t, 100, 100, 100)
		c.in.Supervisors[0].Layout, c.in.Supervisors[1].Layout, c.in.Supervisors[2].Layout = 1, 1, 2
		topo := c.submit("t", nil, 10, 10)
		topo.Stateful, topo.Spread.Above = true, 100
		topo.States = map[scheduler.Executor]scheduler.State{topo.Executors[0]: state, topo.Executors[1]: state}
		c.pass(want)
	}
}

func TestQuotaAndUnreadableTopologies(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100)
	quota := scheduler.Quota{Name: "site east", Workers: 1}
	c.submit("unreadable", rank(29), 1)
	c.submit("part", nil, 10).Demand.Quota = quota
	c.submit("beyond", nil, 10).Demand.Quota = quota
	if got := c.pass("a1", "a2", "").Topologies[2].Status; !strings.Contains(got, "site east has 1 of the 1 that it is granted") {
		t.Errorf("status is %q", got)
	}
	c.in.Topologies[0].Demand = &scheduler.Demand{Held: map[scheduler.Slot]topology.Request{{Node: "a", Port: 1}: {CPU: 80}}}
	c.submit("urgent", rank(0), 30)
	c.pass("a1", "a2", "", "")
}

func TestARebalanceThatFindsNoPlaceKeepsItsWorkers(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100)
	topo := c.submit("t", nil, 10)
	c.pass("a1")
	topo.Rebalance, c.in.Supervisors = true, nil
	c.pass("a1")
}

func TestStrategiesThatCannotBeUsed(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100)
	c.submit("own", config.Conf{config.TopologySchedulerStrategy: "com.example.Own"}, 10)
	c.submit("plain", nil, 10)
	if got := c.pass("", "a1").Topologies[0].Status; !strings.Contains(got, "failed to create instance of topology strategy com.example.Own") {
		t.Errorf("status is %q", got)
	}
	c.in.Resources.Allowed = []string{"a.B"}
	if got := c.pass("", "a1").Topologies[0].Status; !strings.HasSuffix(got, "is one of the allowed strategies: [a.B]") {
		t.Errorf("status is %q", got)
	}
	foreign := config.Conf{
		config.TopologySchedulerStrategy: "a.B", config.ResourceAwareSchedulerPriorityStrategy: "a.B", config.StormNetworkTopographyPlugin: "a.B",
		config.SchedulerConfigLoaderUri: "artifactory+http://localhost/pools",
	}
	for key := range foreign {
		if err := scheduler.NeedsJava(config.Conf{key: foreign[key]}, nil); !errors.Is(err, scheduler.ErrNeedsJava) || !strings.Contains(err.Error(), key) {
			t.Errorf("%s: %v", key, err)
		}
	}
}

func TestASearchEndsAtItsTimeLimit(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 100, 100, 100)
	c.submit("t", config.Conf{config.TopologyRasConstraintMaxTimeSecs: int64(1)}, 60, 60, 60, 45, 45, 45)
	var now time.Duration
	c.in.Resources.Clock = func() time.Duration {
		now += now + 2*time.Second
		return now
	}
	first := c.pass("").Topologies[0].Status
	if !strings.Contains(first, "(255 states traversed in ") {
		t.Errorf("status is %q", first)
	}
	if second := c.pass("").Topologies[0].Status; second != first {
		t.Errorf("the status has changed to %q", second)
	}
}

func TestRoomForAMigration(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 50, 30)
	topo := c.submit("t", nil, 40, 40)
	c.pass("a1 a1")
	room, err := scheduler.NewRoom(c.in)
	if err != nil {
		t.Fatal(err)
	}
	takes := func(executors int, node string) bool {
		return room.Takes("t", topo.Executors[:executors], scheduler.Slot{Node: node, Port: 1})
	}
	if got := []bool{takes(1, "b"), takes(2, "b"), takes(1, "c"), takes(1, "gone"), takes(1, "b")}; !slices.Equal(got, []bool{true, false, false, false, true}) {
		t.Errorf("answers are %v", got)
	}
}

// BenchmarkResourcePass places 300 topologies on 1,000 empty supervisors.
func BenchmarkResourcePass(b *testing.B) {
	c, err := schedulertest.LargeResourceCase(1000, 300)
	if err != nil {
		b.Fatal(err)
	}
	in, err := c.Input()
	if err != nil {
		b.Fatal(err)
	}
	for b.Loop() {
		if out, err := scheduler.Schedule(in); err != nil || len(out.Topologies[299].Unplaced) > 0 {
			b.Fatal("not placed: ", err)
		}
	}
}
