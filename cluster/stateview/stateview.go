// SPDX-License-Identifier: Apache-2.0

// This file joins the supervisors' inventories with the replica-set records.

package stateview

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/gust-stream/gust/cluster"
	"github.com/gust-stream/gust/cluster/statestore"
	"github.com/gust-stream/gust/stateapi"
	"github.com/gust-stream/gust/stateapi/replica"
)

// Line summarizes one component's states on one supervisor.
type Line struct {
	Node string `json:"node"`
	Host string `json:"host"`
	statestore.StateComponent
	Copies *Replicas `json:"copies,omitempty"`
	// Conflict reports that a task of the component has data that its record does not account for.
	Conflict bool `json:"conflict,omitempty"`
	// Gaps lists the periods whose acknowledged input the states may lack.
	Gaps []TaskGap `json:"gaps,omitempty"`
	// Down reports that the supervisor is not registered. Such a line has only the states that have not been recovered elsewhere.
	Down bool `json:"down,omitempty"`
}

// Read lists the states of a site by topology, owner and component. The sizes are up to a minute old.
func Read(ctx context.Context, state *cluster.State) ([]Line, error) {
	store := statestore.New(state)
	inventories, err := store.Inventories(ctx)
	if err != nil {
		return nil, err
	}
	lines := []Line{}
	for _, node := range slices.Sorted(maps.Keys(inventories)) {
		for _, c := range inventories[node].Components {
			lines = append(lines, Line{Node: node, Host: inventories[node].Host, StateComponent: c})
		}
	}
	records, _, err := store.Records(ctx)
	if err != nil {
		return nil, err
	}
	if lines, err = withoutObsolete(ctx, state, lines, records); err != nil {
		return nil, err
	}
	lines = addGaps(addReplicas(lines, records), records)
	conflicts, err := Conflicts(ctx, state, func(stateapi.Name) bool { return true })
	if err != nil {
		return nil, err
	}
	for i := range lines {
		l := &lines[i]
		l.Conflict = slices.ContainsFunc(conflicts, func(c Conflict) bool {
			return c.Topology == l.Topology && c.Owner == l.Owner && c.Component == l.Component
		})
	}
	slices.SortStableFunc(lines, func(a, b Line) int {
		return cmp.Or(cmp.Compare(a.Topology, b.Topology), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Component, b.Component))
	})
	return lines, nil
}

// Replicas describes the replicas of one or several tasks' states.
type Replicas struct {
	Wanted   int            `json:"wanted"`            // the number of replicas wanted, not counting the primary
	Complete bool           `json:"complete"`          // every shard has that many
	Nodes    map[string]int `json:"nodes"`             // the number of shards on each replica host
	Missing  []replica.Peer `json:"missing,omitempty"` // unreachable supervisors without which the states cannot be recovered
	Data     int            `json:"data,omitempty"`    // the k of the k-of-Wanted erasure code, or 0 for full replicas
	Making   bool           `json:"making,omitempty"`  // replicas are being created
	Lacking  int            `json:"lacking,omitempty"` // the number of additional supervisors that Wanted requires
}

// ReplicasOf describes the replicas in one task's record.
func ReplicasOf(w *replica.SetRecord) *Replicas {
	c := &Replicas{Wanted: w.Copies, Data: w.Data, Nodes: map[string]int{}, Missing: w.Missing}
	c.Making = !w.Config.Opened || w.Config.Need != w.Config.Data
	for shard := range int(w.Def.Shards) {
		of := func(lists [][]replica.Peer) []replica.Peer {
			if shard < len(lists) {
				return lists[shard]
			}
			return nil
		}
		peers := of(w.Config.Copies)
		named := min(w.Copies, len(peers)+len(of(w.Config.Joining))+len(of(w.Config.Learners))) // Nimbus names as many as it can
		c.Making, c.Lacking = c.Making || len(peers) < named, max(c.Lacking, w.Copies-named)
		for _, p := range peers {
			c.Nodes[string(p)]++
		}
	}
	c.Complete = !c.Making && c.Lacking == 0
	return c
}

// with merges another task's replicas into c, which may be nil.
func (c *Replicas) with(o *Replicas) *Replicas {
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
	c.Data, c.Making, c.Lacking = max(c.Data, o.Data), c.Making || o.Making, max(c.Lacking, o.Lacking)
	return c
}

// String returns a short description for a table.
func (c *Replicas) String() string {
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
	}
	wanted := replica.Redundancy{Copies: c.Wanted, Data: c.Data}
	have := wanted.On(c.Wanted - c.Lacking).String()
	if c.Making {
		have = "being made"
	} else if c.Complete && c.Data == 0 {
		have = strconv.Itoa(c.Wanted)
	}
	text := fmt.Sprintf("%s, on %d", have, len(c.Nodes))
	if c.Lacking > 0 {
		text += fmt.Sprintf(": %d more supervisor%s needed for %s", c.Lacking, strings.Repeat("s", min(c.Lacking-1, 1)), wanted)
	}
	return text
}

// addReplicas adds the replicas to the lines of the primaries. Tasks that wait for unreachable supervisors get lines of their own.
func addReplicas(lines []Line, records []statestore.Record) []Line {
	type key struct{ node, topology, owner, component string }
	by := map[key]*Replicas{}
	lost := map[key]*Line{}
	for i := range records {
		w := &records[i].Word
		k := key{string(w.Config.Owner), w.Def.Topology, w.Def.Owner, w.Def.Component}
		if len(w.Missing) == 0 {
			by[k] = by[k].with(ReplicasOf(w))
			continue
		}
		k.node = ""
		l := lost[k]
		if l == nil {
			l = &Line{Topology: k.topology, Owner: k.owner, Component: k.component, Tasks: w.Def.Tasks}
			lost[k] = l
		}
		l.Here, l.Copies = append(l.Here, w.Def.Task), l.Copies.with(ReplicasOf(w))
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
