// SPDX-License-Identifier: Apache-2.0

// This file tests the warnings of states that are left behind.

package replication

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestStatesThatAreLeftBehindAreNamed(t *testing.T) {
	t.Parallel()
	conf := config.Conf{config.GustStateFields: map[string]any{"rank": []any{"rankings"}}}
	states := []string{"old", "old", "$checkpointspout", "count", "count/window", "count/fields", "rank/fields", "b-0/trident-state0"}
	got := unusedStates(conf, &storm.StormTopology{}, map[string]int32{"count": 2, "rank": 1, "b-0": 1}, states, time.Hour)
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

func TestARenumberedTridentStateIsNamed(t *testing.T) {
	t.Parallel()
	object := &storm.ComponentObject{SerializedJava: []byte("MemoryMapState$Factory t\x00\x07state12")}
	topo := &storm.StormTopology{Bolts: map[string]*storm.Bolt{"b-0": {BoltObject: object}}}
	states := []string{"b-0/trident-state1", "b-0/trident-state12", "b-0/trident-state12-2"}
	got := unusedStates(config.Conf{config.GustStateTrident: true}, topo, map[string]int32{"b-0": 1}, states, time.Hour)
	if len(got) != 1 || !strings.Contains(fmt.Sprint(got[0]), `"b-0/trident-state1"`) {
		t.Errorf("warnings: %q", got)
	}
}
