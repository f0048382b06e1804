// SPDX-License-Identifier: Apache-2.0

// This file tests that executors stay with their large states, and return to the primaries of those states.

package scheduler_test

import (
	"slices"
	"testing"

	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/scheduler"
)

// largeStatesOn returns the state of each executor, for keyed. The string has one character per executor: a letter is the primary of a
// large state, "?" is a large state without a primary, and "." is no state.
func largeStatesOn(primaries string) func(int) scheduler.State {
	return func(e int) scheduler.State {
		switch primaries[e] {
		case '.':
			return scheduler.State{}
		case '?':
			return scheduler.State{Large: true}
		}
		return scheduler.State{Large: true, Holder: primaries[e : e+1]}
	}
}

// onlyOneSlotOn returns a function that leaves one slot on each of the given supervisors, and no slot on the other supervisors.
func onlyOneSlotOn(nodes ...string) func(*scheduler.Input) {
	return func(in *scheduler.Input) {
		for i := range in.Supervisors {
			s := &in.Supervisors[i]
			s.Ports = nil
			if slices.Contains(nodes, s.ID) {
				s.Ports = []int32{1}
			}
		}
	}
}

func TestExecutorsStayWithLargeStates(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		workers             int
		on, primaries, want string
		tune                func(*scheduler.Input)
	}{
		"AWorkerReturnsWhole":          {1, "aaaa", ".cc.", "cccc", nil},
		"EachExecutorGoesToItsPrimary": {2, "aaaa", "cdcd", "cdcd", nil},
		"StatesWithoutAPrimaryStay":    {2, "aaaa", "c?c?", "caca", nil},
		"ALoadedStateStays":            {1, "aaaa", "a.c.", "aaca", nil},
		"FromALostSupervisor":          {1, "xxxx", ".dd.", "dddd", nil},
		"AnAbsentPrimary":              {1, "aaaa", ".xx.", "aaaa", nil},
		"APrimaryWithoutASlot":         {1, "aaaa", ".cc.", "aaaa", onlyOneSlotOn("a", "b")},
		"APrimaryWithoutJava":          {1, "aaaa", ".cc.", "aaaa", func(in *scheduler.Input) { in.Supervisors[2].NoJava = true }},
		"ASlowPrimary":                 {1, "aaaa", ".cc.", "cccc", func(in *scheduler.Input) { in.Supervisors[2].Slow = true }},
		"TheWorkerLimit":               {1, "aaaa", "a.c.", "aaaa", func(in *scheduler.Input) { in.Topologies[0].Spread.Most = 1 }},
		"NoSlotForALostWorker":         {3, "bxabxa", "b?ab?a", "baabba", onlyOneSlotOn("a", "b")},
		"AFreeSlotMovesNoState":        {3, "babbaa", "babbaa", "babbaa", nil},
		"SmallStatesAreEvenedUp":       {3, "babbaa", "......", "abcabc", onlyOneSlotOn("a", "b", "c")},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			in := keyed(c.workers, c.on, largeStatesOn(c.primaries))
			if c.tune != nil {
				c.tune(&in)
			}
			settlesOn(t, in, c.want)
		})
	}
}

func TestARebalanceUsesTheSlotsThatLargeStatesLeaveFree(t *testing.T) {
	t.Parallel()
	out, err := scheduler.Schedule(keyed(2, "aaaa", largeStatesOn("aaaa")))
	if err != nil || out.Topologies[0].Lack != errcode.NoRebalance {
		t.Errorf("before the rebalance: %+v, %v", out, err)
	}
	in := keyed(2, "aaaa", largeStatesOn("....")) // Nimbus marks no states in a rebalance.
	in.Topologies[0].Rebalance = true
	settlesOn(t, in, "abab")
}

func setPrimaries(topo *scheduler.Topology, primaries string) {
	topo.Stateful = true
	topo.States = map[scheduler.Executor]scheduler.State{}
	for i, e := range topo.Executors {
		topo.States[e] = largeStatesOn(primaries)(i)
	}
}

func TestADataflowReturnsToThePrimariesOfItsStates(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 3, func(c *testCluster) {
		topo := c.addDataflow(1, 1, 1)
		c.pass("a1 a1 a1 a1")
		setPrimaries(topo, "cccc")
		if out := c.pass("c1 c1 c1 c1"); !out.Topologies[0].Returned {
			c.t.Errorf("the outcome does not give the cause: %+v", out)
		}
	})
}

func TestNoReplicaReturnsToTheMachineOfTheOther(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 3, func(c *testCluster) {
		topo := c.addDataflow(2, 2, 1)
		c.pass("a1 a1 a1 a1 b1 b1 b1 b1")
		c.in.Supervisors[1].Ports = []int32{1, 2}
		setPrimaries(topo, "bbbb....")
		c.pass("a1 a1 a1 a1 b1 b1 b1 b1")
		setPrimaries(topo, "cccccccc")
		c.pass("c1 c1 c1 c1 b1 b1 b1 b1")
	})
}

