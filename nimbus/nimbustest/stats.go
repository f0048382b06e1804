// SPDX-License-Identifier: Apache-2.0

// This file writes the statistics that workers would report.

package nimbustest

import (
	"testing"

	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/storm"
)

// ReportStats writes heartbeats for all workers of a WordCount in this site. They report 20 s of uptime, n tuples emitted by each executor, and
// n tuples executed by each bolt in 2 ms each.
func (s *Site) ReportStats(tb testing.TB, id string, n int64) {
	tb.Helper()
	a, err := s.State.Assignment(tb.Context(), id)
	if err != nil || a == nil {
		tb.Fatalf("assignment of %s: %v", id, err)
	}
	info, err := s.Client(tb).GetTopologyInfo(tb.Context(), id)
	if err != nil {
		tb.Fatalf("executors of %s: %v", id, err)
	}
	type slot struct {
		node string
		port int64
	}
	beats := map[slot]*storm.ClusterWorkerHeartbeat{}
	for _, e := range info.Executors {
		at := a.ExecutorNodePort[storm.ExecutorID{int64(e.ExecutorInfo.TaskStart), int64(e.ExecutorInfo.TaskEnd)}]
		if at == nil || at.Port[0] != int64(e.Port) { // it runs in another site
			continue
		}
		key := slot{at.Node, at.Port[0]}
		if beats[key] == nil {
			beats[key] = &storm.ClusterWorkerHeartbeat{StormID: id, UptimeSecs: 20, ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{}}
		}
		beats[key].ExecutorStats[e.ExecutorInfo] = statstest.Steady(e.ComponentID == "spout", n, 2)
	}
	for at, beat := range beats {
		if err := s.State.SetWorkerBeat(tb.Context(), id, at.node, at.port, beat); err != nil {
			tb.Fatalf("write heartbeat: %v", err)
		}
	}
}
