// SPDX-License-Identifier: Apache-2.0

// This file changes a topology so that it can span sites.

package topology

import (
	"bytes"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
)

// BorderID is a spout with one task that no worker runs. A gateway begins the trees of tuples from other sites in its name, since ackers answer
// only spouts. Workers refuse a stored component whose id begins with two underscores.
const BorderID = "$border"

// AtGateway reports whether a component is one that no worker runs, because the gateways act in its name. Those are the spout BorderID,
// and the bolts whose ids begin with BorderID and a dot.
func AtGateway(id string) bool { return id == BorderID || strings.HasPrefix(id, BorderID+".") }

// CheckpointID is the spout that Storm's client adds to a topology with stateful bolts, and checkpointStream what it emits on.
const (
	CheckpointID     = "$checkpointspout"
	checkpointStream = "$checkpoint"
)

// WithBorder gives a submitted topology with that spout, or a *storm.InvalidTopologyException if its id is taken.
func WithBorder(user *storm.StormTopology) (*storm.StormTopology, error) {
	for _, id := range slices.AppendSeq(slices.Collect(maps.Keys(user.Spouts)), maps.Keys(user.Bolts)) {
		if AtGateway(id) {
			return nil, invalid("%s is not a valid component id in a topology that spans sites.", id)
		}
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
	if user.Spouts[CheckpointID] != nil {
		t.Bolts = make(map[string]*storm.Bolt, len(user.Bolts))
		for id, bolt := range user.Bolts {
			t.Bolts[id] = withOwnCheckpoints(*bolt)
		}
	}
	return &t, nil
}

// withOwnCheckpoints has a bolt take checkpoints from their spout, which every site runs, and not from the bolts before it, which may be away.
// It still acks a tuple only with the commit that holds it.
func withOwnCheckpoints(bolt storm.Bolt) *storm.Bolt {
	common := *bolt.Common
	common.Inputs = maps.Clone(common.Inputs)
	maps.DeleteFunc(common.Inputs, func(in *storm.GlobalStreamId, _ *storm.Grouping) bool { return in.StreamId == checkpointStream })
	if len(common.Inputs) < len(bolt.Common.Inputs) {
		common.Inputs[&storm.GlobalStreamId{ComponentId: CheckpointID, StreamId: checkpointStream}] = &storm.Grouping{All: &storm.NullStruct{}}
	}
	bolt.Common = &common
	return &bolt
}

// Stateful says whether Storm's client has wrapped a component as a stateful bolt.
func Stateful(t *storm.StormTopology, id string) bool {
	bolt := t.Bolts[id]
	return bolt != nil && bolt.BoltObject != nil && bytes.Contains(bolt.BoltObject.SerializedJava, []byte("org.apache.storm.topology.StatefulBoltExecutor"))
}

// withHeadroom multiplies a bolt's tasks. Spouts keep theirs, since they divide their source by them.
func withHeadroom(conf config.Conf, bolt bool, tasks int32) int32 {
	if factor := conf.Int(config.GustTopologySplitHeadroom, 1); bolt && factor > 1 && tasks > 0 {
		return int32(min(int64(tasks)*min(factor, maxTasks+1), maxTasks+1))
	}
	return tasks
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
