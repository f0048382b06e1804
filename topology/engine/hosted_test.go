// SPDX-License-Identifier: Apache-2.0

package engine_test

import (
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/engine"
)

func TestJavaSchedulerGetsOneEngine(t *testing.T) {
	t.Parallel()
	mixed := &storm.StormTopology{Bolts: map[string]*storm.Bolt{
		"java":  {BoltObject: &storm.ComponentObject{JavaObject: &storm.JavaObject{FullClassName: "example.Bolt"}}},
		"shell": {BoltObject: &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "python3", Script: "bolt.py"}}},
	}}
	for class, want := range map[string]engine.Engine{"": engine.Go, "org.apache.storm.scheduler.IsolationScheduler": engine.Java} {
		plan, err := engine.Decide(engine.Input{Conf: config.Conf{config.TopologyWorkers: int64(2), config.StormScheduler: class}, Topology: mixed})
		if got := plan.Components["shell"]; err != nil || got.Engine != want {
			t.Errorf("with the scheduler %q, the shell bolt gets %+v, %v", class, got, err)
		}
	}
}
