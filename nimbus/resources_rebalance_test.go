// SPDX-License-Identifier: Apache-2.0

// This file tests that the resource-aware scheduler does not let a rebalance take a topology's workers away.

package nimbus_test

import (
	"errors"
	"strings"
	"testing"

	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestARebalanceThatDoesNotFitIsRefused(t *testing.T) {
	t.Parallel()
	s, ctx := newResourceSite(t), t.Context()
	s.Supervisor(t, "a", 1, 2)
	topology := nimbustest.WordCount(1, 1, 1)
	topology.Bolts["count"].Common.JSONConf = new(`{"topology.tasks": 4}`)
	id := nimbustest.Submit(t, s.c, "wc", withCPU(100, 0), topology)
	s.awaitStatus(id, placedByDefault)
	before := s.assignment(id)
	moreCPU := &storm.RebalanceOptions{WaitSecs: new(int32), TopologyResourcesOverrides: map[string]map[string]float64{"count": {"cpu.pcore.percent": 300}}}
	for name, options := range map[string]*storm.RebalanceOptions{
		"requests":  moreCPU,
		"conf":      {WaitSecs: new(int32), TopologyConfOverrides: new(`{"topology.ras.one.executor.per.worker": true}`)},
		"executors": {WaitSecs: new(int32), NumExecutors: map[string]int32{"count": 4}},
	} {
		invalid, ok := errors.AsType[*storm.InvalidTopologyException](s.c.Rebalance(ctx, "wc", options))
		if !ok || !strings.Contains(invalid.Msg, lacksResources) {
			t.Fatalf("a rebalance of the %s is answered with %v", name, invalid)
		}
	}
	if summary := s.awaitStatus(id, placedByDefault); summary.Status != "ACTIVE" || !before.Equals(s.assignment(id)) {
		t.Errorf("the topology is now %v", summary)
	}
	s.Supervisor(t, "b", 1)
	nimbustest.Until(t, "the rebalance is accepted", func() bool { return s.c.Rebalance(ctx, "wc", moreCPU) == nil })
	nimbustest.Until(t, "it has more CPU", func() bool {
		summary, err := s.c.GetTopologySummary(ctx, id)
		return err == nil && summary.GetAssignedCPU() == 500
	})

	// A topology that waits has nothing to lose, and may need several rebalances until it fits.
	s.awaitStatus(nimbustest.Submit(t, s.c, "waiting", withCPU(400, 29), nimbustest.WordCount(1, 1, 1)), lacksResources)
	testbed.Must(t, s.c.Rebalance(ctx, "waiting", moreCPU))
}
