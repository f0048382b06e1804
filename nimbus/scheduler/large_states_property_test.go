// SPDX-License-Identifier: Apache-2.0

// This file tests the rules for large states on generated clusters.

package scheduler_test

import (
	"fmt"
	"maps"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/nimbus/scheduler/schedulertest"
)

// TestLargeStateProperties starts topologies while some supervisors are absent. It then brings those supervisors back, gives some executors
// large states, and may let a worker die.
func TestLargeStateProperties(t *testing.T) {
	t.Parallel()
	for _, kind := range []scheduler.Kind{scheduler.Default, scheduler.Even, scheduler.ResourceAware} {
		t.Run(kind.String(), func(t *testing.T) {
			t.Parallel()
			rapid.Check(t, func(r *rapid.T) {
				in := drawCluster(t, r, kind)
				all := in.Supervisors
				in.Supervisors = all[:rapid.IntRange(1, len(all)).Draw(r, "early")]
				scheduleUntilStable(r, &in)
				in.Supervisors = all
				for i := range in.Topologies {
					drawPrimaries(r, &in.Topologies[i], all)
				}
				scheduleUntilStable(r, &in)
			})
		})
	}
}

func drawCluster(t *testing.T, r *rapid.T, kind scheduler.Kind) scheduler.Input {
	t.Helper()
	c := newTestCluster(t, slices.Repeat([]float64{100}, rapid.IntRange(2, 4).Draw(r, "supervisors"))...)
	c.in.Kind = kind
	c.in.Limits = scheduler.BlacklistLimits{}
	c.in.Resources.NoEviction = true
	for i := range c.in.Supervisors {
		s := &c.in.Supervisors[i]
		s.Ports = s.Ports[:rapid.IntRange(1, 3).Draw(r, "ports")]
	}
	for i := range rapid.IntRange(1, 3).Draw(r, "topologies") {
		cpu := rapid.SampledFrom([]float64{1, 20}).Draw(r, "cpu")
		workers := rapid.IntRange(1, 3).Draw(r, "workers")
		shape := rapid.SampledFrom([]string{"plain", "mixed", "dataflow"}).Draw(r, "shape")
		var topo *scheduler.Topology
		if shape == "dataflow" {
			topo = c.addDataflow(min(workers, 2), workers, cpu)
		} else {
			topo = c.submit("t", nil, cpu, cpu, cpu, cpu)
		}
		if shape == "mixed" {
			topo.Engines = map[scheduler.Executor]scheduler.Engine{topo.Executors[2]: golang, topo.Executors[3]: golang}
		}
		topo.ID = fmt.Sprint(shape, i)
		topo.Workers = workers
		topo.Moves = true
		topo.Spread = scheduler.Spread{Above: 100, Most: rapid.SampledFrom([]int{0, max(workers, 2)}).Draw(r, "most")}
	}
	return c.in
}

// drawPrimaries gives some executors large states, and may mark a worker as dead.
func drawPrimaries(r *rapid.T, topo *scheduler.Topology, supervisors []scheduler.Supervisor) {
	letters := []byte(".?abcd")[:2+len(supervisors)]
	setPrimaries(topo, string(rapid.SliceOfN(rapid.SampledFrom(letters), len(topo.Executors), len(topo.Executors)).Draw(r, "primaries")))
	if len(topo.Current) == 0 || rapid.IntRange(0, 3).Draw(r, "dies") < 3 {
		return
	}
	for k := range topo.Current {
		topo.Current[k].Alive = topo.Current[k].Slot != topo.Current[0].Slot
	}
}

// scheduleUntilStable runs passes until a pass changes nothing, and checks the output of each pass.
func scheduleUntilStable(r *rapid.T, in *scheduler.Input) {
	for range 8 {
		out, err := scheduler.Schedule(*in)
		if err != nil {
			r.Fatal(err)
		}
		for _, o := range out.Topologies {
			r.Log(o.ID, o.Placements)
		}
		checkSlots(r, *in, out)
		checkExecutors(r, *in, out)
		if in.Kind == scheduler.ResourceAware {
			if err := schedulertest.Violations(*in, out); err != nil {
				r.Fatal(err)
			}
		}
		changed := false
		for i, o := range out.Topologies {
			topo := &in.Topologies[i]
			checkLargeStateRules(r, in.Kind, topo, o, out.Again)
			changed = changed || o.Changed
			topo.Current = nil
			for _, p := range o.Placements {
				topo.Current = append(topo.Current, scheduler.Current{Placement: p, Alive: true})
			}
		}
		if !changed {
			return
		}
	}
	r.Fatal("eight passes have not come to rest")
}

// checkLargeStateRules checks that engines and replicas stay apart, that no running executor is left without a slot, and that the topology
// keeps within the site's limit of workers.
func checkLargeStateRules(r *rapid.T, kind scheduler.Kind, topo *scheduler.Topology, o scheduler.Outcome, again bool) {
	engines := map[scheduler.Slot]scheduler.Engine{}
	replicas := map[string]int{}
	for _, p := range o.Placements {
		if other, used := engines[p.Slot]; used && other != topo.Engines[p.Executor] {
			r.Fatalf("%s has two engines on %v", o.ID, p.Slot)
		}
		engines[p.Slot] = topo.Engines[p.Executor]
		if topo.Dataflow == nil {
			continue
		}
		own := topo.Dataflow.Stages[p.Executor].Replica
		if other, used := replicas[p.Slot.Node]; used && other != own {
			r.Fatalf("%s has both replicas on %s", o.ID, p.Slot.Node)
		}
		replicas[p.Slot.Node] = own
	}
	if !slices.ContainsFunc(slices.Collect(maps.Values(topo.States)), func(s scheduler.State) bool { return s.Large }) {
		return
	}
	before := map[scheduler.Slot]bool{}
	complete := len(topo.Current) == len(topo.Executors)
	for _, c := range topo.Current {
		before[c.Slot] = true
		complete = complete && c.Alive
		lostSlot := c.Alive && slices.Contains(o.Unplaced, c.Executor)
		if lostSlot && !again {
			r.Fatalf("%s: running executor %v has lost its slot; Again is false, want true", o.ID, c.Executor)
		}
	}
	limited := complete || kind != scheduler.ResourceAware // As in Storm, a search opens as many workers as the resources need.
	if !limited || topo.Spread.Most <= 0 {
		return
	}
	if limit := max(topo.Spread.Most, len(before)); o.Workers > limit {
		r.Fatalf("%s has %d workers, want at most %d", o.ID, o.Workers, limit)
	}
}
