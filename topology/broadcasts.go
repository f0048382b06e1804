// SPDX-License-Identifier: Apache-2.0

// This file adds the bolt through which a gateway gets the streams that go to several regions.

package topology

import (
	"maps"

	"github.com/gust-stream/gust/thrift/storm"
)

// BroadcastID is a bolt that no worker runs. A worker sends a tuple for a regional bolt to one region only, which is its own if that has
// the bolt. This bolt subscribes to the same stream, so the gateway gets the tuple too, and copies it to the other regions.
const BroadcastID = BorderID + ".regions"

// WithBroadcasts returns a topology in which that bolt subscribes to some streams. Without streams, it returns user itself.
func WithBroadcasts(user *storm.StormTopology, streams []storm.GlobalStreamId) *storm.StormTopology {
	if len(streams) == 0 {
		return user
	}
	inputs := map[*storm.GlobalStreamId]*storm.Grouping{}
	for _, s := range streams {
		inputs[&s] = &storm.Grouping{Fields: []string{}} // This is the global grouping.
	}
	t := *user
	t.Bolts = maps.Clone(user.Bolts)
	t.Bolts[BroadcastID] = &storm.Bolt{
		BoltObject: &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "false"}},
		Common: &storm.ComponentCommon{
			Inputs: inputs, Streams: map[string]*storm.StreamInfo{}, ParallelismHint: new(int32(1)), JSONConf: new(`{"topology.tasks":1}`),
		},
	}
	return &t
}
