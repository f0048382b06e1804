// SPDX-License-Identifier: Apache-2.0

// Tests of what the overview says about machines, and of supervisors without Java.

package nimbus_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/machines"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/move"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestTheOverviewShowsDrainsAndClocks(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	site.Supervisor(t, "a", 1, 2)
	site.Supervisor(t, "b", 1, 2, 3)
	c := site.Client(t)
	nimbustest.Until(t, "the drain is accepted", func() bool {
		return errorOf(machines.DrainCall().Ask(t.Context(), c, machines.Request{Host: "b"})) == nil
	})
	nimbustest.Until(t, "both are problems, and the drained slots do not count", func() bool {
		late := monitor.Room{Supervisor: "a", Time: time.Now().Add(-10 * time.Minute).UnixMilli()}
		if late.Report(t.Context(), c) != nil {
			return false
		}
		o, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}) // It is asked again.
		has := func(kind string) bool {
			return slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool { return p.Kind == kind })
		}
		return o.Slots == 2 && has("drained") && has("clock-skew")
	})
}

func TestAJavaWorkerIsNotPutOnASupervisorWithoutJava(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{})
	var info storm.SupervisorInfo
	cluster.SetNoJava(&info)
	site.SupervisorOn(t, "bare", nimbustest.Host, info.SchedulerMeta, 1, 2, 3)
	full := site.Supervisor(t, "full", 4)
	c := site.Client(t)
	nimbustest.Until(t, "Nimbus knows both", func() bool {
		summary, err := c.GetClusterInfo(t.Context())
		return err == nil && len(summary.Supervisors) == 2
	})
	id := nimbustest.Submit(t, c, "wc", nil, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "it runs where there is Java", func() bool { return full.Executors(id) > 0 })
	expectError(t, errorOf(move.Ask(t.Context(), c, move.Request{Topology: "wc", Component: "count", To: "bare"})), "has Java and a Storm home")
}

func TestAJavaWorkerGoesWhereItsReleaseOfStormIs(t *testing.T) {
	t.Parallel()
	for _, kind := range []string{"DefaultScheduler", "resource.ResourceAwareScheduler"} {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			site := nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.StormScheduler: "org.apache.storm.scheduler." + kind}})
			supervisor := func(id string, installed bool, ports ...int64) *nimbustest.Supervisor {
				var info storm.SupervisorInfo
				cluster.SetStormReleases(&info, map[string]bool{"2.4.0": installed})
				return site.SupervisorOn(t, id, nimbustest.Host, info.SchedulerMeta, ports...)
			}
			hollow := supervisor("hollow", false, 1, 2, 3)
			c := site.Client(t)
			old := nimbustest.WordCount(1, 1, 1)
			old.StormVersion = new("2.4.0")
			gone := supervisor("gone", true)
			id := nimbustest.Submit(t, c, "old", nil, old)
			gone.Stop()
			nimbustest.Until(t, "a problem names the cause", func() bool {
				o, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{}) // It is asked again.
				return slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool { return strings.Contains(p.Why, "release of Storm") })
			})
			other := nimbustest.Submit(t, c, "other", nil, nimbustest.WordCount(1, 1, 1))
			nimbustest.Until(t, "another release runs there", func() bool { return hollow.Executors(other) > 0 })
			full := supervisor("full", true, 4)
			nimbustest.Until(t, "it runs where its release is", func() bool { return full.Executors(id) > 0 })
			expectError(t, errorOf(move.Ask(t.Context(), c, move.Request{Topology: "old", Component: "count", To: "hollow"})), "the release for Storm 2.4.0")
		})
	}
}
