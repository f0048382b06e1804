// SPDX-License-Identifier: Apache-2.0

// This file checks the problems of dataflows.

package problems_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/thrift/monitor"
)

func TestProblemsOfDataflows(t *testing.T) {
	t.Parallel()
	now := time.Unix(1000, 0)
	replica := func(number int, phase monitor.Phase, waitSecs int64) monitor.Replica {
		return monitor.Replica{Number: number, Phase: phase, WaitMillis: 1000 * waitSecs, TimeoutMillis: 60_000}
	}
	type replicas = []monitor.Replica
	for name, c := range map[string]struct {
		replicas           replicas
		erred, bottlenecks bool
		want               string
	}{
		"busy, and nothing is acked":  {replicas: replicas{replica(1, monitor.Running, 1)}},
		"ended":                       {replicas: replicas{replica(1, monitor.Ended, 0)}},
		"a short recovery":            {replicas: replicas{replica(1, monitor.Recovering, 19)}},
		"a long recovery":             {replicas: replicas{replica(1, monitor.Recovering, 20)}, want: "warning: the dataflow commits no checkpoints"},
		"a start, with a short limit": {replicas: replicas{{Phase: monitor.Starting, WaitMillis: 15_000, TimeoutMillis: 1000}}},
		"a slow checkpoint":           {replicas: replicas{replica(1, monitor.Running, 15)}, want: "warning: the dataflow commits no checkpoints"},
		"a loop of errors": {
			replicas: replicas{replica(1, monitor.Recovering, 60)}, erred: true,
			want: "critical: the dataflow commits no checkpoints; warning: stage count reported an error",
		},
		"halted": {replicas: replicas{replica(1, monitor.Halted, 500)}, erred: true, want: "critical: the dataflow has halted"},
		"two replicas": {
			replicas: replicas{replica(1, monitor.Running, 40), replica(2, monitor.Halted, 500)},
			want:     "critical: replica 2 of the dataflow has halted; warning: replica 1 of the dataflow commits no checkpoints",
		},
		"back-pressure": {replicas: replicas{replica(1, monitor.Running, 0)}, bottlenecks: true, want: "warning: stage count is overloaded"},
	} {
		count := monitor.Component{ID: "count", Kind: monitor.Bolt, Capacity: 1, BackPressure: true}
		if c.erred {
			count.Error = &monitor.Fault{Time: now.UnixMilli(), Text: "boom"}
		}
		flow := &monitor.Flow{
			ID: "t-1", Components: []monitor.Component{count},
			Dataflow: &monitor.Dataflow{Replicas: c.replicas, Stages: []monitor.Stage{{ID: "count", Busy: 1, Bottleneck: c.bottlenecks}}},
		}
		var got []string
		for _, p := range new(problems.Watch).Poll(&problems.Site{Now: now, Topologies: []problems.Topology{{Flow: flow}}}) {
			got = append(got, fmt.Sprintf("%s: %s", p.Severity, p.What))
		}
		if text := strings.Join(got, "; "); text != c.want {
			t.Errorf("%s: got %q, want %q", name, text, c.want)
		}
	}
}

func TestADataflowIsNotAdvisedToRunOnJava(t *testing.T) {
	t.Parallel()
	found := new(problems.Watch).Poll(&problems.Site{Now: time.Unix(1000, 0), Supervisors: 1, Topologies: []problems.Topology{{
		Flow: &monitor.Flow{ID: "t-1", Dataflow: &monitor.Dataflow{}}, Unsupported: []string{"a.key"},
	}}})
	if len(found) != 1 || found[0].Why != "dataflows do not support a.key" || found[0].Severity != monitor.Notice {
		t.Errorf("the problems are %+v", found)
	}
}

func TestADataflowWithoutReplicasIsOneProblem(t *testing.T) {
	t.Parallel()
	found := new(problems.Watch).Poll(&problems.Site{Now: time.Unix(1000, 0), Supervisors: 1, Topologies: []problems.Topology{{
		Flow:   &monitor.Flow{ID: "t-1", Dataflow: &monitor.Dataflow{}},
		States: []problems.State{{Component: "in", Bare: 4, Wanted: 1}, {Component: "count", Bare: 32, Wanted: 1}},
	}}})
	if len(found) != 1 || found[0].What != "the keyed state of 36 tasks of the dataflow has no replica" || found[0].Severity != monitor.Notice {
		t.Errorf("the problems are %+v", found)
	}
}
