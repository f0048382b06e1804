// SPDX-License-Identifier: Apache-2.0

// This file finds the state that Kafka spouts feed, and decides where they continue under a new topology id. The Java package
// internal.offsets acts on that decision.

package kafkaspout

import (
	"bytes"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/internal/format/fieldstate"
	"github.com/gust-stream/gust/thrift/storm"
)

// These first-poll strategies ignore the offsets of another topology id.
const (
	earliest = "EARLIEST"
	latest   = "LATEST"
)

// FlagPrefix begins the names of the components, which do not exist, under whose errors the workers leave facts about Kafka spouts for each other.
const FlagPrefix = "__gust_flag_"

// Feed is a spout that reads Kafka, and the bolts with kept fields or gust's KeyValueState that its tuples can reach.
type Feed struct {
	Spout string
	Bolts []string
	// Off is true if gust.kafka.position leaves the spout as it is on Storm.
	Off bool
}

// Feeds returns the feeds of a topology, sorted by spout. They include the spouts that a worker will not recognize, and those without bolts.
func Feeds(conf config.Conf, user *storm.StormTopology) (feeds []Feed) {
	for _, id := range slices.Sorted(maps.Keys(user.Spouts)) {
		if !readsKafka(user.Spouts[id]) {
			continue
		}
		bolts := slices.DeleteFunc(Downstream(user, id), func(bolt string) bool { return !keepsState(conf, user, bolt) })
		feeds = append(feeds, Feed{Spout: id, Bolts: bolts, Off: isOff(conf, user.Spouts[id])})
	}
	return feeds
}

// FeedsState reports whether a record that some Kafka spout of a topology repeats would count twice in kept state.
func FeedsState(conf config.Conf, user *storm.StormTopology) bool {
	return slices.ContainsFunc(Feeds(conf, user), func(f Feed) bool { return len(f.Bolts) > 0 && !f.Off })
}

func isOff(conf config.Conf, spout *storm.SpoutSpec) bool {
	return !confOf(spout.Common).Bool(config.GustKafkaPosition, conf.Bool(config.GustKafkaPosition, true))
}

// confOf returns a component's own conf. A submit has refused one that cannot be read.
func confOf(common *storm.ComponentCommon) config.Conf {
	if common == nil {
		return nil
	}
	own, _ := config.ParseJSON([]byte(common.GetJSONConf())) // it may have none
	return own
}

// readsKafka looks for the end of the name of a connector's configuration, which a relocation leaves.
func readsKafka(spout *storm.SpoutSpec) bool {
	if spout == nil || spout.SpoutObject == nil {
		return false
	}
	object := spout.SpoutObject.SerializedJava
	return bytes.Contains(object, []byte("kafka.spout.KafkaSpoutConfig")) || bytes.Contains(object, []byte("storm.kafka.SpoutConfig"))
}

// Downstream returns the sorted bolts that the tuples of a spout can reach.
func Downstream(user *storm.StormTopology, spout string) []string {
	subscribers := map[string][]string{}
	for id, bolt := range user.Bolts {
		if bolt == nil || bolt.Common == nil {
			continue
		}
		for stream := range bolt.Common.Inputs {
			subscribers[stream.ComponentId] = append(subscribers[stream.ComponentId], id)
		}
	}
	reached := map[string]bool{}
	for unvisited := slices.Clone(subscribers[spout]); len(unvisited) > 0; unvisited = unvisited[1:] {
		if id := unvisited[0]; !reached[id] {
			reached[id] = true
			unvisited = append(unvisited, subscribers[id]...)
		}
	}
	return slices.Sorted(maps.Keys(reached))
}

// StatefulBolts returns the sorted Java bolts whose fields may be kept, or that have gust's KeyValueState.
func StatefulBolts(conf config.Conf, user *storm.StormTopology) []string {
	return slices.DeleteFunc(slices.Sorted(maps.Keys(user.Bolts)), func(bolt string) bool { return !keepsState(conf, user, bolt) })
}

func keepsState(conf config.Conf, user *storm.StormTopology, bolt string) bool {
	object := user.Bolts[bolt].BoltObject
	if object == nil || object.IsSetShell() || strings.HasPrefix(bolt, "__") {
		return false
	}
	fields, _ := fieldstate.Parse(conf[config.GustStateFields]) // The choice of engines refuses a malformed value.
	if fields.Covers(bolt) {
		return true
	}
	provider := confOf(user.Bolts[bolt].Common).String(config.TopologyStateProvider, conf.String(config.TopologyStateProvider, ""))
	return strings.HasPrefix(provider, "io.github.guststream.") && bytes.Contains(object.SerializedJava, []byte("org.apache.storm.topology.StatefulBoltExecutor"))
}

// Continuation is a spout's entry in gust.kafka.position.continued. It says whether the spout continues from the offsets of another topology id.
type Continuation struct {
	// Replaces is true for an update or a rollback, after which LATEST continues.
	Replaces bool
	// Stored is true if the spout feeds stored state, so that EARLIEST continues.
	Stored bool
	// Since is the time in the id of the first version that is known to have run with that state, in seconds. EARLIEST ignores the
	// offsets of older ids, because a task of that version may have failed before it could replace them.
	Since int64
}

// Entry returns the value for the conf, or nil if no strategy continues.
func (c Continuation) Entry() map[string]any {
	var strategies []any
	if c.Stored {
		strategies = append(strategies, earliest)
	}
	if c.Replaces {
		strategies = append(strategies, latest)
	}
	if strategies == nil {
		return nil
	}
	return map[string]any{"strategies": strategies, "since": c.Since}
}

// ContinuationIn reads a spout's entry in a conf.
func ContinuationIn(conf config.Conf, spout string) Continuation {
	bySpout := config.Conf(conf.Map(config.GustKafkaPositionContinued))
	entry := config.Conf(bySpout.Map(spout))
	strategies := entry.Strings("strategies")
	return Continuation{Replaces: slices.Contains(strategies, latest), Stored: slices.Contains(strategies, earliest), Since: entry.Int("since", 0)}
}

// SinceAfter returns Continuation.Since for the successor of the version with a conf.
func SinceAfter(conf config.Conf, spout string) int64 {
	if c := ContinuationIn(conf, spout); c.Stored {
		return c.Since
	}
	return TimeOf(conf.String(config.StormId, ""))
}

// TimeOf returns the time in a topology id, in seconds.
func TimeOf(id string) int64 {
	seconds, _ := strconv.ParseInt(id[strings.LastIndex(id, "-")+1:], 10, 64) // 0 stands for unknown
	return seconds
}
