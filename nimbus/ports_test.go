// SPDX-License-Identifier: Apache-2.0

// Tests of a slot whose port another program has.

package nimbus_test

import (
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/errcode"
	"github.com/gust-stream/gust/nimbus/nimbustest"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestAWorkerLeavesAPortThatAnotherProgramHas(t *testing.T) {
	t.Parallel()
	u := &updated{t: t, Site: nimbustest.Start(t, nimbustest.Options{Conf: config.Conf{config.NimbusMonitorFreqSecs: int64(3600)}})}
	machine := u.Supervisor(t, "a", 6700, 6701)
	c := u.Client(t)
	id := nimbustest.Submit(t, c, "wc", config.Conf{config.TopologyWorkers: int64(1)}, nimbustest.WordCount(1, 1, 1))
	nimbustest.Until(t, "the topology runs", func() bool { return machine.Executors(id) > 0 })
	_, first := u.spoutOf(id)
	info, err := u.State.Supervisor(t.Context(), "a")
	if err != nil {
		t.Fatal(err)
	}
	cluster.WithholdPorts(info, first.Port)
	if err := u.State.SetSupervisor(t.Context(), "a", info); err != nil {
		t.Fatal(err)
	}
	deaths := monitor.Deaths{Topology: id, Supervisor: "a", Port: first.Port[0], Ago: []time.Duration{0}, Why: "taken", Cause: errcode.PortTaken}
	if err := deaths.Report(t.Context(), c); err != nil {
		t.Fatal(err)
	}
	nimbustest.Until(t, "the worker has moved, and the port is a problem", func() bool {
		_, now := u.spoutOf(id)
		overview, _ := monitor.GetOverview.Ask(t.Context(), c, monitor.Query{})
		return slices.Equal(now.Port, info.Meta) && slices.ContainsFunc(overview.Problems, func(p monitor.Problem) bool {
			return p.Kind == "port-taken" && int64(p.Port) == first.Port[0]
		})
	})
}
