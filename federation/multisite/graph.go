// SPDX-License-Identifier: Apache-2.0

// This file follows the streams between the user's components.

package multisite

import (
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// ReceiversOf returns the sorted bolts that subscribe to each of the user's components. It leaves out the streams of helper instances,
// which only Go workers run.
func ReceiversOf(user *storm.StormTopology) map[string][]string {
	receivers := map[string][]string{}
	for id, bolt := range user.Bolts {
		if topology.AtGateway(id) {
			continue
		}
		for input := range bolt.Common.Inputs {
			if !topology.IsHelperStream(input.StreamId) && input.ComponentId != topology.CheckpointID {
				receivers[input.ComponentId] = append(receivers[input.ComponentId], id)
			}
		}
	}
	for id, bolts := range receivers {
		slices.Sort(bolts)
		receivers[id] = slices.Compact(bolts)
	}
	return receivers
}

// Downstream returns the bolts that can get a component's tuples, directly or through other bolts.
func (s Record) Downstream(id string) []Component {
	reached := reachable(s.Receivers, id)
	return slices.DeleteFunc(slices.Clone(s.Plan.Components), func(c Component) bool { return !reached[c.ID] })
}
