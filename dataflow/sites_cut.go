// SPDX-License-Identifier: Apache-2.0

package dataflow

// This file cuts a dataflow into one part for each site.
//
// Where an input of an operator arises in another site, the sending stages are given a detour to an outbox, and an inbox takes their place
// in the operator's site. An aggregate gets a third stage, which combines before the outbox. The user's operators are not changed, so the
// whole graph can be built from them too.

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/gust-stream/gust/dataflow/internal/crossing"
	"github.com/gust-stream/gust/dataflow/internal/graph"
)

// defaultOutboxBytes is the default of Dataflow.OutboxBytes.
const defaultOutboxBytes = 256 << 20

// part has the stages of one site, in order.
type part struct {
	heads []*node
	// detours has the input that takes the place of each input in another site.
	detours map[*reader]*reader
}

// cut returns the parts of a dataflow whose operators have been checked, or nil if it names no sites. whole has their common settings.
func (df *Dataflow) cut(whole *graph.Graph, heads []*node) ([]*graph.Graph, error) {
	if !slices.ContainsFunc(heads, func(n *node) bool { return n.site != "" }) {
		return nil, nil
	}
	siteOf, origins, err := locate(heads)
	if err := errors.Join(df.checkSiteSettings(), err); err != nil {
		return nil, err
	}
	parts := map[string]*part{}
	for _, site := range siteOf {
		parts[site] = &part{detours: map[*reader]*reader{}}
	}
	for _, n := range heads {
		to := parts[siteOf[n]]
		for _, r := range n.inputs() {
			for _, site := range origins[r] {
				if from := parts[site]; from != to {
					err = errors.Join(err, df.cross(r, site, siteOf[n], from, to))
				}
			}
		}
		to.heads = append(to.heads, n)
	}
	if err != nil {
		return nil, err
	}
	var graphs []*graph.Graph
	for _, site := range slices.Sorted(maps.Keys(parts)) {
		g := *whole
		g.Site, g.Stages, g.Edges = site, nil, nil
		for _, n := range parts[site].heads {
			df.layOut(&g, parts[site].heads, n, parts[site].detours)
		}
		graphs = append(graphs, &g)
	}
	return graphs, nil
}

func (df *Dataflow) checkSiteSettings() (err error) {
	if df.Replicas != 1 {
		err = errors.New("it runs in several sites, so it cannot have two replicas, which would each send their own results across the border")
	}
	if df.OutboxTasks < 0 || df.OutboxTasks > maxTasks {
		err = errors.Join(err, fmt.Errorf("OutboxTasks is %d, but must be from 1 to %d", df.OutboxTasks, maxTasks))
	}
	if df.OutboxBytes < 0 {
		err = errors.Join(err, fmt.Errorf("OutboxBytes is %d, but must not be negative", df.OutboxBytes))
	}
	return err
}

// inputs returns the inputs of an operator that has state.
func (n *node) inputs() (inputs []*reader) {
	for i := range n.stage.inputs {
		in := &n.stage.inputs[i]
		inputs = append(inputs, in.from.readers[slices.IndexFunc(in.from.readers, func(r *reader) bool { return r.input == in })])
	}
	return inputs
}

// cross adds the stages that bring the records of one site to an input in another.
func (df *Dataflow) cross(r *reader, fromSite, toSite string, from, to *part) error {
	stem := r.node.name + "." + fromSite
	if r.index > 0 {
		stem = fmt.Sprintf("%s.%d.%s", r.node.name, r.index+1, fromSite)
	}
	b := &border{df: df, target: r, edge: crossing.Edge{Limit: cmp.Or(df.OutboxBytes, defaultOutboxBytes), Border: &graph.Border{
		Outbox: stem + ".outbox", Inbox: stem + ".inbox", From: fromSite, To: toSite, Operator: r.node.name, Keyed: r.node.stage.kind == graph.Keyed,
	}}}
	var err error
	if b.edge.Combined = r.input.combine != nil && !df.DisableCombiner; b.edge.Combined {
		err = r.input.combine(b, stem+".combine")
	} else {
		err = r.input.cross(b, r.input, "records")
	}
	if err != nil {
		return fmt.Errorf("operator %q: its input from site %s cannot be encoded: %w", r.node.name, fromSite, err)
	}
	from.heads, from.detours[r], to.heads = append(from.heads, b.sending...), b.entrance, append(to.heads, b.inbox)
	return nil
}
