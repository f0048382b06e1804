// SPDX-License-Identifier: Apache-2.0

// This file decides in which order the executors of a topology are placed. Neighbours in that order tend to share a worker, so
// it follows the streams, as Storm's executor sorters do.

package scheduler

import (
	"cmp"
	"slices"
	"strings"

	"github.com/gust-stream/gust/internal/format/javacompat"
	"github.com/gust-stream/gust/thrift/storm"
	"github.com/gust-stream/gust/topology"
)

// vertex is one of the user's spouts or bolts in the graph of the topology's streams.
type vertex struct {
	name string
	// size counts the component's executors. waiting lists its unplaced executors that have yet to get their position in the order of
	// placement.
	size    int
	waiting []int
	// inputs and outputs list the upstream and downstream components, each once. shuffled lists the outputs that read from this component
	// with a shuffle or local-or-shuffle grouping.
	inputs, outputs, shuffled []*vertex
}

// executorOrder returns the indices of the unplaced executors in the order in which the search places them: the user's components as the
// topology's strategy sorts them, then the system components, and the ackers last.
func (j *job) executorOrder() []int {
	var user, system, ackers []int
	for _, k := range j.waitingItems() {
		switch name := j.items[k].name; {
		case name == topology.AckerID:
			ackers = append(ackers, k)
		case j.strategy == constraintStrategy || j.isUserComponent(name):
			user = append(user, k)
		default:
			system = append(system, k)
		}
	}
	switch {
	case j.strategy == constraintStrategy:
		j.sortBySeverity(user)
	case j.proximity:
		user = byProximity(j.graph(user))
	default:
		user = byConnections(j.graph(user))
	}
	buckets := max(copiedTable(j.unplaced), javacompat.Buckets(0))
	bucket := func(k int) uint32 {
		return javacompat.Bucket(uint32(j.executors[k].Start)+13*uint32(j.executors[k].End), buckets)
	}
	slices.SortStableFunc(system, func(a, b int) int { return cmp.Compare(bucket(a), bucket(b)) })
	return slices.Concat(user, system, ackers)
}

// isUserComponent reports whether a component is a spout or bolt of the submitted topology.
func (j *job) isUserComponent(name string) bool {
	if strings.HasPrefix(name, "__") {
		return false
	}
	return j.demand.User.Spouts[name] != nil || j.demand.User.Bolts[name] != nil
}

// sortBySeverity puts the executors with the most constraints first.
func (j *job) sortBySeverity(list []int) {
	severity := func(c *component) int {
		if c.perNode > 0 {
			return len(c.apart) + len(j.components)/c.perNode
		}
		return len(c.apart)
	}
	slices.SortStableFunc(list, func(x, y int) int {
		a, b := j.items[x].component, j.items[y].component
		return cmp.Or(cmp.Compare(severity(b), severity(a)), javacompat.Compare(b.name, a.name))
	})
}

// graph returns the user's components, linked by their streams. They are in the order of a Java hash map, because that order decides ties
// in Storm. waiting lists the unplaced executors of these components.
func (j *job) graph(waiting []int) []*vertex {
	var all []*vertex
	byName, commons := map[string]*vertex{}, map[string]*storm.ComponentCommon{}
	for name, spout := range j.demand.User.Spouts {
		commons[name] = spout.GetCommon()
	}
	for name, bolt := range j.demand.User.Bolts {
		commons[name] = bolt.GetCommon()
	}
	for name := range commons {
		if j.isUserComponent(name) {
			byName[name] = &vertex{name: name}
			all = append(all, byName[name])
		}
	}
	inHashMapOrder(all, len(all), vertexName)
	for i := range j.items {
		if v := byName[j.items[i].name]; v != nil {
			v.size++
		}
	}
	for _, k := range waiting {
		v := byName[j.items[k].name]
		v.waiting = append(v.waiting, k)
	}
	for _, v := range all {
		if commons[v.name] == nil {
			continue
		}
		for stream, grouping := range commons[v.name].Inputs {
			if from := byName[stream.GetComponentId()]; from != nil {
				v.inputs, from.outputs = withVertex(v.inputs, from), withVertex(from.outputs, v)
				if grouping != nil && (grouping.Shuffle != nil || grouping.LocalOrShuffle != nil) {
					from.shuffled = withVertex(from.shuffled, v)
				}
			}
		}
	}
	return all
}

