// SPDX-License-Identifier: Apache-2.0

// This file adds the component that a topology needs to span sites.

package topology

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
)

// BorderID is a spout with one task that no worker runs. A gateway begins the trees of tuples from other sites in its name, since ackers answer
// only spouts. Workers refuse a stored component whose id begins with two underscores.
const BorderID = "$border"

// WithBorder gives a submitted topology with that spout, or a *storm.InvalidTopologyException if its id is taken.
func WithBorder(user *storm.StormTopology) (*storm.StormTopology, error) {
	if user.Spouts[BorderID] != nil || user.Bolts[BorderID] != nil {
		return nil, invalid("%s is not a valid component id in a topology that spans sites.", BorderID)
	}
	t := *user
	t.Spouts = map[string]*storm.SpoutSpec{BorderID: {
		SpoutObject: &storm.ComponentObject{Shell: &storm.ShellComponent{ExecutionCommand: "false"}},
		Common: &storm.ComponentCommon{
			Inputs: map[*storm.GlobalStreamId]*storm.Grouping{}, Streams: map[string]*storm.StreamInfo{},
			ParallelismHint: new(int32(1)), JSONConf: new(`{"topology.tasks":1}`),
		},
	}}
	maps.Copy(t.Spouts, user.Spouts)
	return &t, nil
}

// Streams are the output streams of a spout or bolt of a system topology, in the order that gives them their ids on the wire.
func Streams(system *storm.StormTopology, id string) []string {
	var streams map[string]*storm.StreamInfo
	if s := system.Spouts[id]; s != nil {
		streams = s.Common.Streams
	} else if b := system.Bolts[id]; b != nil {
		streams = b.Common.Streams
	}
	return slices.Sorted(maps.Keys(streams))
}
