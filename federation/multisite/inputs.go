// SPDX-License-Identifier: Apache-2.0

// This file lists the bolts' subscriptions, and finds the sites between which the tuples of each can travel.

package multisite

import (
	"cmp"
	"slices"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// globalGrouping is the Input.Grouping of a fields grouping without fields.
const globalGrouping = "global"

// Input is a bolt's subscription to a stream of one of the user's components.
type Input struct {
	From   string `json:"from"`
	Stream string `json:"stream"`
	To     string `json:"to"`
	// Grouping is a topology.GroupingName, or "global".
	Grouping string `json:"grouping"`
}

// InputsOf returns the sorted inputs of the user's bolts. It leaves out the streams of helper instances and of Storm's checkpoint spout.
func InputsOf(user *storm.StormTopology) (inputs []Input) {
	for id, bolt := range user.Bolts {
		for stream, grouping := range bolt.Common.Inputs {
			in := Input{From: stream.ComponentId, Stream: stream.StreamId, To: id, Grouping: topology.GroupingName(grouping)}
			if grouping.Fields != nil && len(grouping.Fields) == 0 {
				in.Grouping = globalGrouping
			}
			if !topology.IsHelperStream(in.Stream) && in.From != topology.CheckpointID && !topology.AtGateway(id) {
				inputs = append(inputs, in)
			}
		}
	}
	slices.SortFunc(inputs, func(a, b Input) int {
		return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Stream, b.Stream), cmp.Compare(a.To, b.To))
	})
	return inputs
}

// Hop is an input together with a site that sends on the input and a site that receives these tuples. The two sites may be the same.
type Hop struct {
	Input
	FromSite, ToSite string
}

// Crosses reports whether the tuples leave their site.
func (h Hop) Crosses() bool { return h.FromSite != h.ToSite }

// Hops returns a hop for each pair of sites between which the tuples of each input can travel under the plan's placement.
func (p Plan) Hops(inputs []Input) (hops []Hop) {
	for _, in := range inputs {
		for _, from := range p.Placement.SitesOf(in.From) {
			for _, to := range p.destinations(in, from) {
				hops = append(hops, Hop{Input: in, FromSite: from, ToSite: to})
			}
		}
	}
	return hops
}

// destinations returns the sites that get an input's tuples from one site.
func (p Plan) destinations(in Input, from string) []string {
	if divided := p.Placement.Sites[in.To]; in.Grouping == globalGrouping && len(divided) > 0 {
		return divided[:1]
	}
	return p.Placement.Destinations(in.From, in.To, from)
}
