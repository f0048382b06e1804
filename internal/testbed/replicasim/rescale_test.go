// SPDX-License-Identifier: Apache-2.0

// This file rescales the state: it stages the keys on a primary and on replica hosts, and then replaces the state's history with theirs.

package replicasim

import (
	"fmt"
	"slices"

	"github.com/gust-stream/gust/stateapi/replica"
)

// staged is what a load has staged on a machine. It never changes.
type staged struct {
	load    string
	keys    keys
	primary bool
	shards  []int // of its replicas
}

// rescale stops the bolt, stages its keys and commits the load. It calls beforeCommit with the machines that have staged data.
func (w *world) rescale(beforeCommit func(holders []*node)) {
	b := &w.nimbus
	load := fmt.Sprint("load ", w.now)
	content := state{keys: w.node(b.Config.Owner).own.keys}
	primary := w.anyNode()
	hosts := replica.Place(load, shards, b.view.Copies, primary.name, b.view.Live, nil)
	var holders []*node
	for _, n := range w.nodes {
		for _, other := range w.nodes {
			w.cut(n, other)
		}
		n.memory = memory{}
		n.staged = &staged{load: load, keys: content.keys, primary: n == primary}
		for shard := range hosts {
			if slices.Contains(hosts[shard], n.name) {
				n.staged.shards = append(n.staged.shards, shard)
			}
		}
		if n.staged.primary || len(n.staged.shards) > 0 {
			holders = append(holders, n)
		}
	}
	beforeCommit(holders)
	b.SetRecord = b.Loaded(b.view, load, b.Def, primary.name, true).WithStagedReplicas(hosts)
	b.view.Home = primary.name
	b.decided = replica.View{}
	b.reports = [maxNodes]*replica.Report{}
	w.client.begin(content)
	w.tell("the state is rescaled to %+v", b.Config)
	w.seen["rescales"]++
}

// discard deletes the data of a history that a record has discarded.
func (n *node) discard() {
	n.own = nil
	for i, c := range n.replicas {
		n.replicas[i] = diskReplica{Epoch: c.Epoch}
	}
}

// activate gives the staged data its real name, if the configuration names its load.
func (n *node) activate(c replica.Config) {
	s := n.staged
	if s == nil || s.load != c.Load {
		return
	}
	n.staged = nil
	first := replica.FirstNumber(c.Begun) + 1
	at := replica.Position{Last: first, Written: first}
	if s.primary {
		n.own = &ownDisk{keys: s.keys, at: [shards]replica.Position(slices.Repeat([]replica.Position{at}, shards)), number: first}
	}
	for _, i := range s.shards {
		n.replicas[i] = diskReplica{Floor: at.Level(), keys: s.keys.of(i)}
		n.replicas[i].Install(c.Begun, at)
	}
}

// has reports whether the staged data, which may be nil, includes a shard.
func (s *staged) has(shard int) bool {
	if s == nil {
		return false
	}
	return s.primary || slices.Contains(s.shards, shard)
}
