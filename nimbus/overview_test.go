// SPDX-License-Identifier: Apache-2.0

// Tests of what the overview says about machines, and of supervisors without Java.

package nimbus_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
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
		if late.Tell(t.Context(), c) != nil {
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
