// SPDX-License-Identifier: Apache-2.0

// Tests of drains, with supervisors that run no workers.

package nimbus_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

func (s spread) drain(r machines.Request) (machines.Drain, error) {
	return machines.DrainCall().Ask(s.t.Context(), s.Client(s.t), r)
}

// awaitDrain waits until the only drain meets a condition.
func (s spread) awaitDrain(what string, holds func(machines.Drain) bool) {
	s.t.Helper()
	c := s.Client(s.t)
	nimbustest.Until(s.t, what, func() bool {
		list, err := machines.ListCall().Ask(s.t.Context(), c, struct{}{})
		return err == nil && len(list.Drains) == 1 && holds(list.Drains[0])
	})
}

func (s spread) awaitEvent(kind cluster.EventKind, why string) {
	s.t.Helper()
	(&updated{Site: s.Site, t: s.t}).awaitEvent(kind, why)
}

func TestADrainEmptiesAMachineAndKeepsItEmpty(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off", "spout", "split", "count")
	expectError(t, errorOf(s.drain(machines.Request{Host: "nowhere"})), "no running supervisor")
	expectError(t, errorOf(s.drain(machines.Request{Host: "a", Undo: true})), "is not drained")
	expectError(t, errorOf(s.drain(machines.Request{Host: nimbustest.Host})), "no other supervisor has a free slot")
	if d, err := s.drain(machines.Request{Host: "a", DryRun: true}); err != nil || d.Workers != 1 {
		t.Fatalf("dry run: %+v, %v", d, err)
	}
	if _, err := s.drain(machines.Request{Host: "a"}); err != nil {
		t.Fatal(err)
	}
	s.awaitDrain("the machine is empty", func(d machines.Drain) bool { return d.Workers == 0 })
	if got := s.slots(); got != "b2 b1 b2 b1" {
		t.Errorf("the tasks are on %s, so the worker has not stayed together", got)
	}

	s.CrashNimbus()
	s.StartNimbus(t, nil)
	s.awaitDrain("the drain is done", func(d machines.Drain) bool { return d.Done })
	s.awaitEvent(cluster.HostDrained, "no worker")
	c := s.Client(t)
	expectError(t, errorOf(move.Ask(t.Context(), c, move.Request{Topology: "wc", Task: 1, To: "a"})), "no supervisor that accepts work")
	late := nimbustest.Submit(t, c, "late", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
	status := func(want string) func() bool {
		return func() bool {
			summary, err := c.GetTopologySummary(t.Context(), late)
			return err == nil && strings.Contains(summary.GetSchedStatus(), want)
		}
	}
	nimbustest.Until(t, "a new topology gets no slot there", status("no free slot"))
	if _, err := s.drain(machines.Request{Host: "a", Undo: true}); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "it gets one after the undo", status("Fully Scheduled"))
	s.awaitEvent(cluster.DrainUndone, "by 127.0.0.1")
}

func TestTheUndoOfAHostIncludesItsSupervisors(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off")
	for _, name := range []string{"a", nimbustest.Host} {
		if _, err := s.drain(machines.Request{Host: name, Force: true}); err != nil {
			t.Fatal(err)
		}
	}
	expectError(t, errorOf(s.drain(machines.Request{Host: "a", Undo: true})), "would stay drained with its host")
	if _, err := s.drain(machines.Request{Host: nimbustest.Host, Undo: true}); err != nil {
		t.Fatal(err)
	}
	if list, err := machines.ListCall().Ask(t.Context(), s.Client(t), struct{}{}); err != nil || len(list.Drains) > 0 {
		t.Fatalf("%+v, %v", list.Drains, err)
	}
}

func TestAForcedDrainWaitsForRoom(t *testing.T) {
	t.Parallel()
	s := newSpread(t, "off")
	nimbustest.Submit(t, s.Client(t), "filler", config.Conf{config.TopologyWorkers: int64(2)}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the drain is refused", func() bool {
		_, err := s.drain(machines.Request{Host: "b", DryRun: true})
		return err != nil && strings.Contains(err.Error(), "the worker of filler on port 2 cannot move")
	})
	if d, err := s.drain(machines.Request{Host: "b", Force: true}); err != nil || !d.Stuck || d.Workers != 2 {
		t.Fatalf("%+v, %v", d, err)
	}
	s.Supervisor(t, "c", 1)
	s.awaitDrain("one worker has moved", func(d machines.Drain) bool { return d.Workers == 1 && d.Stuck })
	s.Supervisor(t, "d", 1)
	s.awaitDrain("both have moved", func(d machines.Drain) bool { return d.Workers == 0 && len(d.Obstacles) == 0 })
}

func TestADrainCountsTheResourcesOfAllItsWorkers(t *testing.T) {
	t.Parallel()
	r := newResourceSite(t)
	s := spread{Site: r.Site, t: t}
	add := func(id string, cpu float64) {
		info := &storm.SupervisorInfo{Hostname: id, Meta: []int64{1, 2}, ResourcesMap: map[string]float64{"memory.mb": 4000, "cpu.pcore.percent": cpu}}
		testbed.Must(t, s.State.SetSupervisor(t.Context(), id, info))
	}
	add("a", 400)
	for _, name := range []string{"one", "two"} { // Each requests 180 %.
		r.awaitStatus(nimbustest.Submit(t, r.c, name, withCPU(60, 29), nimbustest.WordCount(1, 1, 1)), placedByDefault)
	}
	add("b", 300)
	var err error
	nimbustest.Until(t, "the first worker has room", func() bool {
		_, err = s.drain(machines.Request{Host: "a", DryRun: true})
		return err == nil || strings.Count(err.Error(), "cannot move") == 1
	})
	expectError(t, err, "has the resources for it")
	add("c", 200)
	nimbustest.Until(t, "the drain is accepted", func() bool { return errorOf(s.drain(machines.Request{Host: "a"})) == nil })
	s.awaitDrain("the machine is empty", func(d machines.Drain) bool { return d.Workers == 0 })
}

// TestAnUndoAbandonsTheMigrationOfADrain has a target that never gets ready, and a new leader in between.
func TestAnUndoAbandonsTheMigrationOfADrain(t *testing.T) {
	t.Parallel()
	s := spread{Site: nimbustest.Start(t, nimbustest.Options{}), t: t}
	source := s.Supervisor(t, "source", 6700)
	id := nimbustest.Submit(t, s.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the topology runs", func() bool { return source.Executors(id) > 0 })
	target := s.Supervisor(t, "target", 6701)
	target.Stop()
	target.MaxFrame = 1 << 20 // this marks it as a gust supervisor
	target.Restart(t)
	s.CrashNimbus()
	s.StartNimbus(t, nil)
	nimbustest.Until(t, "the drain is accepted", func() bool { return errorOf(s.drain(machines.Request{Host: "source"})) == nil })
	var seen []string
	announced := func() bool {
		a, err := s.State.PendingMigration(t.Context())
		fresh := err == nil && a.ID != "" && !slices.Contains(seen, a.ID)
		seen = append(seen, a.ID)
		return fresh
	}
	nimbustest.Until(t, "a migration is announced", announced)
	s.CrashNimbus()
	s.StartNimbus(t, nil)
	nimbustest.Until(t, "the next leader announces another", announced)
	if _, err := s.drain(machines.Request{Host: "source", Undo: true}); err != nil {
		t.Fatal(err)
	}
	s.awaitEvent(cluster.MoveGivenUp, "the drain has been undone")
	if target.Executors(id) > 0 {
		t.Error("the worker has moved")
	}
}
