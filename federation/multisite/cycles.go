// SPDX-License-Identifier: Apache-2.0

// This file finds the cycles of a topology, which a border must keep from filling up.

package multisite

import (
	"maps"
	"slices"

	"github.com/gust-stream/gust/config"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// Cycle is a set of bolts each of which can get the tuples of all others.
type Cycle struct {
	Bolts []string `json:"bolts"`
	// Fed lists the cycle's bolts and all components upstream of them. While the cycle is full, borders withhold the acks of tuples for
	// these components, to stop the spouts. Fed is empty if any upstream spout lacks a topology.max.spout.pending, because withheld acks
	// would not stop that spout.
	Fed []string `json:"fed,omitempty"`
}

// CyclesOf returns the cycles among the user's components. It leaves out the cycles through helper instances, which only Go workers run.
func CyclesOf(conf config.Conf, user *storm.StormTopology) (cycles []Cycle) {
	sources := map[string][]string{}
	receivers := ReceiversOf(user)
	for source, bolts := range receivers {
		for _, id := range bolts {
			sources[id] = append(sources[id], source)
		}
	}
	unlimited := func(id string) bool {
		limit := topology.ComponentConf(user, id).Int(config.TopologyMaxSpoutPending, conf.Int(config.TopologyMaxSpoutPending, 0))
		return user.Spouts[id] != nil && limit <= 0
	}
	found := map[string]bool{}
	for _, id := range slices.Sorted(maps.Keys(sources)) {
		if found[id] {
			continue
		}
		downstream := reachable(receivers, id)
		if !downstream[id] {
			continue
		}
		c := Cycle{Fed: slices.Sorted(maps.Keys(reachable(sources, id)))}
		for _, other := range c.Fed {
			if downstream[other] {
				c.Bolts = append(c.Bolts, other)
				found[other] = true
			}
		}
		if slices.ContainsFunc(c.Fed, unlimited) {
			c.Fed = nil
		}
		cycles = append(cycles, c)
	}
	return cycles
}

// reachable returns the components that can be reached from the component from, given each component's successors in next. The result
// includes from only if from is on a cycle.
func reachable(next map[string][]string, from string) map[string]bool {
	seen := map[string]bool{}
	for open := []string{from}; len(open) > 0; open = open[1:] {
		for _, id := range next[open[0]] {
			if !seen[id] {
				seen[id] = true
				open = append(open, id)
			}
		}
	}
	return seen
}

// CrossingCycles returns the cycles whose bolts are not all in one site.
func (s Record) CrossingCycles() []Cycle {
	return slices.DeleteFunc(slices.Clone(s.Cycles), func(c Cycle) bool {
		return !slices.ContainsFunc(c.Bolts, func(id string) bool { return s.Plan.Placement.Crosses(c.Bolts[0], id) })
	})
}
