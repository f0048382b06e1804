// SPDX-License-Identifier: Apache-2.0

// This file tests what Nimbus makes of supervisors' reports on resource limits.

package nimbus_test

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestAnOutOfMemoryKillIsOneEventAndAnError(t *testing.T) {
	t.Parallel()
	s := startFourWorkers(t)
	c := s.Client(t)
	tell := func(why string) {
		s.ok(monitor.Deaths{Topology: s.id, Supervisor: "a", Port: 1, Ago: []time.Duration{0}, Why: why}.Report(t.Context(), c))
	}
	for _, why := range []string{"exited with code 1", monitor.OutOfMemory + "first", monitor.OutOfMemory + "first", monitor.OutOfMemory + "second"} {
		tell(why)
	}
	var events []cluster.Event
	nimbustest.Until(t, "the second kill is an event", func() bool {
		events, _ = s.State.Events(t.Context()) // after an error they are read again
		events = slices.DeleteFunc(events, func(e cluster.Event) bool { return e.Kind != cluster.OutOfMemory })
		return len(events) > 0 && strings.HasSuffix(events[len(events)-1].Why, "second")
	})
	if len(events) != 2 {
		t.Errorf("two kills gave the events %+v", events)
	}
	nimbustest.Until(t, "the kill is an error of the worker's component", func() bool {
		tell(monitor.OutOfMemory + "second")
		info, err := c.GetTopologyInfo(t.Context(), s.id)
		return err == nil && len(info.Errors["count"]) == 1 && strings.Contains(info.Errors["count"][0].Error, "ran out of memory")
	})
}

func TestUnenforcedLimitsAreACriticalProblem(t *testing.T) {
	t.Parallel()
	site := nimbustest.Start(t, nimbustest.Options{Tune: patient})
	info := &storm.SupervisorInfo{Hostname: nimbustest.Host, TimeSecs: 1}
	cluster.SetLimitsFault(info, "no controller")
	if err := site.State.SetSupervisor(t.Context(), "a", info); err != nil {
		t.Fatal(err)
	}
	c := site.Client(t)
	nimbustest.Until(t, "the problem is raised", func() bool {
		o, err := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
		return err == nil && slices.ContainsFunc(o.Problems, func(p monitor.Problem) bool {
			return p.Kind == "limits-unenforced" && p.Severity == monitor.Critical && p.Why == "no controller"
		})
	})
}
