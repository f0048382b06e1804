// SPDX-License-Identifier: Apache-2.0

package sealed

// This file wraps a graph.

import "github.com/gust-stream/gust/dataflow/internal/graph"

// Graph hides a graph. A type that is defined from it has neither exported fields nor methods, but can be converted back.
type Graph struct{ graph *graph.Graph }

// Seal hides g.
func Seal(g *graph.Graph) Graph { return Graph{g} }

// Open returns the hidden graph.
func (g Graph) Open() *graph.Graph { return g.graph }
