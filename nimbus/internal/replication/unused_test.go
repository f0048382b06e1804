// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings of states that are left behind.

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/problems"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func TestStatesThatAreLeftBehindAreNamed(t *testing.T) {
	t.Parallel()
	conf := config.Conf{config.GustStateFields: map[string]any{"rank": []any{"rankings"}}}
	states := []string{"old", "old", "$checkpointspout", "count", "count/window", "count/fields", "rank/fields", "b-0/trident-state0"}
	got := unusedStates(conf, &storm.StormTopology{}, map[string]int32{"count": 2, "rank": 1, "b-0": 1}, states, nil, time.Hour)
	want := []string{"gust.state.trident is not set", `does not name the bolt "count"`, `no component "old"`}
	if len(got) != len(want) {
		t.Fatalf("warnings: %q", got)
	}
	if bolts := fmt.Sprint(boltsWithFields(states)); bolts != "[count rank]" {
		t.Errorf("bolts with field state: %s", bolts)
	}
	for i := range want {
		if !strings.Contains(fmt.Sprint(got[i]), want[i]) {
			t.Errorf("%s lacks %s", got[i], want[i])
		}
	}
}

func TestTheRetentionTimeIsReadable(t *testing.T) {
	t.Parallel()
	for seconds, want := range map[int]string{604800: "7 days", 3600: "1 hour", 5400: "90 minutes", 90: "1m30s"} {
		got := fmt.Sprint(unusedStates(config.Conf{}, &storm.StormTopology{}, nil, []string{"old"}, nil, time.Duration(seconds)*time.Second))
		if !strings.Contains(got, "deleted "+want+" after") {
			t.Errorf("%s lacks %s", got, want)
		}
	}
}

func TestAStateThatIsLeftBehindLacksNoReplica(t *testing.T) {
	t.Parallel()
	topo := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"count": {}}}
	states := []problems.State{{Component: "count", Bare: 2}, {Component: "count/fields", Short: 2}, {Component: "old/fields", Bare: 2, Conflicting: 1}}
	got := excuseUnused(config.Conf{}, topo, states)
	if got[0].Bare != 2 || got[1].Short != 0 || got[2].Bare != 0 || got[2].Conflicting != 1 || states[2].Bare != 2 {
		t.Errorf("%+v became %+v", states, got)
	}
	if got := excuseUnused(config.Conf{config.GustTopologyWorkerEngine: topology.DataflowEngine}, topo, states); got[2].Bare != 2 {
		t.Errorf("the states of a dataflow became %+v", got)
	}
}

func TestARenumberedTridentStateIsNamed(t *testing.T) {
	t.Parallel()
	object := &storm.ComponentObject{SerializedJava: []byte("org.apache.storm.trident.testing.MemoryMapState$Factory t\x00\x07state12")}
	topo := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b-0": {BoltObject: object}}}
	states := []string{"b-0/trident-state1", "b-0/trident-state12", "b-0/trident-state12-2"}
	got := unusedStates(config.Conf{config.GustStateTrident: true}, topo, map[string]int32{"b-0": 1}, states, nil, time.Hour)
	if len(got) != 1 || !strings.Contains(fmt.Sprint(got[0]), `"b-0/trident-state1"`) {
		t.Errorf("warnings: %q", got)
	}
}

func TestARenamedBoltIsListedAsHavingFieldState(t *testing.T) {
	c := &model.Code{Conf: config.Conf{config.TopologyName: "words", config.GustStateFieldsStored: []any{"rank"}}}
	recorded := map[stateapi.Name][]int32{
		{Topology: "words", Component: "count/fields"}: {2},
		{Topology: "other", Component: "split/fields"}: {2},
	}
	noteRenamedFields(c, map[string]string{"count": "totals", "split": "parse"}, recorded)
	const want = "[rank totals]"
	if got := fmt.Sprint(c.Conf[config.GustStateFieldsStored]); got != want {
		t.Errorf("the bolts with field state are %s, want %s", got, want)
	}
}
