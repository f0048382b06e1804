// SPDX-License-Identifier: Apache-2.0

// Tests of supervisors that return with another address.

package nimbus_test

import (
	"maps"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAssignmentsFollowASupervisorToAnotherAddress(t *testing.T) {
	t.Parallel()
	s := nimbustest.Start(t, nimbustest.Options{})
	other := s.Supervisor(t, "other", 1)
	mover := s.SupervisorOn(t, "mover", "127.0.0.2", nil, 1)
	id := nimbustest.Submit(t, s.Client(t), "wc", config.Conf{config.TopologyWorkers: int64(2)}, nimbustest.WordCount(1, 1, 1))
	await := func(host, address string) (a *storm.Assignment) {
		t.Helper()
		nimbustest.Until(t, "the other supervisor is sent "+host+" "+address, func() bool {
			a = other.Pushed()[id]
			return a != nil && a.NodeHost["mover"] == host && cluster.Addresses(a)["mover"] == address
		})
		return a
	}
	first := await("127.0.0.2", "")

	mover.Stop()
	mover = s.SupervisorOn(t, "mover", "127.0.0.3", nil, 1)
	await("127.0.0.3", "")

	mover.Stop()
	info := storm.NewSupervisorInfo()
	cluster.SetAddress(info, "192.0.2.7")
	s.SupervisorOn(t, "mover", "127.0.0.3", info.SchedulerMeta, 1)
	if last := await("127.0.0.3", "192.0.2.7"); !maps.Equal(last.ExecutorStartTimeSecs, first.ExecutorStartTimeSecs) {
		t.Errorf("executors have been restarted: %v, then %v", first.ExecutorStartTimeSecs, last.ExecutorStartTimeSecs)
	}
}