func vertexName(v *vertex) string { return v.name }

func withVertex(list []*vertex, v *vertex) []*vertex {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

// inHashMapOrder sorts a list into the iteration order of a Java hash map that has the given number of entries and the elements' names as
// keys. Within a bucket it sorts by name, which may differ from Java.
func inHashMapOrder[T any](list []T, entries int, name func(T) string) {
	buckets := javacompat.Buckets(entries)
	slices.SortFunc(list, func(x, y T) int {
		a, b := name(x), name(y)
		return cmp.Or(cmp.Compare(javacompat.Bucket(javacompat.Hash(a), buckets), javacompat.Bucket(javacompat.Hash(b), buckets)), javacompat.Compare(a, b))
	})
}

// takeInto removes the next executor from the component's waiting list, if there is one, and returns order, the order of placement so far,
// with that executor appended.
func (v *vertex) takeInto(order []int) []int {
	if len(v.waiting) > 0 {
		order, v.waiting = append(order, v.waiting[0]), v.waiting[1:]
	}
	return order
}

// byConnections returns the unplaced executors in Storm's default order. It begins with the component that has the most connections between
// executors, takes one executor in turn from that component and from each of its neighbours, and then goes on to the next component.
func byConnections(all []*vertex) (order []int) {
	neighbours, connections := map[*vertex][]*vertex{}, map[*vertex]int{}
	for _, v := range all {
		list := slices.Clone(v.inputs)
		for _, to := range v.outputs {
			list = withVertex(list, to)
		}
		for _, n := range list {
			connections[v] += n.size * v.size
		}
		slices.SortFunc(list, func(a, b *vertex) int {
			return cmp.Or(cmp.Compare(a.size*v.size, b.size*v.size), javacompat.Compare(a.name, b.name))
		})
		neighbours[v] = list
	}
	slices.SortFunc(all, func(a, b *vertex) int {
		return cmp.Or(cmp.Compare(connections[b], connections[a]), javacompat.Compare(a.name, b.name))
	})
	for _, v := range all {
		turns := append([]*vertex{v}, neighbours[v]...)
		for len(turns) > 0 {
			for _, n := range turns {
				order = n.takeInto(order)
			}
			turns = slices.DeleteFunc(turns, func(n *vertex) bool { return len(n.waiting) == 0 })
		}
	}
	return order
}

// byProximity returns the unplaced executors in the order of placement for topology.ras.order.executors.by.proximity.needs. The order
// follows the streams from the spouts, so that each executor is followed by its share of the executors downstream.
func byProximity(all []*vertex) (order []int) {
	for _, v := range all {
		others := slices.DeleteFunc(slices.Clone(v.outputs), func(to *vertex) bool { return slices.Contains(v.shuffled, to) })
		inHashMapOrder(others, len(v.outputs), vertexName)
		slices.Reverse(others)
		slices.SortFunc(v.shuffled, func(a, b *vertex) int { return javacompat.Compare(a.name, b.name) })
		v.outputs = slices.Concat(others, v.shuffled)
	}
	for _, v := range upstreamFirst(all) {
		for len(v.waiting) > 0 {
			order = v.takeWithDownstream(order)
		}
	}
	return order
}

func (v *vertex) takeWithDownstream(order []int) []int {
	own := len(v.waiting)
	if own == 0 {
		return order
	}
	order = v.takeInto(order)
	for i, to := range v.outputs {
		share := 1
		if i >= len(v.outputs)-len(v.shuffled) {
			share = max(1, len(to.waiting)/own)
		}
		for range share {
			order = to.takeWithDownstream(order)
		}
	}
	return order
}

// upstreamFirst sorts components topologically. Components that are in a cycle, or downstream of a cycle, come last.
func upstreamFirst(all []*vertex) (sorted []*vertex) {
	unmet := make(map[*vertex]int, len(all))
	for _, v := range all {
		unmet[v] = len(v.inputs)
	}
	for {
		i := slices.IndexFunc(all, func(v *vertex) bool { return unmet[v] == 0 })
		if i < 0 {
			return append(sorted, all...)
		}
		for _, to := range all[i].outputs {
			unmet[to]--
		}
		sorted = append(sorted, all[i])
		all = slices.Delete(all, i, i+1)
	}
}
