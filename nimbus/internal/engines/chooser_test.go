// SPDX-License-Identifier: Apache-2.0

package engines

import (
	"maps"
	"slices"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine"
)

func TestNimbusStandsInUntilASupervisorRegisters(t *testing.T) {
	t.Parallel()
	ch := &Chooser{Version: "2.8.3", NoJava: true, Model: model.New("eu")}
	if !ch.noJava() || !slices.Equal(ch.homes(), []string{"2.8.3"}) {
		t.Errorf("without supervisors, noJava is %v and the homes are %v", ch.noJava(), ch.homes())
	}
	ch.Model.SetSupervisors(map[string]*storm.SupervisorInfo{"a": {Version: new("2.6.0")}}, time.Now())
	if ch.noJava() || !slices.Equal(ch.homes(), []string{"2.6.0"}) {
		t.Errorf("with a supervisor, noJava is %v and the homes are %v", ch.noJava(), ch.homes())
	}
}

func TestRunningEngines(t *testing.T) {
	t.Parallel()
	running := &model.Topology{ID: "wc-1-1", Base: &storm.StormBase{Name: "wc"}, Code: &model.Code{
		Conf: config.Conf{config.GustTopologyEngines: map[string]any{"split": "go"}}, Tasks: topology.Tasks{"count", "split"},
	}}
	ch := &Chooser{Model: model.New("eu")}
	ch.Model.Put(running)
	for name, tt := range map[string]struct {
		next config.Conf
		want map[string]engine.Engine
	}{
		"a rebalance":    {config.Conf{config.StormId: running.ID}, map[string]engine.Engine{"count": engine.Java, "split": engine.Go}},
		"another engine": {config.Conf{config.StormId: running.ID, config.GustTopologyWorkerEngine: "go"}, nil},
		"a submit":       {config.Conf{config.StormId: "new-2-2"}, nil},
	} {
		if got := ch.runningEngines(&model.Code{Conf: tt.next}); !maps.Equal(got, tt.want) {
			t.Errorf("%s: got %v, want %v", name, got, tt.want)
		}
	}
}
