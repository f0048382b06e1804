// SPDX-License-Identifier: Apache-2.0

// Package stateview puts together, for people, what the cluster state has of keyed states: what supervisors report, and what Nimbus says of
// copies. It only reads. "gust state ls" and the REST API show it; Storm has nothing like it.
package stateview

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Line is a component's states on a supervisor.
type Line struct {
	Node string `json:"node"`
	Host string `json:"host"`
	cluster.StateComponent
	Copies *Copies `json:"copies,omitempty"`
}

// Read lists the states of a site by topology, owner and component. Sizes are what supervisors last told, up to a minute old.
func Read(ctx context.Context, state *cluster.State) ([]Line, error) {
	reports, err := state.StateReports(ctx)
	if err != nil {
		return nil, err
	}
	lines := []Line{}
	for _, node := range slices.Sorted(maps.Keys(reports)) {
		for _, c := range reports[node].Components {
			lines = append(lines, Line{Node: node, Host: reports[node].Host, StateComponent: c})
		}
	}
	words, _, err := state.StateWords(ctx)
	if err != nil {
		return nil, err
	}
	lines = addCopies(lines, words)
	slices.SortStableFunc(lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Component, b.Component))
	})
	return lines, nil
}

// Copies says where the copies of one or several tasks' states are.
type Copies struct {
	Wanted   int            `json:"wanted"`            // beside the owner
	Complete bool           `json:"complete"`          // every shard has as many
	Nodes    map[string]int `json:"nodes"`             // shards by the supervisor that keeps them
	Missing  []replica.Peer `json:"missing,omitempty"` // supervisors for which tasks wait: nobody else has all of their states
}

// CopiesOf tells of one task's.
func CopiesOf(w *replica.Word) *Copies {
	c := &Copies{Wanted: w.Copies, Complete: w.Config.Opened, Nodes: map[string]int{}, Missing: w.Missing}
	for shard := range int(w.Def.Shards) {
		var peers []replica.Peer
		if shard < len(w.Config.Copies) {
			peers = w.Config.Copies[shard]
		}
		c.Complete = c.Complete && len(peers) >= w.Copies
		for _, p := range peers {
			c.Nodes[string(p)]++
		}
	}
	return c
}

// with adds another task's.
func (c *Copies) with(o *Copies) *Copies {
	if c == nil {
		return o
	}
	for node, shards := range o.Nodes {
		c.Nodes[node] += shards
	}
	c.Missing = append(c.Missing, o.Missing...)
	slices.Sort(c.Missing)
	c.Missing = slices.Compact(c.Missing)
	c.Wanted, c.Complete = max(c.Wanted, o.Wanted), c.Complete && o.Complete
	return c
}

// String is a cell of a table.
func (c *Copies) String() string {
	switch {
	case c == nil:
		return "-"
	case len(c.Missing) > 0:
		names := make([]string, len(c.Missing))
		for i, p := range c.Missing {
			names[i] = string(p)
		}
		return "lost with " + strings.Join(names, ", ")
	case c.Wanted == 0:
		return "none wanted"
	case !c.Complete:
		return fmt.Sprintf("being made, on %d", len(c.Nodes))
	}
	return fmt.Sprintf("%d, on %d", c.Wanted, len(c.Nodes))
}

// addCopies puts what Nimbus says of copies into the lines of the supervisors that own the states. Tasks that wait for supervisors which are away
// have lines of their own.
func addCopies(lines []Line, words []cluster.StateWord) []Line {
	type key struct{ node, topology, owner, component string }
	by := map[key]*Copies{}
	lost := map[key]*Line{}
	for i := range words {
		w := &words[i].Word
		k := key{string(w.Config.Owner), w.Def.Topology, w.Def.Owner, w.Def.Component}
		if len(w.Missing) == 0 {
			by[k] = by[k].with(CopiesOf(w))
			continue
		}
		k.node = ""
		l := lost[k]
		if l == nil {
			l = &Line{StateComponent: cluster.StateComponent{Topology: k.topology, Owner: k.owner, Component: k.component, Tasks: w.Def.Tasks}}
			lost[k] = l
		}
		l.Here, l.Copies = append(l.Here, w.Def.Task), l.Copies.with(CopiesOf(w))
	}
	for i := range lines {
		l := &lines[i]
		l.Copies = by[key{l.Node, l.Topology, l.Owner, l.Component}]
	}
	for _, l := range lost {
		slices.Sort(l.Here)
		lines = append(lines, *l)
	}
	return lines
}
