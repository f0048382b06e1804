// SPDX-License-Identifier: Apache-2.0

// Tests of what the home learns from the members' statistics.

package rollout

import (
	"context"
	"testing"

	"github.com/apache/thrift/lib/go/thrift"

	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/nimbus/stats/statstest"
	"github.com/gust-stream/gust/thrift/storm"
)

// idleHome has the statistics of a topology whose only executor runs in another site.
type idleHome struct{ elsewhere stats.Executor }

func (idleHome) Halts(context.Context, *model.Topology) ([]problems.Halt, error) { return nil, nil }

func (idleHome) Local(context.Context, *model.Topology) (*stats.Topology, error) {
	return &stats.Topology{}, nil
}

func (h idleHome) AllSites(context.Context, *model.Topology) (*model.CombinedStats, error) {
	return &model.CombinedStats{Topology: &stats.Topology{Executors: []stats.Executor{h.elsewhere}}, Local: &stats.Topology{}}, nil
}

func TestTheHomeSeesTheTuplesOfOtherSites(t *testing.T) {
	version := spoutIn("b", "us")
	version.Code.User = &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"events": {}}}
	for _, component := range []string{"events", "parse"} {
		for tuples, want := range map[int64]bool{0: false, 20: true} {
			plain, err := thrift.NewTSerializer().Write(t.Context(), &storm.ClusterWorkerHeartbeat{
				ExecutorStats: map[*storm.ExecutorInfo]*storm.ExecutorStats{{TaskStart: 1, TaskEnd: 1}: statstest.Steady(component == "events", tuples, 1)},
			})
			if err != nil {
				t.Fatal(err)
			}
			beat, err := stats.Decode(plain, 1<<20)
			if err != nil {
				t.Fatal(err)
			}
			c := &Controller{}
			c.Statistics = idleHome{stats.Executor{
				First: 1, Last: 1, Component: component, Worker: &stats.Worker{Site: "us", Uptime: 10}, Counts: beat.Executors[storm.ExecutorID{1, 1}],
			}}
			if got := c.anySiteHasTuples(t.Context(), version); got != want {
				t.Errorf("%d tuples of %s: got %t", tuples, component, got)
			}
		}
	}
}
