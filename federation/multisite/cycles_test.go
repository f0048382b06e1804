// SPDX-License-Identifier: Apache-2.0

// This file tests the search for cycles.

package multisite

import (
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

func TestCyclesAndWhatFeedsThem(t *testing.T) {
	user := &storm.StormTopology{Bolts: map[string]*storm.Bolt{}, Spouts: map[string]*storm.SpoutSpec{
		"limited":   {Common: &storm.ComponentCommon{JSONConf: new(`{"topology.max.spout.pending": 10}`)}},
		"unlimited": {Common: &storm.ComponentCommon{}},
	}}
	for id, sources := range map[string][]string{"before": {"limited"}, "a": {"before", "b"}, "b": {"a"}, "after": {"b"}, "self": {"self", "unlimited"}} {
		inputs := map[*storm.GlobalStreamId]*storm.Grouping{}
		for _, source := range sources {
			inputs[&storm.GlobalStreamId{ComponentId: source, StreamId: "default"}] = &storm.Grouping{}
		}
		user.Bolts[id] = &storm.Bolt{Common: &storm.ComponentCommon{Inputs: inputs}}
	}
	want := []Cycle{{Bolts: []string{"a", "b"}, Fed: []string{"a", "b", "before", "limited"}}, {Bolts: []string{"self"}}}
	if diff := cmp.Diff(want, CyclesOf(config.Conf{}, user)); diff != "" {
		t.Error(diff)
	}
	want[1].Fed = []string{"self", "unlimited"}
	if diff := cmp.Diff(want, CyclesOf(config.Conf{config.TopologyMaxSpoutPending: int64(5)}, user)); diff != "" {
		t.Error(diff)
	}
}
