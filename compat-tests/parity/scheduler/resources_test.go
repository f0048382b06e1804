// SPDX-License-Identifier: Apache-2.0

package scheduler

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/compat-tests/internal/stockjava"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/nimbus/scheduler/schedulertest"
)

var resourceCases = flag.Int("resource-cases", 200, "number of generated clusters for the resource-aware scheduler")

// tally counts how the two schedulers have done. Most fields count topologies that had executors to place.
type tally struct {
	placed, sameWorkers, sameSuccess int
	refused, sameFailure, onlyGust   int
	evictions, stormsFault           int
}

// TestResourceAwareCompat gives the same clusters to Storm's ResourceAwareScheduler and to gust's. gust must place every topology that
// Storm places, exceed no limit, and choose the same numbers of ackers. Nearly all workers and status texts must be the same too.
func TestResourceAwareCompat(t *testing.T) {
	r := rand.New(rand.NewPCG(*seed, 0))
	all, questions := make([]*schedulertest.ResourceCase, *resourceCases), make([][]byte, *resourceCases)
	for i := range all {
		var err error
		if all[i], err = schedulertest.GenerateResources(r); err != nil {
			t.Fatal(err)
		}
		if questions[i], err = json.Marshal(all[i]); err != nil {
			t.Fatal(err)
		}
	}
	var n tally
	for i, raw := range stockjava.Ask(t, "java", "org.gust.compat.ResourceDriver", questions) {
		var want schedulertest.ResourceAnswer
		if err := json.Unmarshal(raw, &want); err != nil {
			t.Fatalf("case %d: %v", i, err)
		}
		n.compare(t, fmt.Sprintf("case %d of seed %d", i, *seed), all[i], want)
	}
	t.Logf("%d clusters: %+v", len(all), n)
	if n.placed < len(all)/2 || n.refused < len(all)/4 || n.evictions < len(all)/50 || n.stormsFault > len(all)/10 {
		t.Error("the generated clusters are too easy or too hard to compare the schedulers")
	}
	if min(n.sameWorkers, n.sameSuccess) < n.placed*9/10 || n.sameFailure < n.refused/2 {
		t.Error("too few workers or status texts are the same as Storm's")
	}
}

func (n *tally) compare(t *testing.T, name string, c *schedulertest.ResourceCase, want schedulertest.ResourceAnswer) {
	in, err := c.Input()
	if err != nil {
		t.Fatal(err)
	}
	out, err := scheduler.Schedule(in)
	if err == nil {
		err = schedulertest.Violations(in, out)
	}
	if err != nil {
		t.Fatalf("%s: %v", name, err)
	}
	// Storm reports success if only the last executor finds no slot, and then evicts nothing for it. gust evicts in that case too.
	if slices.ContainsFunc(c.Topologies, func(topo *schedulertest.ResourceTopology) bool {
		storms := want.Topologies[topo.ID]
		return strings.HasPrefix(storms.Status, "Running") && len(storms.Placed) < len(topo.Executors)
	}) {
		n.stormsFault++
		return
	}
	got := schedulertest.AnswerOf(out)
	for k, topo := range c.Topologies {
		storms, ours := want.Topologies[topo.ID], out.Topologies[k]
		for key := range topo.Added {
			if topo.Added.Int(key, -1) != storms.Added[key] {
				t.Errorf("%s: %s has %v, and in Storm %v", name, topo.ID, topo.Added, storms.Added)
			}
		}
		if len(storms.Placed) == len(topo.Executors) && len(ours.Unplaced) > 0 {
			t.Errorf("%s: only Storm places %s\nStorm: %s\ngust:  %s", name, topo.ID, storms.Status, ours.Status)
		}
		sameText := duration.ReplaceAllString(storms.Status, "") == duration.ReplaceAllString(ours.Status, "")
		switch {
		case strings.HasPrefix(storms.Status, "Running"):
			n.placed++
			n.sameSuccess += count(sameText)
			n.sameWorkers += count(slices.Equal(workers(topo, storms.Placed), workers(topo, got[topo.ID])))
		case len(storms.Placed) < len(topo.Executors):
			n.refused++
			n.sameFailure += count(sameText)
			n.onlyGust += count(len(ours.Unplaced) == 0)
		}
		n.evictions += count(ours.EvictedBy != "")
	}
}

var duration = regexp.MustCompile(` in \d+ ms`)

func count(yes bool) int {
	if yes {
		return 1
	}
	return 0
}

// workers describes each worker by its supervisor and components. Ports, and executors of one component, are interchangeable.
func workers(topo *schedulertest.ResourceTopology, lines []schedulertest.Line) (all []string) {
	bySlot := map[scheduler.Slot][]string{}
	for _, e := range topo.Executors {
		if i := slices.IndexFunc(lines, func(l schedulertest.Line) bool { return l.Start == e.Start }); i >= 0 {
			slot := scheduler.Slot{Node: lines[i].Node, Port: lines[i].Port}
			bySlot[slot] = append(bySlot[slot], e.Component)
		}
	}
	for slot, components := range bySlot {
		all = append(all, fmt.Sprint(slot.Node, components))
	}
	slices.Sort(all)
	return all
}
