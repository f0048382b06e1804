// SPDX-License-Identifier: Apache-2.0

// Tests of the pure parts of a rollout.

package rollout

import (
	"maps"
	"slices"
	"testing"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/nimbus/internal/model"
	"github.com/gust-stream/gust/nimbus/stats"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

func codeWith(bolt string, renamed ...any) *model.Code {
	return &model.Code{
		Conf: config.Conf{config.GustUpdateRenamed: renamed}, User: &storm.StormTopology{Bolts: map[string]*storm.Bolt{bolt: {}, "other": {}}},
	}
}

func TestRenames(t *testing.T) {
	if got, err := renamesOf(codeWith("a"), codeWith("b", "a=b")); err != nil || !maps.Equal(got, map[string]string{"a": "b"}) {
		t.Errorf("%v, %v", got, err)
	}
	if got, err := renamesOf(codeWith("b"), codeWith("b", "a=b")); err != nil || len(got) > 0 {
		t.Errorf("a rename that has been made already: %v, %v", got, err)
	}
	for _, wrong := range []string{"a", "a=", "a=a", "a=c", "c=b", "other=b", "a=other"} {
		if got, err := renamesOf(codeWith("a"), codeWith("b", wrong)); err == nil {
			t.Errorf("%s gives %v", wrong, got)
		}
	}
	history := &model.Versions{List: []model.Version{
		{Number: 1},
		{Number: 2, Renamed: map[string]string{"a": "b"}},
		{Number: 3, Renamed: map[string]string{"b": "c"}},
	}}
	for i, name := range []string{"a", "b"} {
		if got := restoreNames(history, &history.List[i], codeWith("c"), codeWith(name)); !maps.Equal(got, map[string]string{"c": name}) {
			t.Errorf("back to version %d: %v", i+1, got)
		}
	}
}

func TestDeletedFieldsAreListedOnce(t *testing.T) {
	const two, one = "process/1; key string; state {A int; B string}", "process/1; key string; state {A int}"
	old := []topology.Stage{{Name: "in"}, {Name: "a", StateTypes: two}, {Name: "a", StateTypes: two, Replica: 1}, {Name: "same", StateTypes: two}}
	next := []topology.Stage{{Name: "in"}, {Name: "b", StateLabel: one, StateTypes: one}, {Name: "same", StateTypes: two}}
	want := []string{"state converted to another type: b", "fields deleted from the state of b: B"}
	if got := typeChanges(old, next, map[string]string{"a": "b"}); !slices.Equal(got, want) {
		t.Error(got)
	}
}

func TestResizedCodeHasTheTasks(t *testing.T) {
	code := func() *model.Code {
		bolts := map[string]*storm.Bolt{}
		for _, id := range []string{"split", "count"} {
			bolts[id] = &storm.Bolt{
				BoltObject: &storm.ComponentObject{SerializedJava: []byte{1}},
				Common:     &storm.ComponentCommon{ParallelismHint: new(int32(2)), JSONConf: new(`{"topology.tasks": 2}`)},
			}
		}
		conf := config.Conf{config.TopologyMaxTaskParallelism: int64(9), config.TopologyWorkers: int64(1), config.TopologyMessageTimeoutSecs: int64(30)}
		return &model.Code{Conf: conf, User: &storm.StormTopology{Bolts: bolts}}
	}
	next, err := resized(code(), map[string]int32{"count": 5})
	if err != nil {
		t.Fatal(err)
	}
	tasks := 0
	for _, component := range next.Tasks {
		if component == "count" {
			tasks++
		}
	}
	if tasks != 5 {
		t.Errorf("count has %d tasks", tasks)
	}
	for id, count := range map[string]int32{"nothing": 2, "count": 0, "split": 10} {
		if _, err := resized(code(), map[string]int32{id: count}); err == nil {
			t.Errorf("%s=%d is accepted", id, count)
		}
	}
}

func TestADrainWaitsForACheckpointThatFollowsTheLastTuple(t *testing.T) {
	w := &drain{checkpoints: true}
	for _, step := range []struct {
		checkpoint    int64
		idle, flushed bool
	}{{5, false, false}, {9, true, false}, {11, true, false}, {12, false, false}, {13, true, false}, {16, true, true}} {
		if got := w.flushed(&stats.Topology{Workers: []*stats.Worker{{}, {Checkpoint: &step.checkpoint}}}, step.idle); got != step.flushed {
			t.Errorf("%+v: %t", step, got)
		}
	}
}
