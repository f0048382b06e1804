// SPDX-License-Identifier: Apache-2.0

package scheduler_test

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

// addDataflow adds a dataflow with two stages of two tasks in each replica. Each task needs this much CPU.
func (c *testCluster) addDataflow(replicas, workers int, cpu float64) *scheduler.Topology {
	c.t.Helper()
	topo := c.submit("flow", rank(0), slices.Repeat([]float64{cpu}, 4*replicas)...)
	topo.Dataflow = &scheduler.Dataflow{Workers: workers, Stages: map[scheduler.Executor]scheduler.Stage{}}
	for _, e := range topo.Executors {
		topo.Dataflow.Stages[e] = scheduler.Stage{Index: int(e.Start-1) / 2, Replica: int(e.Start-1) / 4}
	}
	return topo
}

// lose removes a supervisor, whose executors are then dead.
func (c *testCluster) lose(id string) {
	c.in.Supervisors = slices.DeleteFunc(c.in.Supervisors, func(s scheduler.Supervisor) bool { return s.ID == id })
	for _, topo := range c.in.Topologies {
		for i := range topo.Current {
			topo.Current[i].Alive = topo.Current[i].Alive && topo.Current[i].Slot.Node != id
		}
	}
}

func (c *testCluster) expectStatus(out scheduler.Output, want string) {
	c.t.Helper()
	if got := out.Topologies[0].Status; !strings.Contains(got, want) {
		c.t.Fatalf("the status is %q, want %q in it", got, want)
	}
}

// inAllSchedulers runs a test on a number of supervisors that have one slot each.
func inAllSchedulers(t *testing.T, supervisors int, test func(c *testCluster)) {
	t.Helper()
	for _, kind := range []scheduler.Kind{scheduler.Default, scheduler.Even, scheduler.ResourceAware} {
		t.Run(kind.String(), func(t *testing.T) {
			c := newTestCluster(t, slices.Repeat([]float64{100}, supervisors)...)
			c.in.Kind = kind
			for i := range c.in.Supervisors {
				c.in.Supervisors[i].Ports = []int32{1}
			}
			test(c)
		})
	}
}

func TestADataflowKeepsItsWorkers(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 3, func(c *testCluster) {
		topo, second := c.addDataflow(1, 1, 1), c.in.Supervisors[1]
		c.pass("a1 a1 a1 a1")
		topo.Dataflow.Workers, topo.Rebalance = 2, true
		c.pass("b1 a1 a1 b1")
		c.lose("b")
		c.pass("c1 a1 a1 c1")
		c.lose("c")
		c.expectStatus(c.pass("a1 a1 a1 a1"), "on 1 of 2 workers")
		c.in.Supervisors = append(c.in.Supervisors, second)
		c.pass("a1 a1 a1 a1")
		topo.Rebalance = true
		c.pass("b1 a1 a1 b1")
		topo.Dataflow.Workers, topo.Rebalance = 1, true
		c.pass("b1 b1 b1 b1")
	})
}

func TestReplicasShareNoMachine(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 3, func(c *testCluster) {
		c.in.Supervisors[1].Host = "a"
		other := c.in.Supervisors[2]
		c.lose("c")
		c.addDataflow(2, 2, 1)
		c.expectStatus(c.pass("a1 a1 a1 a1"), "replica 2 of the dataflow needs a machine on which replica 1 does not run")
		c.in.Supervisors = append(c.in.Supervisors, other)
		c.pass("a1 a1 a1 a1 c1 c1 c1 c1")
		c.lose("c")
		c.pass("a1 a1 a1 a1")
	})
}

