// SPDX-License-Identifier: Apache-2.0

package host

// This file connects the tasks to the worker's taps.

import (
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/graph"
	"github.com/gust-stream/gust/internal/control/tap"
)

// tappable is an operator whose records can be sampled.
type tappable interface {
	SetTaps(taps *tap.Set, point tap.Point)
}

// tapped returns a copy of g whose operators offer their records to taps.
func (l *layout) tapped(g *graph.Graph, taps *tap.Set) *graph.Graph {
	tapped := *g
	tapped.Stages = slices.Clone(g.Stages)
	for i := range g.Stages {
		tapped.Stages[i].New = func(c graph.Context) graph.Operator {
			operator := g.Stages[i].New(c)
			if o, ok := operator.(tappable); ok {
				o.SetTaps(taps, tap.Point{Component: l.component(i), Task: l.first[i] + int32(c.Task().Index)})
			}
			return operator
		}
	}
	return &tapped
}
