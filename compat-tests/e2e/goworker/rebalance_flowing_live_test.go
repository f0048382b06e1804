// SPDX-License-Identifier: Apache-2.0

//go:build live

package goworker

// This file rebalances Go workers with keyed state while their spout runs. No tuple times out within the test, so a lost one is never acked.

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/compat-tests/gustcluster"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/thrift/leader"
	"github.com/gust-stream/gust/thrift/storm"
)

// rebalanceTo rebalances without a wait unless the options have one, and waits until the topology is active again.
func (r *rig) rebalanceTo(options storm.RebalanceOptions) {
	r.t.Helper()
	if options.WaitSecs == nil {
		options.WaitSecs = new(int32)
	}
	testbed.Must(r.t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Rebalance(ctx, name, &options) }))
	r.await("the end of the rebalance", func() bool { return r.summary().Status == "ACTIVE" })
}

// keeps waits until exactly this many of the earlier workers are left among the total, and all tuples so far are acked.
func (r *rig) keeps(what string, before []int, stayed, total int) {
	r.t.Helper()
	r.await("the workers after "+what, func() bool {
		now := r.workers()
		return len(now) == total && len(slices.DeleteFunc(now, func(pid int) bool { return !slices.Contains(before, pid) })) == stayed
	})
	r.losesNothing(what)
}

// losesNothing pauses the spout until all its tuples are acked.
func (r *rig) losesNothing(what string) {
	r.t.Helper()
	r.goesOn()
	testbed.Must(r.t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Deactivate(ctx, name) }))
	r.await("an ack for each tuple after "+what, func() bool { return r.count("stop") == r.count("start") && r.count("ack") == r.count("emit") })
	testbed.Must(r.t, r.ask(func(ctx context.Context, n *leader.Nimbus) error { return n.Activate(ctx, name) }))
	r.goesOn()
	r.t.Logf("after %s: %d tuples, %d failed", what, r.count("emit"), r.count("fail"))
}

// rebalanceDuringMove rebalances as soon as a move of the linked bolt is announced. The move is then abandoned, unless it has just switched.
func (r *rig) rebalanceDuringMove(s *gustcluster.Site, options storm.RebalanceOptions) {
	r.t.Helper()
	binary := testbed.Gust(r.t)
	state, err := s.State(r.t.Context())
	testbed.Must(r.t, err)
	defer state.Close()
	watching, stop := context.WithCancel(r.t.Context())
	outcome := make(chan string, 1)
	go func() {
		defer stop()
		text, err := exec.CommandContext(r.t.Context(), binary, "move", name, "linked", "-c", fmt.Sprint("nimbus.thrift.port=", r.port)).CombinedOutput()
		outcome <- fmt.Sprint(string(text), err)
	}()
	_ = state.WatchPendingMigration(watching, func(a cluster.PendingMigration) { // it ends with the context
		if a.ID != "" {
			stop()
		}
	})
	r.rebalanceTo(options)
	r.t.Logf("gust move: %s", <-outcome)
}

func TestRebalancesOfGoBoltsWithoutAWaitLoseNoTuple(t *testing.T) {
	program := buildProgram(t, "counting")
	r, s := newSiteRig(t, "supervisor.worker.shutdown.sleep.secs: 3") // the default, within which an old worker forwards tuples
	r.submitCounting(program)
	r.goesOn()
	before := r.workers()
	r.rebalanceTo(storm.RebalanceOptions{WaitSecs: new(int32(3)), NumWorkers: new(int32(4))})
	r.keeps("one worker for each executor", before, 0, 4)

	heap := func(mb float64) storm.RebalanceOptions {
		return storm.RebalanceOptions{TopologyResourcesOverrides: map[string]map[string]float64{"linked": {"onheap.memory.mb": mb}}}
	}
	before = r.workers()
	r.rebalanceTo(storm.RebalanceOptions{TopologyConfOverrides: new(`{"topology.priority": 3, "topology.worker.childopts": "-Dx=y"}`)})
	r.rebalanceTo(heap(200))
	r.keeps("keys that no worker uses, and a bolt's resources", before, 3, 4)

	before = r.workers()
	r.rebalanceTo(storm.RebalanceOptions{NumWorkers: new(int32(3))})
	r.keeps("fewer workers", before, 2, 3)

	before = r.workers()
	testbed.Must(t, r.ask(func(ctx context.Context, n *leader.Nimbus) error {
		return n.Rebalance(ctx, name, &storm.RebalanceOptions{WaitSecs: new(int32(3)), TopologyConfOverrides: new(`{"topology.max.spout.pending": 5000}`)})
	}))
	s.Daemon("nimbus").Kill()
	testbed.Must(t, s.StartDaemon(t.Context(), "nimbus"))
	r.await("the end of the rebalance", func() bool { return r.summary().Status == "ACTIVE" })
	r.keeps("a spout's key and a restart of Nimbus", before, 2, 3)

	r.rebalanceDuringMove(s, storm.RebalanceOptions{WaitSecs: new(int32(3)), NumWorkers: new(int32(2))})
	r.await("two workers", func() bool { return len(r.workers()) == 2 })
	r.losesNothing("a rebalance during a move")

	emitted := r.count("emit")
	r.await("states that have counted every tuple", func() bool {
		_, linked := r.counted("linked")
		_, shell := r.counted("shell")
		return min(linked, shell) >= emitted
	})
}
