// SPDX-License-Identifier: Apache-2.0

// This file answers with a topology as a graph: components, their inputs, and what each executor has sent.

package ui

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

const (
	// capacityWindow is the time over which capacity is taken, whatever the view's window, in seconds and as a key.
	capacityWindow, capacityKey = 600, "600"
	// boxesInRow is the width of the table of streams.
	boxesInRow = 4
)

// node is a component that has executors.
type node struct {
	spout     bool
	common    *storm.ComponentCommon
	executors []*storm.ExecutorSummary
}

func (s *Server) graph(ctx context.Context, r *http.Request) (map[string]*node, view, error) {
	v, err := viewOf(r)
	if err != nil {
		return nil, v, err
	}
	executors, err := s.executors(ctx, r.PathValue("id"))
	if err != nil {
		return nil, v, err
	}
	t, err := s.nimbus().GetTopology(ctx, r.PathValue("id"))
	if err != nil {
		return nil, v, err
	}
	nodes := map[string]*node{}
	for _, e := range executors {
		id := e.ComponentID
		switch spout, bolt := t.Spouts[id], t.Bolts[id]; {
		case nodes[id] != nil:
		case spout != nil && !isSystem(id):
			nodes[id] = &node{spout: true, common: spout.Common}
		case bolt != nil && (v.sys || !isSystem(id)):
			nodes[id] = &node{common: bolt.Common}
		default:
			continue
		}
		nodes[id].executors = append(nodes[id].executors, e)
	}
	return nodes, v, nil
}

func (s *Server) visualization(ctx context.Context, r *http.Request) (any, error) {
	nodes, v, err := s.graph(ctx, r)
	out := object{}
	for id, n := range nodes {
		out[id] = with(n.numbers(v), object{
			":link":  "/component.html?id=" + encoded(id) + "&topology_id=" + encoded(r.PathValue("id")),
			":stats": each(n.executors, sentObject),
			":inputs": each(slices.SortedFunc(maps.Keys(n.common.Inputs), bySource), func(from *storm.GlobalStreamId) object {
				return object{
					":component": from.ComponentId, ":stream": from.StreamId, ":sani-stream": sanitized(from.StreamId), ":grouping": topology.GroupingName(n.common.Inputs[from]),
				}
			}),
		})
	}
	return out, err
}

// visualizationInit is a box for each stream, in rows; those of the user are checked.
func (s *Server) visualizationInit(ctx context.Context, r *http.Request) (any, error) {
	nodes, _, err := s.graph(ctx, r)
	streams := map[string]bool{}
	for _, n := range nodes {
		for from := range n.common.Inputs {
			streams[from.StreamId] = true
		}
	}
	boxes := each(slices.Sorted(maps.Keys(streams)), func(stream string) object {
		return object{"stream": stream, "sani-stream": sanitized(stream), "checked": !isSystem(stream)}
	})
	return object{"visualizationTable": slices.AppendSeq([][]object{}, slices.Chunk(boxes, boxesInRow))}, err
}

// mean is an average of averages, each with the number of tuples behind it.
type mean struct {
	sum   float64
	count int64
	known bool
}

func addMeans[K comparable](m *mean, counts map[K]int64, average func(K) float64) {
	m.known = m.known || counts != nil
	for key, count := range counts {
		m.sum, m.count = m.sum+float64(count)*average(key), m.count+count
	}
}

// byValue looks a stream up in a map whose keys Thrift's Go makes pointers.
func byValue(averages map[*storm.GlobalStreamId]float64) func(*storm.GlobalStreamId) float64 {
	plain := make(map[storm.GlobalStreamId]float64, len(averages))
	for from, average := range averages {
		plain[*from] = average
	}
	return func(from *storm.GlobalStreamId) float64 { return plain[*from] }
}

// numbers has null for a window of which no executor has told yet.
func (n *node) numbers(v view) object {
	var latency mean
	var busiest float64
	var sent *int64
	for _, e := range n.executors {
		stats := orEmpty(e.Stats)
		if streams, ok := stats.Transferred[v.window]; ok {
			sent = orEmpty(sent)
			for stream, count := range streams {
				if v.sys || !isSystem(stream) {
					*sent += count
				}
			}
		}
		switch specific := orEmpty(stats.Specific); {
		case specific.Spout != nil:
			addMeans(&latency, specific.Spout.Acked[v.window], func(stream string) float64 { return specific.Spout.CompleteMsAvg[v.window][stream] })
		case specific.Bolt != nil:
			addMeans(&latency, specific.Bolt.Acked[v.window], byValue(specific.Bolt.ProcessMsAvg[v.window]))
			var work mean
			addMeans(&work, specific.Bolt.Executed[capacityKey], byValue(specific.Bolt.ExecuteMsAvg[capacityKey]))
			if e.UptimeSecs > 0 {
				busiest = max(busiest, work.sum/float64(1000*min(e.UptimeSecs, capacityWindow)))
			}
		}
	}
	o := object{":type": "bolt", ":capacity": double(busiest), ":transferred": sent, ":latency": nil}
	if n.spout {
		o[":type"], o[":capacity"] = "spout", 0
	}
	if latency.known {
		o[":latency"] = double(latency.sum / float64(max(latency.count, 1)))
	}
	return o
}

// sentObject is an executor with what it has transferred, by window and stream; Storm's own streams are always among them.
func sentObject(e *storm.ExecutorSummary) object {
	var windows map[string]map[string]int64
	if e.Stats != nil {
		windows = map[string]map[string]int64{}
		for window, streams := range e.Stats.Transferred {
			windows[window] = map[string]int64{}
			for stream, count := range streams {
				windows[window][sanitized(stream)] += count
			}
		}
	}
	return object{":host": e.Host, ":port": e.Port, ":uptime_secs": e.UptimeSecs, ":transferred": windows}
}

// sanitized makes a stream's name one that may be the id of an element of a page.
func sanitized(stream string) string {
	plain := strings.Map(func(r rune) rune {
		if r == '-' || r == '.' || r < utf8.RuneSelf && unicode.IsLetter(r) {
			return r
		}
		return '_'
	}, stream)
	if first, _ := utf8.DecodeRuneInString(stream); !unicode.IsLetter(first) {
		return "_s" + plain
	}
	return plain
}