func TestReplicasShareARackOnlyIfTheyMust(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 4, func(c *testCluster) {
		for i, rack := range []string{"r1", "r1", "r1", "r2"} {
			c.in.Supervisors[i].Rack = rack
		}
		topo, apart := c.addDataflow(2, 4, 1), c.in.Supervisors[3]
		c.expectStatus(c.pass("a1 b1 a1 b1 d1 d1 d1 d1"), "on 3 of 4 workers")
		c.lose("d")
		c.expectStatus(c.pass("a1 b1 a1 b1 c1 c1 c1 c1"), "both replicas run in rack r1")
		c.in.Supervisors = append(c.in.Supervisors, apart)
		topo.Dataflow.Workers, topo.Rebalance = 2, true
		c.pass("d1 d1 d1 d1 c1 c1 c1 c1")
	})
}

func TestADataflowUnderResourceLimits(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 100, 100, 100)
	c.submit("minor", rank(29), 100)
	c.pass("a1")
	c.addDataflow(2, 2, 50)
	if out := c.pass("", "b1 b1 d1 d1 a1 a1 c1 c1"); out.Topologies[0].EvictedBy != "flow" {
		t.Errorf("the less important topology was evicted by %q", out.Topologies[0].EvictedBy)
	}
}

func TestRulesThatSeparateExecutorsDoNotApplyToADataflow(t *testing.T) {
	t.Parallel()
	for _, key := range []string{config.TopologyRasOneExecutorPerWorker, config.TopologyRasOneComponentPerWorker} {
		c := newTestCluster(t, 100, 100, 100, 100)
		c.addDataflow(1, 1, 10).Demand.Conf[key] = true
		out, err := scheduler.Schedule(c.in)
		if err != nil {
			t.Fatalf("%s: %v", key, err)
		}
		slots := map[scheduler.Slot]bool{}
		for _, p := range out.Topologies[0].Placements {
			slots[p.Slot] = true
		}
		if got := out.Topologies[0].Unplaced; len(got) > 0 {
			t.Errorf("%s: got the unplaced executors %v, want none", key, got)
		}
		if len(slots) != 1 {
			t.Errorf("%s: got the slots %v, want one slot", key, slots)
		}
	}
}

func TestADataflowKeepsToItsIsolatedMachines(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 100, 100, 100)
	c.submit("other", rank(0), 10)
	c.pass("a1")
	conf := c.addDataflow(1, 4, 10).Demand.Conf
	conf[config.TopologySchedulerStrategy] = "org.apache.storm.scheduler.resource.strategies.scheduling.RoundRobinResourceAwareStrategy"
	conf[config.TopologyIsolateMachines] = int64(2)
	out, err := scheduler.Schedule(c.in)
	if err != nil {
		t.Fatal(err)
	}
	nodes := map[string]bool{}
	for _, p := range out.Topologies[1].Placements {
		nodes[p.Slot.Node] = true
	}
	if got := out.Topologies[1].Unplaced; len(got) > 0 {
		t.Errorf("got the unplaced executors %v, want none", got)
	}
	if len(nodes) != 2 {
		t.Errorf("the dataflow runs on %v, want two supervisors", nodes)
	}
	if nodes["a"] {
		t.Errorf("the dataflow runs on %v, want it off supervisor a, which runs another topology", nodes)
	}
}

func TestADataflowRebalanceWithoutRoomIsReportedAsStuck(t *testing.T) {
	t.Parallel()
	for cpu, stuck := range map[float64]bool{40: false, 60: true} {
		c := newTestCluster(t, 100, 100)
		c.addDataflow(1, 1, 10)
		c.pass("a1 a1 a1 a1")
		current := c.in.Topologies[0].Current
		c.in.Topologies = nil
		topo := c.addDataflow(1, 1, cpu)
		topo.Current = current
		topo.Rebalance = true
		out, err := scheduler.Schedule(c.in)
		if err != nil {
			t.Fatalf("with %v CPU for each task: %v", cpu, err)
		}
		o := out.Topologies[0]
		if o.Stuck != stuck {
			t.Errorf("with %v CPU for each task: Stuck is %t, want %t", cpu, o.Stuck, stuck)
		}
		if o.Changed == stuck {
			t.Errorf("with %v CPU for each task: Changed is %t, want %t", cpu, o.Changed, !stuck)
		}
		if got := strings.Contains(o.Status, "no room"); got != stuck {
			t.Errorf("with %v CPU for each task: the status %q mentions the lack of room: got %t, want %t", cpu, o.Status, got, stuck)
		}
	}
}

