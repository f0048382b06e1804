// SPDX-License-Identifier: Apache-2.0

package engine

// This file checks placements, and computes the hashes by which workers see that they agree.

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/recovery"
)

// layout is a checked placement. It gives each task exactly one worker, so workers with equal hashes never claim the same task.
type layout struct {
	tasks   Placement
	workers []Worker // in order
	hash    uint64
}

func newLayout(g *graph.Graph, p Placement) (*layout, error) {
	if len(p) != len(g.Stages) || len(p) == 0 {
		return nil, fmt.Errorf("the placement has %d stages, and the dataflow has %d", len(p), len(g.Stages))
	}
	l := &layout{}
	for i, s := range g.Stages {
		if len(p[i]) != s.Tasks || s.Tasks == 0 {
			return nil, fmt.Errorf("the placement has %d tasks of operator %q, which has %d", len(p[i]), s.Name, s.Tasks)
		}
		l.tasks = append(l.tasks, slices.Clone(p[i]))
		l.workers = append(l.workers, p[i]...)
	}
	slices.Sort(l.workers)
	l.workers = slices.Compact(l.workers)
	l.hash = digest(fmt.Appendf(nil, "%q", p))
	return l, nil
}

// has reports whether the worker has a task. A nil layout has no workers.
func (l *layout) has(w Worker) bool { return l != nil && slices.Contains(l.workers, w) }

// each visits a worker's tasks in the order in which it reports them.
func (l *layout) each(w Worker, visit func(stage, index int)) {
	for stage, workers := range l.tasks {
		for index, owner := range workers {
			if owner == w {
				visit(stage, index)
			}
		}
	}
}

// fingerprint covers everything in which the workers of an attempt must agree, apart from the placement.
func fingerprint(c Config, build recovery.Build) uint64 {
	text := fmt.Appendf(build.Append(nil), "%q %q %d %q", c.Build, c.Name, c.Replica, c.Graph.Removed)
	for _, s := range c.Graph.Stages {
		text = fmt.Appendf(text, "%d %q", s.Kind, s.Operators)
	}
	for _, edge := range c.Graph.Edges {
		text = fmt.Appendf(text, "(%d %d %d %d)", edge.From, edge.To, edge.Input, edge.Routing)
	}
	return digest(text)
}

// digest returns a hash that is never 0.
func digest(data []byte) uint64 {
	sum := sha256.Sum256(data)
	return binary.LittleEndian.Uint64(sum[:]) | 1
}
