// SPDX-License-Identifier: Apache-2.0

// This file tests rebalances that change settings, and those that follow one another or are interrupted.

package nimbus_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus"
	"github.com/gust-stream/gust/nimbus/lifecycle"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/nimbus/scheduler"
	"github.com/gust-stream/gust/thrift/storm"
)

func withConf(overrides string) *storm.RebalanceOptions {
	return &storm.RebalanceOptions{WaitSecs: new(int32), TopologyConfOverrides: &overrides}
}

func withHeap(component string, mb float64) *storm.RebalanceOptions {
	return &storm.RebalanceOptions{WaitSecs: new(int32), TopologyResourcesOverrides: map[string]map[string]float64{component: {"onheap.memory.mb": mb}}}
}

// spoutOfFour is the spout's executor in fourWorkers.
func spoutOfFour() storm.ExecutorID { return storm.ExecutorID{9, 9} }

func TestASettingRestartsOnlyTheWorkersThatUseIt(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		options *storm.RebalanceOptions
		want    string
	}{
		"Nimbus":    {withConf(`{"topology.priority": 1, "topology.workers": 4}`), "[]"},
		"spouts":    {withConf(`{"topology.max.spout.pending": 7}`), "[5]"},
		"resources": {withHeap("spout", 300), "[5]"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := startFourWorkers(t)
			s.ok(s.Client(t).Rebalance(t.Context(), "wc", c.options))
			if got := s.restarted(); got != c.want || got != "[]" && s.sup.Pushed()[s.id].ExecutorNodePort[spoutOfFour()].Port[0] != 5 {
				t.Fatalf("the workers on %s are new", got)
			}
			// A new leader repeats the rebalance if the old one has crashed just before its end.
			base, err := s.State.Storm(t.Context(), s.id)
			s.ok(err)
			s.CrashNimbus()
			base.Status, base.PrevStatus = storm.TopologyStatus_REBALANCING, new(storm.TopologyStatus_ACTIVE)
			s.ok(s.State.SetStorm(t.Context(), s.id, lifecycle.Stored(base)))
			s.StartNimbus(t, patient)
			if got := s.restarted(); got != c.want {
				t.Errorf("after the repetition, the workers on %s are new", got)
			}
		})
	}
}

func TestTheResourceAwareSchedulerPlacesOnlyResizedWorkersAgain(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t, func(c *nimbus.Config) { c.Scheduler = scheduler.ResourceAware })
	s.ok(s.Client(t).Rebalance(t.Context(), "wc", withConf(`{"topology.priority": 1}`)))
	if got := s.restarted(); got != "[]" {
		t.Errorf("another priority restarts the workers on %s", got)
	}
	s.ok(s.Client(t).Rebalance(t.Context(), "wc", withHeap("spout", 100)))
	s.restarted()
	if got, want := s.restarted(), fmt.Sprint(s.sup.Pushed()[s.id].ExecutorNodePort[spoutOfFour()].Port); got != want {
		t.Errorf("the workers on %s are new, and the spout is on %s", got, want)
	}
}

func TestResourcesOfAnUnknownComponentAreRefused(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t)
	if err := s.Client(t).Rebalance(t.Context(), "wc", withHeap("cuont", 300)); err == nil || !strings.Contains(err.Error(), "no spout or bolt cuont") {
		t.Errorf("the answer is %v", err)
	}
}

func TestASecondRebalanceAvoidsThePortOfAWorkerThatIsEnding(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t, func(c *nimbus.Config) {
		c.Conf = config.Merge(c.Conf, config.Conf{config.SupervisorWorkerShutdownSleepSecs: int64(3600)})
	})
	ports := []int64{s.first.ExecutorNodePort[spoutOfFour()].Port[0]}
	for _, mb := range []float64{200, 300} {
		s.ok(s.Client(t).Rebalance(t.Context(), "wc", withHeap("spout", mb)))
		s.restarted()
		port := s.sup.Pushed()[s.id].ExecutorNodePort[spoutOfFour()].Port[0]
		if slices.Contains(ports, port) {
			t.Fatalf("after the ports %v, the spout gets %d", ports, port)
		}
		ports = append(ports, port)
	}
}

func TestAKillEndsARebalanceThatWaitsForItsWorkers(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t)
	c := s.Client(t)
	s.sup.Mute(true)
	s.ok(c.Rebalance(t.Context(), "wc", splitFirstCounter(1)))
	nimbustest.Until(t, "the assignment has changed", func() bool { return s.sup.Executors(s.id) == 9 })
	if err := c.Rebalance(t.Context(), "wc", withConf(`{"colour": "green"}`)); err == nil || !strings.Contains(err.Error(), "REBALANCING") {
		t.Errorf("a second rebalance is answered with %v", err)
	}
	s.ok(c.KillTopologyWithOpts(t.Context(), "wc", &storm.KillOptions{WaitSecs: new(int32)}))
	nimbustest.Until(t, "the workers are withdrawn", func() bool { return s.sup.Executors(s.id) == 0 })
}
