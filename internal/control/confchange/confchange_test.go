// SPDX-License-Identifier: Apache-2.0

// This file tests which differences count, and for which workers.

package confchange_test

import (
	"fmt"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/control/confchange"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestWhichWorkersRestart(t *testing.T) {
	t.Parallel()
	old := config.Conf{"nested": map[string]any{"a": int64(1)}}
	for _, c := range []struct {
		change config.Conf
		want   string // a Go bolt, a Go spout and a Java bolt
	}{
		{config.Conf{"nested": map[string]any{"a": int64(1)}}, "false false false"},
		{config.Conf{"nested": map[string]any{"a": int64(2)}}, "true true true"},
		{config.Conf{"new": nil}, "true true true"},
		{config.Conf{config.TopologyPriority: int64(1), config.TopologyAckerCpuPcorePercent: 5.0}, "false false false"},
		{config.Conf{config.TopologyMaxSpoutPending: int64(1)}, "false true false"},
		{config.Conf{config.TopologyWorkerChildopts: "-Dx"}, "false false true"},
	} {
		keys := confchange.Between(old, config.Merge(old, c.change))
		got := fmt.Sprint(keys.Restart(confchange.Worker{}), keys.Restart(confchange.Worker{Spout: true}), keys.Restart(confchange.Worker{Java: true}))
		if got != c.want {
			t.Errorf("%v restarts %s, want %s", c.change, got, c.want)
		}
	}
	if !confchange.Between(old, nil).RestartAll() {
		t.Error("a removed key restarts nothing")
	}
}

func TestOnlyRequestsDiffer(t *testing.T) {
	t.Parallel()
	with := func(conf string) *storm.StormTopology {
		inputs := map[*storm.GlobalStreamId]*storm.Grouping{{ComponentId: "s", StreamId: "default"}: {Shuffle: &storm.NullStruct{}}}
		return &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b": {Common: &storm.ComponentCommon{JSONConf: &conf, Inputs: inputs}}}}
	}
	const own = `{"x": 1, "topology.component.cpu.pcore.percent": 10}`
	bigger, err := topology.OverrideResources(with(own), map[string]map[string]float64{"b": {"cpu.pcore.percent": 50}})
	same, err2 := topology.OverrideResources(with(own), nil) // a copy, in which missing maps are empty too
	if err != nil || err2 != nil || !confchange.OnlyRequestsDiffer(same, bigger) {
		t.Errorf("other requests count as other code: %v, %v", err, err2)
	}
	for _, other := range []string{`{"x": 2}`, `{`} {
		if confchange.OnlyRequestsDiffer(with(own), with(other)) {
			t.Errorf("%s counts as the same code", other)
		}
	}
}
