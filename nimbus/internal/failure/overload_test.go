// SPDX-License-Identifier: Apache-2.0

package failure

import (
	"testing"
	"time"

	"go.uber.org/zap"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

type unheeded struct{}

func (unheeded) Add(cluster.Event) {}
func (unheeded) Schedule()         {}
func (unheeded) Ready() bool       { return true }

func TestAnOverloadedClusterGetsTheTaskTimeout(t *testing.T) {
	t.Parallel()
	// gaps has, by supervisor, the seconds between which it sends no heartbeat.
	type gaps map[string][2]int
	starved := gaps{"a": {1, 9}, "b": {5, 13}, "c": {10, 18}}
	for name, c := range map[string]struct {
		gaps      gaps
		restarted string
		// The supervisor with the worker fails at failure, and is lost want seconds later.
		failure, want int
	}{
		"Starved":           {gaps: starved, failure: 50, want: 30},
		"StarvedLongAgo":    {gaps: starved, failure: 130, want: 5},
		"OneWasRestarted":   {gaps: starved, restarted: "b", failure: 50, want: 5},
		"OnlyTwo":           {gaps: gaps{"a": {1, 9}, "c": {10, 18}}, failure: 50, want: 5},
		"OneOutage":         {gaps: gaps{"a": {1, 9}, "b": {2, 10}, "c": {1, 10}}, failure: 50, want: 5},
		"OneWasAwayForLong": {gaps: gaps{"a": {1, 9}, "b": {5, 13}, "c": {10, 45}}, failure: 50, want: 5},
	} {
		start := time.Unix(1_000_000, 0)
		now := start
		registered := map[string]*storm.SupervisorInfo{"sup-1": {}, "a": {}, "b": {}, "c": {}}
		if c.restarted != "" {
			registered[c.restarted].TimeSecs = start.Unix() + int64(c.gaps[c.restarted][1])
		}
		fd := New(Config{Detection: 5 * time.Second, TaskTimeout: 30 * time.Second, LaunchTimeout: time.Hour}, start)
		fd.Deps = Deps{Model: model.New(""), Events: unheeded{}, Leader: unheeded{}, Scheduling: unheeded{}, Log: zap.NewNop(), Now: func() time.Time { return now }}
		fd.Model.Load([]*model.Topology{oneWorker(start)}, registered, start)
		fd.StartPolling()
		second := 0
		for ; second < 1000; second++ {
			now = start.Add(time.Duration(second) * time.Second)
			for node := range registered {
				gap := c.gaps[node]
				if (second <= gap[0] || second >= gap[1]) && (node != "sup-1" || second <= c.failure) {
					fd.SupervisorHeartbeat(&storm.SupervisorWorkerHeartbeats{SupervisorID: node})
				}
			}
			verdict, _ := fd.Poll()
			if verdict.Lost["sup-1"] {
				break
			}
		}
		if took := second - c.failure; took != c.want {
			t.Errorf("%s: the supervisor is lost after %d s instead of %d s", name, took, c.want)
		}
	}
}
