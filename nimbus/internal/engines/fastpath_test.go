// SPDX-License-Identifier: Apache-2.0

// This file tests what a topology's conf says about the fast path.

package engines

import (
	"fmt"
	"strings"
	"testing"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
)

func oneSpout() *storm.StormTopology {
	return &storm.StormTopology{Spouts: map[string]*storm.SpoutSpec{"words": {Common: &storm.ComponentCommon{}}}}
}

func TestTheFastPathStaysUnsetIfTheClusterHasItOffOrNoWorkerIsJava(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ cluster, own config.Conf }{
		{config.Conf{config.GustWorkerJavaFast: false}, config.Conf{}},
		{config.Conf{}, config.Conf{config.GustTopologyEngines: map[string]any{"words": "go"}}},
	} {
		code := (&Chooser{Conf: c.cluster}).withFastPathDefault(&model.Code{Conf: c.own, User: oneSpout()})
		if code.Conf.Has(config.GustWorkerJavaFast) {
			t.Errorf("%+v: got %v", c, code.Conf)
		}
	}
}

func TestTheFastPathAndItsObstacles(t *testing.T) {
	t.Parallel()
	ch := &Chooser{Conf: config.Conf{}}
	for _, c := range []struct {
		own         any
		java        int
		storm, want string
	}{
		{nil, 17, "2.4.0", "true []"},
		{false, 11, "2.2.1", "false []"},
		{nil, 17, "2.2.1", "on one run without the fast path, because it needs Storm 2.4 or later and they have Storm 2.2.1"},
		{true, 25, "3.0.0", "because topology.stats.ewma.enable needs"},
		{true, 11, "2.6.4", "they have Java 11"},
	} {
		info := &storm.SupervisorInfo{Hostname: "one", Version: &c.storm}
		cluster.SetFieldStateJava(info, map[string]int{"": c.java})
		conf := config.Conf{config.GustWorkerJavaFast: c.own, config.GustWorkerJavaFastObstacles: []any{"stale"}}
		conf[config.TopologyStatsEwmaEnable] = true // Only Storm 3 reads it.
		code := ch.withFastPathDefault(&model.Code{Conf: conf, User: oneSpout()})
		code, err := ch.withFastPathObstacles(code, map[string]*storm.SupervisorInfo{"a": info})
		if err != nil {
			t.Fatal(err)
		}
		if got := fmt.Sprint(code.Conf[config.GustWorkerJavaFast], code.Conf[config.GustWorkerJavaFastObstacles]); !strings.Contains(got, c.want) {
			t.Errorf("%+v: %s", c, got)
		}
	}
}

func TestAComponentCannotChooseTheFastPath(t *testing.T) {
	t.Parallel()
	spouts := map[string]*storm.SpoutSpec{"words": {Common: &storm.ComponentCommon{JSONConf: new(`{"gust.worker.java.fast": false}`)}}}
	_, err := new(Chooser).withFastPathObstacles(&model.Code{User: &storm.StormTopology{Spouts: spouts}}, nil)
	if !strings.Contains(fmt.Sprint(err), `"words" sets gust.worker.java.fast`) {
		t.Errorf("got %v", err)
	}
}
