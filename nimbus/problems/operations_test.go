// SPDX-License-Identifier: Apache-2.0

// Tests of the problems about updates, rebalances, drains and clocks, and of those that share a cause.

package problems_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/internal/control/update"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestEachCauseIsOneProblem(t *testing.T) {
	t.Parallel()
	now := time.Unix(100_000, 0)
	one := func(topology problems.Topology, errors ...string) []problems.Topology {
		topology.Flow = &monitor.Flow{ID: "words-1-1", Name: "words"}
		for _, text := range errors {
			fault := &monitor.Fault{Time: now.UnixMilli(), Host: "h", Port: 1, Text: text}
			topology.Flow.Components = append(topology.Flow.Components, monitor.Component{ID: text[:1], Kind: monitor.Bolt, Error: fault})
		}
		return []problems.Topology{topology}
	}
	versions := func(last update.Version) []problems.Topology {
		return one(problems.Topology{Versions: []update.Version{{Number: 1, Status: update.Replaced}, {Number: 2, Status: update.Failed, Why: "it died"}, last}})
	}
	worker := func(w problems.Worker, errors ...string) []problems.Topology {
		w.Supervisor = "s"
		w.Host = "h"
		w.Port = 1
		return one(problems.Topology{Workers: []problems.Worker{w}}, errors...)
	}
	reverted := update.Version{Number: 3, Kind: update.Reverted, Restores: 1, Status: update.Running}
	recent := reverted
	recent.Time = now.Add(-time.Hour).UnixMilli()
	died := []time.Time{now}
	held := versions(update.Version{Number: 3, Status: update.Failed})
	held[0].Held = "cannot rescale"
	held[0].Workers = []problems.Worker{{}}
	for name, c := range map[string]struct {
		site       problems.Site
		kind, text string
	}{
		"Trial":       {problems.Site{Topologies: versions(update.Version{Number: 3, Status: update.Starting, Why: "no heartbeat"})}, "updating", "no heartbeat"},
		"Rollback":    {problems.Site{Topologies: versions(recent)}, "rolled-back", "it died"},
		"OldRollback": {problems.Site{Topologies: versions(reverted)}, "", ""},
		"Failed":      {problems.Site{Topologies: versions(update.Version{Number: 3, Status: update.Failed})}, "version-failed", "gust rollback words --to 1"},
		"Unconverted": {problems.Site{Topologies: held}, "version-failed", "cannot rescale"},
		"Rebalance":   {problems.Site{Topologies: worker(problems.Worker{Started: true, Dead: true, Rebalanced: now.Add(-15 * time.Second)})}, "", ""},
		"NeverBack":   {problems.Site{Topologies: worker(problems.Worker{Started: true, Dead: true, Rebalanced: now.Add(-time.Minute)})}, "worker-dead", ""},
		"Heap": {
			problems.Site{Topologies: worker(problems.Worker{HeapMB: 64, Restarts: died, LastDeath: "exited with code 1: java.lang.OutOfMemoryError: Java heap space"})},
			"worker-restarting", `"worker.heap.memory.mb": 128`,
		},
		"FixedHeap": {
			problems.Site{Topologies: worker(
				problems.Worker{HeapMB: 64, HeapFixedBy: "worker.childopts", Restarts: died, LastDeath: "Async loop died!: java.lang.OutOfMemoryError: Java heap space"},
				"java.lang.RuntimeException: java.lang.OutOfMemoryError: Java heap space",
			)},
			"worker-restarting", "raise -Xmx in worker.childopts",
		},
		"FullTmpfs": {
			problems.Site{Full: []problems.Full{{Supervisor: "s", Host: "h"}}, Topologies: worker(problems.Worker{}, "a: no room for state", "b: no room for state")},
			"state-full", `this stops tasks of "words"`,
		},
		"LongError": {problems.Site{Topologies: one(problems.Topology{}, strings.Repeat("x", 5000)+" Set this key.")}, "errors", "Set this key."},
		"Clocks": {
			problems.Site{Supervisors: 2, Clocks: []problems.Clock{{Host: "a", Ahead: -10 * time.Minute}, {Host: "b", Ahead: time.Minute}}}, "clock-skew", "10m0s behind",
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c.site.Now = now
			list := new(problems.Watch).Poll(&c.site)
			if c.kind == "" && len(list) == 0 {
				return
			}
			if len(list) != 1 || list[0].Kind != c.kind || !strings.Contains(list[0].Why+list[0].Advice, c.text) || len(list[0].Why) > 1300 {
				t.Errorf("%+v", list)
			}
		})
	}
}

func TestAdviceThatWouldFailIsLeftOut(t *testing.T) {
	t.Parallel()
	bolt := monitor.Component{
		ID: "split it", Kind: monitor.Bolt, Executors: 1, Tasks: 2, BackPressure: true,
		Capacity: 1,
	}
	failed := []update.Version{{Number: 1, Status: update.Replaced}, {Number: 2, Status: update.Failed}, {Number: 3, Restores: 1, Status: update.Failed}}
	for _, c := range []struct {
		topology problems.Topology
		suffix   string
	}{
		{problems.Topology{}, "gust autoscale words 'split it' --max 4"},
		{problems.Topology{Unscalable: []string{bolt.ID}}, "storm rebalance words -e 'split it'=2"},
		{problems.Topology{Versions: failed}, "as an update"},
	} {
		c.topology.Flow = &monitor.Flow{ID: "words-1-1", Name: "words", Status: "ACTIVE", Components: []monitor.Component{bolt}}
		var watch problems.Watch
		var list []monitor.Problem
		for second := range int64(60) {
			list = watch.Poll(&problems.Site{Now: time.Unix(1000+second, 0), Topologies: []problems.Topology{c.topology}})
		}
		if !slices.ContainsFunc(list, func(p monitor.Problem) bool { return strings.HasSuffix(p.Advice, c.suffix) }) {
			t.Errorf("no advice ends with %q: %+v", c.suffix, list)
		}
	}
}

func TestEachStuckDrainIsListed(t *testing.T) {
	t.Parallel()
	if list := new(problems.Watch).Poll(&problems.Site{Drains: []problems.Drain{{Host: "a"}, {Host: "b"}}}); len(list) != 2 {
		t.Errorf("%+v", list)
	}
}
