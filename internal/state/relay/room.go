// SPDX-License-Identifier: Apache-2.0

// This file chooses the supervisors of new states by their free memory.

package relay

import (
	"cmp"
	"maps"
	"slices"

	"github.com/gust-stream/gust/internal/format/termtext"
	"github.com/gust-stream/gust/thrift/extension"
)

// Room has the bytes by which the tables of each supervisor may still grow. Nimbus up to gust 0.3.0 sends none.
type Room map[string]uint64

// Placer chooses supervisors for the states of a load, and counts the memory that they take. It is not safe for concurrent use.
type Placer struct {
	nodes []string
	free  Room
	turn  int
}

// NewPlacer returns a Placer for some supervisors. One that is missing from free has unlimited room.
func NewPlacer(nodes []string, free Room) *Placer {
	return &Placer{nodes: nodes, free: maps.Clone(free)}
}

// Place returns the supervisor for a state of about that size. That is the preferred one if it fits there. Otherwise those with room take
// turns.
func (p *Placer) Place(preferred string, bytes uint64) (string, error) {
	if slices.Contains(p.nodes, preferred) && p.take(preferred, bytes) {
		return preferred, nil
	}
	var most uint64
	for range p.nodes {
		node := p.nodes[p.turn%len(p.nodes)]
		p.turn++
		if p.take(node, bytes) {
			return node, nil
		}
		most = max(most, p.free[node])
	}
	return "", Errorf(extension.Unavailable, "a new state needs about %s of memory, but no supervisor would have more than %s left; "+
		"make room, add a supervisor, or put gust.state.dir on a disk", termtext.Bytes(bytes), termtext.Bytes(most))
}

func (p *Placer) take(node string, bytes uint64) bool {
	free, bounded := p.free[node]
	if !bounded {
		return true
	}
	if free < bytes {
		return false
	}
	p.free[node] = free - bytes
	return true
}

// PlaceAll returns a supervisor for each of some sizes. It places the largest first, which leaves the small ones to fill the gaps.
func (p *Placer) PlaceAll(sizes []uint64) ([]string, error) {
	order := make([]int, len(sizes))
	for i := range order {
		order[i] = i
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(sizes[b], sizes[a]) })
	nodes := make([]string, len(sizes))
	for _, i := range order {
		node, err := p.Place("", sizes[i])
		if err != nil {
			return nil, err
		}
		nodes[i] = node
	}
	return nodes, nil
}
