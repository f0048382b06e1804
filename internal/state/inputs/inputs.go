// SPDX-License-Identifier: Apache-2.0

package inputs

// This file reads the groupings of a topology.

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/routing"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology/engine"
	"github.com/gust-stream/gust/topology/engine/javaobject"
)

// Of returns the inputs of each bolt. It leaves out the streams of checkpoints, of Trident's coordination and of the system.
func Of(user *storm.StormTopology) map[string]routing.Inputs {
	all := map[string]routing.Inputs{}
	for id, bolt := range user.Bolts {
		var inputs routing.Inputs
		for stream, grouping := range bolt.Common.Inputs {
			if !strings.HasPrefix(stream.StreamId, "$") && !strings.HasPrefix(stream.StreamId, "__") {
				inputs = append(inputs, inputOf(user, stream, grouping))
			}
		}
		slices.SortFunc(inputs, func(a, b routing.Input) int {
			return cmp.Or(cmp.Compare(a.From, b.From), cmp.Compare(a.Stream, b.Stream))
		})
		all[id] = inputs
	}
	return all
}

func inputOf(user *storm.StormTopology, stream *storm.GlobalStreamId, g *storm.Grouping) routing.Input {
	in := routing.Input{From: stream.ComponentId, Stream: stream.StreamId}
	in.Kind, in.Fields = kindOf(g)
	var source *storm.ComponentCommon
	if bolt := user.Bolts[in.From]; bolt != nil {
		source = bolt.Common
	} else if spout := user.Spouts[in.From]; spout != nil {
		source = spout.Common
	}
	if len(in.Fields) > 0 && source != nil && source.Streams[in.Stream] != nil {
		in.Declared = source.Streams[in.Stream].OutputFields
	}
	in.At = routing.Positions(in.Fields, in.Declared)
	return in
}

// kindOf knows a custom grouping only by its class, because its serialized form may differ between two builds of the same code.
func kindOf(g *storm.Grouping) (kind string, fields []string) {
	switch {
	case len(g.Fields) > 0:
		return routing.ByFields, g.Fields
	case g.IsSetFields():
		return "global", nil
	case g.IsSetAll():
		return routing.All, nil
	case g.IsSetDirect():
		return "direct", nil
	case g.IsSetCustomObject():
		return g.CustomObject.FullClassName, nil
	case !g.IsSetCustomSerialized():
		return routing.Shuffle, nil
	}
	if fields, err := engine.PartialKeyFields(g.CustomSerialized); err == nil {
		return "partial key", fields
	}
	if class, err := javaobject.ReadClass(g.CustomSerialized); err == nil {
		name, _, _ := strings.Cut(class.Name, "$") // The numbers of anonymous classes change with other edits.
		return name, nil
	}
	return "custom", nil
}
