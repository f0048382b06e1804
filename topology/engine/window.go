// SPDX-License-Identifier: Apache-2.0

package engine

// This file recognizes Storm's windowed bolts, which include JoinBolt and the windows of the Stream API.

import (
	"bytes"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
	"github.com/gust-stream/gust/topology/engine/javaobject"
)

const windowExecutor = "org.apache.storm.topology.WindowedBoltExecutor"

// Window says by which time a bolt forms windows.
type Window uint8

// The kinds of windows. A window that only counts tuples, in the order of their arrival, is NoTime like any other bolt.
const (
	NoTime Window = iota
	ProcessingTime
	EventTime
)

// WindowOf returns the kind of a component's window.
func WindowOf(t *storm.StormTopology, id string) Window {
	bolt := t.Bolts[id]
	if bolt == nil || bolt.BoltObject == nil || !bytes.Contains(bolt.BoltObject.SerializedJava, []byte(windowExecutor)) {
		return NoTime
	}
	own := topology.ComponentConf(t, id)
	object, _, err := javaobject.Read(bolt.BoltObject.SerializedJava)
	switch {
	case err == nil && hasExtractor(object, map[*javaobject.Object]bool{}):
		return EventTime
	case err != nil && suggestsEventTime(bolt.BoltObject.SerializedJava, own):
		return EventTime
	case own.Has(config.TopologyBoltsWindowLengthDurationMs), own.Has(config.TopologyBoltsWindowSlidingIntervalDurationMs):
		return ProcessingTime
	}
	return NoTime
}

// hasExtractor reports whether an object is or wraps a window executor with a timestamp extractor, which is Storm's own test.
func hasExtractor(o *javaobject.Object, seen map[*javaobject.Object]bool) bool {
	if extractor, isWindow := o.Value(windowExecutor, "timestampExtractor"); isWindow {
		return extractor != nil
	}
	seen[o] = true
	for _, part := range o.Parts {
		for _, value := range part.Values {
			if inner, ok := value.(*javaobject.Object); ok && !seen[inner] && hasExtractor(inner, seen) {
				return true
			}
		}
	}
	return false
}

// suggestsEventTime judges a windowed bolt that cannot be parsed, for example because it carries a large table.
func suggestsEventTime(object []byte, own config.Conf) bool {
	return bytes.Contains(object, []byte("org.apache.storm.topology.TupleFieldTimestampExtractor")) ||
		own.Has(config.TopologyBoltsTupleTimestampMaxLagMs) ||
		own.Has(config.TopologyBoltsWatermarkEventIntervalMs) ||
		own.Has(config.TopologyBoltsLateTupleStream)
}
