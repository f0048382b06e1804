// SPDX-License-Identifier: Apache-2.0

// This file refuses bolts that the workers' release of Storm could not deserialize.

package engines

import (
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/internal/format/stormversion"
	"github.com/gust-stream/gust/thrift/storm"
)

// checkGraphs returns an error if the client has serialized a Trident or Streams bolt with another JGraphT than a supervisor's workers have.
func (ch *Chooser) checkGraphs(topo *storm.StormTopology, supervisors map[string]*storm.SupervisorInfo) error {
	hasGraph := func(bolt *storm.Bolt) bool { return stormversion.HasGraph(bolt.GetBoltObject().GetSerializedJava()) }
	if !slices.ContainsFunc(slices.Collect(maps.Values(topo.Bolts)), hasGraph) {
		return nil
	}
	for _, id := range slices.Sorted(maps.Keys(supervisors)) {
		info := supervisors[id]
		release := ch.releaseOn(info, topo.GetStormVersion())
		if !cluster.NoJava(info) && stormversion.GraphsDiffer(topo.GetStormVersion(), release) {
			return fmt.Errorf("the client's Storm %.50s has serialized the topology's Trident or Streams bolts, and Storm %s on %s cannot read them, "+
				"because %s changed their form; submit the same JAR with Storm %[2]s (see gust storm-home)",
				topo.GetStormVersion(), release, info.Hostname, stormversion.GraphRelease)
		}
	}
	return nil
}
