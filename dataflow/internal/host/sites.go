// SPDX-License-Identifier: Apache-2.0

package host

// This file declares the parts of a dataflow that runs in several sites, and finds a worker's own.
//
// The stages of all parts are components of one multi-site topology. Nimbus gives a worker only tasks of its own site, and tells it that
// all others run at the gateway. An inbox is a bolt whose input is its outbox, so that the pages draw the edge.

import (
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/format/statetype"
	"github.com/gust-stream/gust/multilang/component"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/worker"
)

// placeParts sets the keys with which Nimbus gives each stage to its site. They override what a cluster may have set for all its topologies.
func placeParts(t *component.Topology, g *graph.Graph) {
	sites := map[string]any{}
	for _, part := range g.Parts {
		for _, s := range part.Stages {
			sites[s.Name] = part.Site
		}
	}
	if t.Set(config.GustTopologySites, sites); g.Parts != nil {
		t.Set(config.GustStateStandby, "none").Set(config.GustShed, map[string]any{})
	}
}

// describeSite adds to the conf and the streams of a stage's component what concerns its site.
func describeSite(part *graph.Graph, s *graph.Stage, conf map[string]any, c *storm.ComponentCommon) {
	if part.Site != "" {
		conf[topology.SiteKey] = part.Site
	}
	if s.IsOutbox() {
		conf[topology.InboxKey], c.Streams[stream] = s.Border.Inbox, &storm.StreamInfo{OutputFields: []string{"key", "value"}}
	}
	if s.IsInbox() {
		conf[topology.EdgeTypesKey] = statetype.JoinLines(s.Border.Type, s.Border.Migrations)
		c.Inputs[&storm.GlobalStreamId{ComponentId: s.Border.Outbox, StreamId: stream}] = &storm.Grouping{Shuffle: storm.NewNullStruct()}
	}
}

func isSpout(s *graph.Stage) bool { return s.Kind == graph.Source && s.Border == nil }

// partWith returns the graph that runs a stage on a cluster. If none has the stage, it returns the first.
func partWith(g *graph.Graph, stage string) *graph.Graph {
	parts := g.Running()
	return parts[max(0, slices.IndexFunc(parts, func(part *graph.Graph) bool {
		return slices.ContainsFunc(part.Stages, func(s graph.Stage) bool { return s.Name == stage })
	}))]
}

// gateways returns the address at which an assignment has each outbox that the layout's inboxes read.
func (l *layout) gateways(tasks topology.Tasks, peers map[int32]worker.Peer) map[string]string {
	addresses := map[string]string{}
	for i := range l.graph.Stages {
		if s := &l.graph.Stages[i]; s.IsInbox() {
			addresses[s.Border.Outbox] = peers[int32(slices.Index(tasks, s.Border.Outbox)+1)].Addr
		}
	}
	return addresses
}
