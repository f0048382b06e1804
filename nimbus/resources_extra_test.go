// SPDX-License-Identifier: Apache-2.0

package nimbus_test

import (
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/testbed"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestKeyedStateAndStandbyJVMsCountAsMemory(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		stateMB               uint64
		ofMachine, ofTopology bool
		status                string
	}{
		"All fits":             {506, true, true, "Running - Fully"},
		"State":                {617, false, false, "Not enough"},
		"A machine's standby":  {507, true, false, "Not enough"},
		"A topology's standby": {507, false, true, "Not enough"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := newResourceSite(t)
			info := &storm.SupervisorInfo{Hostname: nimbustest.Host, Meta: []int64{6700}, ResourcesMap: map[string]float64{"memory.mb": 1000, "cpu.pcore.percent": 400}}
			cluster.SetExtraMemory(info, c.stateMB, c.ofMachine)
			testbed.Must(t, s.State.SetSupervisor(t.Context(), "one", info))
			nimbustest.Until(t, "Nimbus knows the supervisor", func() bool {
				summary, err := s.c.GetClusterInfo(t.Context())
				return err == nil && len(summary.Supervisors) == 1
			})
			conf := config.Conf{config.TopologyAckerExecutors: int64(0), config.GustWorkerTwinEnabled: c.ofTopology}
			s.awaitStatus(nimbustest.Submit(t, s.c, "wc", conf, nimbustest.WordCount(1, 1, 1)), c.status) // It requests 384 MB.
		})
	}
}
