// SPDX-License-Identifier: Apache-2.0

// This file tests which workers a rebalance restarts, what the spouts do meanwhile, and that a new leader completes it.

package nimbus_test

import (
	"context"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

// fourWorkers is a topology with four workers on one supervisor. Only the first executor of "count" has two tasks.
type fourWorkers struct {
	*nimbustest.Site
	t     *testing.T
	sup   *nimbustest.Supervisor
	id    string
	first *storm.Assignment
}

func startFourWorkers(t *testing.T, tune ...func(*nimbus.Config)) *fourWorkers {
	t.Helper()
	s := &fourWorkers{Site: nimbustest.Start(t, nimbustest.Options{Tune: func(c *nimbus.Config) {
		for _, change := range append(tune, patient) {
			change(c)
		}
	}}), t: t}
	s.sup = s.Supervisor(t, "a", 1, 2, 3, 4, 5, 6)
	topology := nimbustest.WordCount(1, 1, 6)
	topology.Bolts["count"].Common.JSONConf = new(`{"topology.tasks": 7}`)
	s.id = nimbustest.Submit(t, s.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(4), config.TopologyAckerExecutors: int64(0)}, topology)
	nimbustest.Until(t, "it is assigned", func() bool { return s.sup.Executors(s.id) == 8 })
	s.first = s.sup.Pushed()[s.id]
	return s
}

func splitFirstCounter(wait int32) *storm.RebalanceOptions {
	return &storm.RebalanceOptions{WaitSecs: &wait, NumExecutors: map[string]int32{"count": 7}}
}

func (s *fourWorkers) ok(err error) {
	s.t.Helper()
	if err != nil {
		s.t.Fatal(err)
	}
}

// restarted waits until the rebalance has finished, and returns the ports whose workers are new.
func (s *fourWorkers) restarted() string {
	s.t.Helper()
	c := s.Client(s.t)
	nimbustest.Until(s.t, "the rebalance has finished", func() bool { return status(s.t, c) == "ACTIVE" })
	a, err := s.State.Assignment(s.t.Context(), s.id)
	s.ok(err)
	nimbustest.Until(s.t, "the supervisor is told", func() bool { return cluster.RebalancedAt(s.sup.Pushed()[s.id]) == cluster.RebalancedAt(a) })
	var ports []int64
	for id, at := range a.ExecutorNodePort {
		if old := s.first.ExecutorNodePort[id]; old == nil || !old.Equals(at) || a.ExecutorStartTimeSecs[id] != s.first.ExecutorStartTimeSecs[id] {
			ports = append(ports, at.Port[0])
			if a.ExecutorStartTimeSecs[id] != cluster.RebalancedAt(a) {
				s.t.Errorf("the new executor %v is not marked", id)
			}
		}
	}
	slices.Sort(ports)
	return fmt.Sprint(slices.Compact(ports))
}

func TestARebalanceWithoutAWaitChangesOneWorkerAndStopsNoSpout(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t)
	var paused atomic.Bool
	nimbustest.Background(t, "a worker's watch", func(ctx context.Context) error {
		return s.State.WatchStorm(ctx, s.id, func(base *storm.StormBase) {
			if base != nil && base.Status != storm.TopologyStatus_ACTIVE {
				paused.Store(true)
			}
		})
	})
	s.sup.Mute(true) // it does not wait for the new worker
	s.ok(s.Client(t).Rebalance(t.Context(), "wc", splitFirstCounter(0)))
	if got := s.restarted(); got != "[5]" || paused.Load() {
		t.Errorf("the workers on %s are new, and the spouts have paused: %t", got, paused.Load())
	}
}

func TestSpoutsPauseUntilTheNewWorkerIsUp(t *testing.T) {
	t.Parallel()
	testbed.Long(t)
	s := startFourWorkers(t)
	s.sup.Mute(true)
	s.ok(s.Client(t).Rebalance(t.Context(), "wc", splitFirstCounter(1)))
	nimbustest.Until(t, "the assignment has changed", func() bool { return s.sup.Executors(s.id) == 9 })
	s.ok(s.Client(t).Debug(t.Context(), "wc", "", false, 0)) // this waits for the end of the switch
	base, err := s.State.Storm(t.Context(), s.id)
	if s.ok(err); base.Status != storm.TopologyStatus_REBALANCING {
		t.Errorf("workers see %v while one of them is missing", base.Status)
	}
	s.sup.Mute(false)
	if got := s.restarted(); got != "[5]" {
		t.Errorf("the workers on %s are new", got)
	}
}

func TestOnlyAChangedKeyOfAllWorkersRestartsThemAll(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t)
	for _, c := range []struct{ overrides, want string }{{`{"topology.workers": 4}`, "[]"}, {`{"topology.debug": true}`, "[1 2 3 4]"}} {
		s.ok(s.Client(t).Rebalance(t.Context(), "wc", &storm.RebalanceOptions{WaitSecs: new(int32), TopologyConfOverrides: &c.overrides}))
		if got := s.restarted(); got != c.want {
			t.Errorf("after %s the workers on %s are new", c.overrides, got)
		}
	}
}

// TestANewLeaderCompletesARebalance leaves the cluster state as a crash does after each write of a rebalance.
func TestANewLeaderCompletesARebalance(t *testing.T) {
	t.Parallel()
	for _, after := range []string{"request", "counts", "assignment"} {
		t.Run(after, func(t *testing.T) {
			t.Parallel()
			s := startFourWorkers(t)
			base, err := s.State.Storm(t.Context(), s.id)
			s.ok(err)
			actions, err := lifecycle.Next(s.id, base, lifecycle.Request{Event: lifecycle.Rebalance, Rebalance: splitFirstCounter(0)})
			s.ok(err)
			if base = actions[0].Base; after != "request" {
				base = lifecycle.Applied(base)
			}
			if after == "assignment" {
				s.ok(s.Client(t).Rebalance(t.Context(), "wc", splitFirstCounter(0)))
				s.restarted()
			}
			s.CrashNimbus()
			s.ok(s.State.SetStorm(t.Context(), s.id, lifecycle.Stored(base)))
			s.StartNimbus(t, patient)
			nimbustest.Until(t, "the stored base has no pending rebalance", func() bool {
				stored, err := s.State.Storm(t.Context(), s.id)
				return err == nil && stored.PrevStatus == nil
			})
			if got := s.restarted(); got != "[5]" {
				t.Errorf("the workers on %s are new", got)
			}
		})
	}
}

func TestTheResourceAwareSchedulerKeepsWorkersToo(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t, func(c *nimbus.Config) { c.Scheduler = scheduler.ResourceAware })
	s.ok(s.Client(t).Rebalance(t.Context(), "wc", splitFirstCounter(0)))
	s.restarted()
	for id, at := range s.sup.Pushed()[s.id].ExecutorNodePort {
		for other, otherAt := range s.sup.Pushed()[s.id].ExecutorNodePort {
			if a, b := s.first.ExecutorNodePort[id], s.first.ExecutorNodePort[other]; a != nil && b != nil && a.Equals(b) != at.Equals(otherAt) {
				t.Fatalf("the executors %v and %v were regrouped", id, other)
			}
		}
	}
}