func TestAReturnKeepsWithinTheResources(t *testing.T) {
	t.Parallel()
	c := newTestCluster(t, 100, 50)
	topo := c.submit("t", nil, 40, 40)
	c.pass("a1 a1")
	setPrimaries(topo, "bb")
	c.pass("b1 a1")
	c.pass("b1 a1")
}

func TestAReturnKeepsWithinTheLimitOfWorkers(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 2, func(c *testCluster) {
		topo := c.submit("t", nil, 10, 10)
		topo.Workers = 1
		topo.Spread = scheduler.Spread{Above: 100, Most: 1}
		c.pass("a1 a1")
		setPrimaries(topo, "ab")
		if out := c.pass("a1 a1"); out.Topologies[0].Returned {
			c.t.Errorf("the outcome reports a return: %+v", out)
		}
		topo.Spread.Most = 2
		c.pass("a1 b1")
	})
}

func TestExecutorsReturnAsFarAsTheWorkerLimitAllows(t *testing.T) {
	t.Parallel()
	for name, k := range map[string]struct {
		replicas, workers   int
		on, primaries, want string
	}{
		"AWorkerMovesWhole":     {0, 1, "aaaa", ".cc.", "c1 c1 c1 c1"},
		"ADataflowMovesWhole":   {1, 1, "aaaa", "..cc", "c1 c1 c1 c1"},
		"AReplicaMovesWhole":    {2, 2, "aaaabbbb", "..cc....", "c1 c1 c1 c1 b1 b1 b1 b1"},
		"OnlyOneReplicaCanMove": {2, 2, "aaaabbbb", "ccccbbdb", "c1 c1 c1 c1 b1 b1 b1 b1"},
		"OnlyOneTaskCanMove":    {0, 2, "aabb", "bacb", "b1 a1 b1 b1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inAllSchedulers(t, 4, func(c *testCluster) {
				var topo *scheduler.Topology
				if k.replicas > 0 {
					topo = c.addDataflow(k.replicas, k.workers, 1)
				} else {
					topo = c.submit("t", nil, 1, 1, 1, 1)
				}
				topo.Workers = k.workers
				topo.Spread = scheduler.Spread{Above: 100, Most: k.workers}
				for i, e := range topo.Executors {
					at := scheduler.Placement{Executor: e, Slot: scheduler.Slot{Node: k.on[i : i+1], Port: 1}}
					topo.Current = append(topo.Current, scheduler.Current{Placement: at, Alive: true})
				}
				setPrimaries(topo, k.primaries)
				c.pass(k.want)
				c.pass(k.want)
			})
		})
	}
}

func TestExecutorsReturnToABlacklistedPrimary(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 2, func(c *testCluster) {
		topo := c.submit("t", nil, 10, 10)
		topo.Workers = 1
		c.in.Limits = scheduler.DefaultBlacklistLimits()
		c.in.Blacklist = scheduler.Blacklist{"a": {Until: c.in.Now + 1000}}
		c.pass("b1 b1")
		setPrimaries(topo, "aa")
		c.pass("a1 a1")
	})
}

func TestAReturnLeavesRoomForTheOtherExecutors(t *testing.T) {
	t.Parallel()
	inAllSchedulers(t, 1, func(c *testCluster) {
		topo := c.submit("t", nil, 10, 10)
		topo.Workers = 1
		setPrimaries(topo, ".a")
		c.pass("a1 a1")
		c.pass("a1 a1")
	})
}

func TestAReturnDoesNotTakeBackASurplusSlot(t *testing.T) {
	t.Parallel()
	in := keyed(1, "aabb", largeStatesOn("aabb"))
	onlyOneSlotOn("a", "b")(&in)
	in.Topologies = append(in.Topologies, scheduler.Topology{ID: "other", Workers: 1, Executors: mixed(1, 1, 0).Executors})
	out, err := scheduler.Schedule(in)
	if err != nil {
		t.Fatal(err)
	}
	if got := out.Topologies[1].Unplaced; len(got) > 0 {
		t.Errorf("the other topology has the unplaced executors %v, want none", got)
	}
}

func TestADeadExecutorRejoinsItsWorkerAtOnce(t *testing.T) {
	t.Parallel()
	in := keyed(1, "aaaa", largeStatesOn("aaa."))
	in.Topologies[0].Current[3].Alive = false
	out, err := scheduler.Schedule(in)
	if err != nil || !out.Again {
		t.Errorf("no further pass is requested: %+v, %v", out, err)
	}
	in.Topologies[0].Current = in.Topologies[0].Current[:3]
	settlesOn(t, in, "aaaa")
}
