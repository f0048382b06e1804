// SPDX-License-Identifier: Apache-2.0

// This file tests the refusal of bolts that were serialized on the other side of Storm 2.8.7.

package engines

import (
	"testing"

	"github.com/gust-stream/gust/thrift/storm"
)

func TestAGraphMustFitTheWorkersRelease(t *testing.T) {
	t.Parallel()
	const graph = "sr\x00\x39org.apache.storm.shade.org.jgrapht.graph.DirectedSubgraph"
	for _, c := range []struct {
		bolt, client, workers string
		refused               bool
	}{
		{graph, "2.8.3", "2.8.6", false},
		{graph, "2.8.7", "2.8.10", false},
		{graph, "", "2.8.9", false},
		{"plain", "2.8.3", "2.8.9", false},
		{graph, "2.8.6", "2.8.7", true},
		{graph, "2.6.4", "2.8.9", true},
		{graph, "2.8.9", "2.8.3", true},
	} {
		topo := &storm.StormTopology{
			StormVersion: &c.client, Bolts: map[string]*storm.Bolt{"b-0": {BoltObject: &storm.ComponentObject{SerializedJava: []byte(c.bolt)}}},
		}
		err := new(Chooser).checkGraphs(topo, map[string]*storm.SupervisorInfo{"a": {Version: &c.workers}})
		if (err != nil) != c.refused {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
