// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file checks a dataflow and divides it into stages.

import (
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/dataflow/internal/progress"
	"github.com/gust-stream/gust/dataflow/internal/sealed"
)

// Plan is a dataflow that has been checked and divided into stages. A stage is an operator that has state, together with the stateless
// operators behind it, and is one component of the topology.
type Plan sealed.Graph

// String lists the stages, one on each line, with their operators and the stages that they send to. If the dataflow names sites, it lists
// the part of each site, with the stages that are added at the borders.
func (p Plan) String() string {
	g := sealed.Graph(p).Open()
	if g == nil {
		return ""
	}
	var b strings.Builder
	for _, part := range g.Parts {
		fmt.Fprintf(&b, "site %s:\n%v", part.Site, Plan(sealed.Seal(part)))
	}
	if g.Parts != nil {
		return b.String()
	}
	for i, stage := range g.Stages {
		fmt.Fprintf(&b, "%s (tasks: %d)", strings.Join(stage.Operators, ", "), stage.Tasks)
		separator := " -> "
		for _, edge := range g.Edges {
			if edge.From == i {
				fmt.Fprint(&b, separator, g.Stages[edge.To].Name)
				separator = ", "
			}
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// Build checks the dataflow. Its error lists all mistakes, each with the name of its operator. Running or submitting a dataflow builds it,
// so a program need not call Build.
func (df *Dataflow) Build() (Plan, error) {
	g, err := df.build()
	return Plan(sealed.Seal(g)), err
}

// build returns the graph for the engine. The settings that a graph lacks, Workers and Conf, have been checked too.
func (df *Dataflow) build() (*graph.Graph, error) {
	if mistakes := df.check(); len(mistakes) > 0 {
		return nil, fmt.Errorf("dataflow %q is not valid:\n%w", df.name, errors.Join(mistakes...))
	}
	df.excludeOwnOutput()
	g := &graph.Graph{
		Name: df.name, Interval: df.CheckpointInterval, Timeout: df.CheckpointTimeout,
		Memory: df.Memory, Replicas: df.Replicas, Removed: slices.Clone(df.Removed),
	}
	// An operator is added after those that it reads, so each edge leads to a later stage.
	heads := slices.DeleteFunc(slices.Clone(df.nodes), func(n *node) bool { return n.stage == nil })
	for _, n := range heads {
		df.layOut(g, heads, n, nil)
	}
	var err error
	if g.Parts, err = df.cut(g, heads); err != nil {
		return nil, fmt.Errorf("dataflow %q is not valid:\n%w", df.name, err)
	}
	return g, nil
}

// excludeOwnOutput names the directories of the file sinks to the file sources.
func (df *Dataflow) excludeOwnOutput() {
	var dirs []string
	for _, n := range df.nodes {
		if sink, ok := n.connector.(interface{ OutputDirectory() string }); ok {
			dirs = append(dirs, sink.OutputDirectory())
		}
	}
	for _, n := range df.nodes {
		if source, ok := n.connector.(interface{ ExcludeOutput(dirs []string) }); ok {
			source.ExcludeOutput(dirs)
		}
	}
}

// layOut adds the stage that begins with first to g, and the edges that leave it. detours is that of a site's part, or nil.
func (df *Dataflow) layOut(g *graph.Graph, heads []*node, first *node, detours map[*reader]*reader) {
	spec := first.stage
	stage := graph.Stage{
		Name: first.name, Kind: spec.kind, Tasks: spec.tasks, StateType: spec.stateType, Guarantee: spec.guarantee, Timed: first.timed, Rescale: spec.rescale,
		Convert: spec.converter(), Migrations: spec.signatures(),
		Border: spec.border,
	}
	if stage.Tasks == 0 {
		stage.Tasks = df.KeyGroups
	}
	edges := map[*reader]int{}
	for fused, i := []*node{first}, 0; i < len(fused); i++ {
		n := fused[i]
		stage.Operators, stage.Blocking = append(stage.Operators, n.name), stage.Blocking || n.blocking
		for _, out := range n.outlets {
			for _, r := range out.readers {
				if r.input == nil {
					if !slices.Contains(fused, r.node) {
						fused = append(fused, r.node)
					}
					continue
				}
				to := cmp.Or(detours[r], r)
				edge := graph.Edge{
					From: len(g.Stages), To: slices.Index(heads, to.node), Input: to.index,
					Routing: graph.ByKey, Round: to.input.round, Decode: to.input.decode,
				}
				if to.node.stage.kind == graph.Sink && to.node.stage.border == nil {
					edge.Routing = graph.Forward
				}
				edges[r], g.Edges = len(g.Edges), append(g.Edges, edge)
			}
		}
	}
	stage.New = func(c graph.Context) graph.Operator {
		t := &task{Context: c, name: first.name, graph: g, edges: edges, consumers: map[*outlet]any{}, senders: make([]flusher, len(g.Edges))}
		t.detours = detours
		t.stragglers = make([]func(int64, progress.Ranges) []int64, len(g.Edges))
		t.head = spec.newHead(t)
		return t
	}
	g.Stages = append(g.Stages, stage)
}