func TestRackStatusReportsARackThatReplicasShare(t *testing.T) {
	t.Parallel()
	topo := newTestCluster(t, 100).addDataflow(2, 2, 1)
	placements := []scheduler.Placement{
		{Executor: topo.Executors[0], Slot: scheduler.Slot{Node: "a"}}, {Executor: topo.Executors[7], Slot: scheduler.Slot{Node: "b"}},
	}
	for rack, want := range map[string]string{"r1": "; both replicas run in rack r1", "r2": ""} {
		if got := topo.Dataflow.RackStatus(placements, map[string]string{"a": "r1", "b": rack}); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
	if got := scheduler.ResourceAware.DataflowWarnings(config.Conf{config.TopologySpreadComponents: []any{"c0"}}); len(got) != 1 {
		t.Errorf("a constraint gave the warnings %q", got)
	}
}

// TestDataflowProperties loses and returns machines, and rebalances, in clusters of any shape.
func TestDataflowProperties(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		c := newTestCluster(t, slices.Repeat([]float64{100}, rapid.IntRange(1, 6).Draw(r, "supervisors"))...)
		c.in.Kind = rapid.SampledFrom([]scheduler.Kind{scheduler.Default, scheduler.ResourceAware}).Draw(r, "kind")
		hosts := map[string]string{}
		for i := range c.in.Supervisors {
			s := &c.in.Supervisors[i]
			s.Ports, s.Host = s.Ports[:rapid.IntRange(1, 3).Draw(r, "ports")], rapid.SampledFrom([]string{"h1", "h2", "h3", "h4"}).Draw(r, "host")
			hosts[s.ID] = s.Host
		}
		all, topo := slices.Clone(c.in.Supervisors), c.addDataflow(2, 2, rapid.SampledFrom([]float64{1, 40}).Draw(r, "cpu"))
		topo.Dataflow.Hosts = hosts
		for range 8 {
			topo.Dataflow.Workers, topo.Rebalance = rapid.IntRange(2, 8).Draw(r, "workers"), rapid.Bool().Draw(r, "rebalance")
			c.in.Supervisors = slices.Clone(all)
			c.lose(rapid.SampledFrom([]string{"a", "b", "c", "none"}).Draw(r, "lost"))
			out, err := scheduler.Schedule(c.in)
			if err != nil {
				r.Fatal(err)
			}
			checkDataflow(r, topo, out.Topologies[0], hosts)
			topo.Current = nil
			for _, p := range out.Topologies[0].Placements {
				topo.Current = append(topo.Current, scheduler.Current{Placement: p, Alive: true})
			}
		}
	})
}

func checkDataflow(t *rapid.T, topo *scheduler.Topology, o scheduler.Outcome, hosts map[string]string) {
	replicaOn, slots := map[string]int{}, map[scheduler.Executor]scheduler.Slot{}
	for _, p := range o.Placements {
		own, host := topo.Dataflow.Stages[p.Executor].Replica, hosts[p.Slot.Node]
		if other, used := replicaOn[host]; used && other != own {
			t.Fatalf("both replicas are on %s: %v", host, o.Placements)
		}
		replicaOn[host], slots[p.Executor] = own, p.Slot
	}
	for _, c := range topo.Current {
		if !c.Alive {
			continue
		}
		now, placed := slots[c.Executor]
		if !placed {
			t.Fatalf("live executor %v from %v has no slot, want it placed", c.Executor, c.Slot)
		}
		if now != c.Slot && !topo.Rebalance {
			t.Fatalf("without a rebalance, live executor %v is on %v, want %v", c.Executor, now, c.Slot)
		}
	}
	if complete := len(o.Unplaced) == 0; complete != strings.HasPrefix(o.Status, "Fully Scheduled") {
		t.Fatalf("the status of the placement %v is %q", o.Placements, o.Status)
	}
}
