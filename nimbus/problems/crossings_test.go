// SPDX-License-Identifier: Apache-2.0

// This file checks the problems of a dataflow's edges between sites.

package problems_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestProblemsOfEdgesBetweenSites(t *testing.T) {
	t.Parallel()
	const down, paused = monitor.CrossingUnreachable, "; the sources that feed it in site eu are paused"
	for _, c := range []struct {
		edge monitor.Crossing
		want string
	}{
		{monitor.Crossing{State: monitor.CrossingConnected, Holding: true}, ""},
		{monitor.Crossing{State: down, DownMillis: 9000}, ""},
		{
			monitor.Crossing{State: down, DownMillis: 10_000, Reason: "cut", Holding: true},
			`warning edge-unreachable: cut; site eu holds event time back, so the state of "count" grows with every open window`,
		},
		{monitor.Crossing{State: down, Full: true}, "critical edge-unreachable: site us does not read it" + paused},
		{monitor.Crossing{State: monitor.CrossingConnected, Full: true}, "warning edge-full: the link or site us is slower than the sources" + paused},
		{monitor.Crossing{State: monitor.CrossingHalted, Reason: "another history"}, "critical edge-halted: another history"},
	} {
		c.edge.From, c.edge.To, c.edge.Operator = "eu", "us", "count"
		flow := &monitor.Flow{Dataflow: &monitor.Dataflow{Replicas: []monitor.Replica{{Phase: monitor.Running}}, Crossings: []monitor.Crossing{c.edge}}}
		var got []string
		for _, p := range new(problems.Watch).Poll(&problems.Site{Now: time.Unix(1000, 0), Topologies: []problems.Topology{{Flow: flow}}}) {
			got = append(got, fmt.Sprintf("%s %s: %s", p.Severity, p.Kind, p.Why))
		}
		if strings.Join(got, "") != c.want {
			t.Errorf("%+v: got %q, want %q", c.edge, got, c.want)
		}
	}
}
