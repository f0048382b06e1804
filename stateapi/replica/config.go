// SPDX-License-Identifier: Apache-2.0

// This file has the configuration in a replica-set record, and the transitions by which Nimbus changes it.
//
// A new replica passes through three lists, so that Nimbus never counts on one that lacks an acknowledged change:
//
//  1. In Learners it receives a snapshot and then every change. Commits do not wait for it.
//  2. When it is in sync, the primary first starts to wait for it and only then reports it. Nimbus lists it in Joining (Reported). A
//     primary that restarts after the report therefore finds it in the record, and keeps waiting for it.
//  3. Nimbus moves it to Copies (Repair). From then on a recovery may use it.

package replica

import (
	"cmp"
	"slices"
)

// Config is the part of a replica-set record that names a state's primary and replica hosts. Every change has a new epoch, except that
// Opened is set within one (see HasState). The lists are indexed by shard.
type Config struct {
	Epoch uint64 `json:"epoch"`
	// Begun is the epoch in which the state began empty. Older data on a disk belongs to an earlier state of the same name.
	Begun uint64 `json:"begun"`
	// Owner is the primary.
	Owner Peer `json:"owner"`
	// Opened is set once the primary has the state on its disk. Before that, it acknowledges changes only if Serves.
	Opened bool `json:"opened"`
	// Serving is an epoch in which the primary may accept changes before Opened is set; see serving.go.
	Serving uint64 `json:"serving,omitempty"`
	// Loading is set, together with Serving, if the primary had not received all keys when it began to accept changes.
	Loading bool `json:"loading,omitempty"`
	// Sources are the replica hosts from which a new primary recovers the state. They matter only until Opened is set.
	Sources [][]Peer `json:"sources,omitempty"`
	// Former is the last primary that had the state. It keeps its data until Opened is set, in case the recovery fails.
	Former Peer `json:"former,omitempty"`
	// Doubted is set when the state was given back to Former, until that primary confirms that it still has the data.
	Doubted bool `json:"doubted,omitempty"`
	// Lost is set, together with Doubted, when the primary has lost the only copy of a state that must not begin empty.
	Lost bool `json:"lost,omitempty"`
	// Unwritten is set while a dataflow's new state is not known to have been on a disk; see loss.go.
	Unwritten bool `json:"unwritten,omitempty"`
	// Copies are the replica hosts that have every acknowledged change. Each commit waits for them.
	Copies [][]Peer `json:"copies,omitempty"`
	// Joining are the learners that the primary has reported to be in sync. Commits wait for them too.
	Joining [][]Peer `json:"joining,omitempty"`
	// Learners receive every change, but commits do not wait for them until they are in sync.
	Learners [][]Peer `json:"learners,omitempty"`
	// Data is the k with which the primary codes snapshots. It is 0 for full replicas.
	Data int `json:"data,omitempty"`
	// Need is the highest k that a replica may still have. A recovery needs that many replicas of each shard.
	Need int `json:"need,omitempty"`
	// Full are the hosts in Copies whose disks are full. They would block the rounds of an erasure code; see full.go.
	Full []Peer `json:"full,omitempty"`

	// Heir is the target of a migration, if there is one.
	Heir    MigrationTarget `json:"heir,omitzero"`
	History History         `json:"history,omitzero"`
	// Next is the supervisor that becomes the primary as soon as its replicas have been rebuilt elsewhere; see move.go.
	Next Peer `json:"next,omitempty"`
	// Load names the load that has staged the state with which this history began, if it did not begin empty.
	Load string `json:"load,omitempty"`
}

// Site is the input from which Nimbus places one task's replicas.
type Site struct {
	Task   string      // the task's name, for Place
	Shards int         // the task's number of shards
	Copies int         // the wanted number of replicas of each shard
	Data   int         // the wanted k of the erasure code; 0 means full replicas
	Live   []Candidate // the supervisors that Nimbus considers alive
}

func (s Site) alive(p Peer) bool {
	return slices.ContainsFunc(s.Live, func(c Candidate) bool { return c.Peer == p })
}

// canHost reports whether a supervisor is alive and has room for replicas.
func (s Site) canHost(p Peer) bool {
	return slices.ContainsFunc(s.Live, func(c Candidate) bool { return c.Peer == p && !c.Full })
}

// First returns the configuration of a task whose state begins empty. after is the newest epoch that an earlier state of this name may have
// had. The new state begins above it, so that leftovers of the earlier one are not mistaken for it.
func First(s Site, after uint64, primary Peer) Config {
	c := Config{Epoch: after + 1, Begun: after + 1, Owner: primary, Opened: true}.sized(s.Shards)
	return c.withLearners(s)
}

// sized returns c with deep copies of all lists, each with one entry for each shard.
func (c Config) sized(shards int) Config {
	for _, lists := range []*[][]Peer{&c.Sources, &c.Copies, &c.Joining, &c.Learners} {
		next := make([][]Peer, shards)
		for i := range min(shards, len(*lists)) {
			next[i] = slices.Clone((*lists)[i])
		}
		*lists = next
	}
	return c
}

// withLearners names as learners the hosts that should have a replica but do not. It removes a surplus replica only when its shard has no
// learners left, and neither a change of code nor a migration is in progress.
func (c Config) withLearners(s Site) Config {
	kept := make([][]Peer, s.Shards)
	for i := range kept {
		kept[i] = slices.Concat(c.Copies[i], c.Joining[i], c.Learners[i])
	}
	placed := Place(s.Task, s.Shards, s.Copies, c.excludedHost(), s.Live, kept)
	if len(placed) > 0 {
		c = c.withCode(s, min(s.Copies, len(placed[0])+c.fewestFull(s))) // A full host keeps its pieces.
	}
	for i, peers := range c.withExtraSuccessors(s, placed, kept) {
		// Learners keep their order, because the next call of Place depends on it.
		slices.SortStableFunc(peers, func(a, b Peer) int {
			return cmp.Compare(uint(slices.Index(kept[i], a)), uint(slices.Index(kept[i], b)))
		})
		c.Learners[i] = slices.DeleteFunc(slices.Clone(peers), func(p Peer) bool {
			return slices.Contains(c.Copies[i], p) || slices.Contains(c.Joining[i], p)
		})
		if len(c.Learners[i]) == 0 && c.Need == c.Data && !c.Heir.Active() && c.Next == "" {
			c.Copies[i] = c.withoutSurplus(s, c.Copies[i], peers)
		} else {
			c.Copies[i] = c.withoutReplaced(s, c.Copies[i])
		}
	}
	c.Full = c.fullHosts(s)
	return c
}

// Reported moves the learners that a primary has reported to be in sync to Joining. ready is indexed by shard. It returns false if the
// sender is not the primary, or if nothing changes.
func (c Config) Reported(primary Peer, ready map[int][]Peer) (Config, bool) {
	if c.Owner != primary {
		return c, false
	}
	next, changed := c.sized(len(c.Copies)), false
	for shard, peers := range ready {
		for _, p := range peers {
			if shard >= 0 && shard < len(next.Learners) && slices.Contains(next.Learners[shard], p) {
				next.Joining[shard] = append(next.Joining[shard], p)
				next.Learners[shard] = slices.DeleteFunc(next.Learners[shard], func(x Peer) bool { return x == p })
				changed = true
			}
		}
	}
	next.Epoch++
	next.Unwritten = false
	return next, changed
}

// HasState applies the report that the primary of an epoch has the state on its disk. It returns false if that epoch has passed.
func (c Config) HasState(epoch uint64) (Config, bool) {
	if c.Epoch != epoch {
		return c, false
	}
	// Within one epoch, supervisors notice only a change of Opened. Above Begun, a primary that lacks the state reports its loss.
	if c.Doubted || c.Unwritten || c.Epoch == c.Begun || c.Serves() {
		c.Epoch++
	}
	c.Opened = true
	c.Former = ""
	c.Doubted = false
	c.Lost = false
	c.Unwritten = false
	c.Serving = 0
	c.Loading = false
	return c, true
}

// Repair moves Joining to Copies, removes the dead hosts, and names learners in place of those and of the full ones. It returns false if
// nothing changes.
//
// The caller must not call it while the primary is dead, and it does nothing until the primary has the state. In both cases the disk of a
// dead host may hold the only replica.
func (c Config) Repair(s Site) (Config, bool) {
	if !c.Opened || c.Doubted {
		return c, false
	}
	next, changed := c.sized(s.Shards), false
	lost := func(p Peer) bool { return !c.keepsReplicas(s, p) }
	unfit := func(p Peer) bool { return !s.canHost(p) }
	for i := range next.Copies {
		next.Copies[i] = slices.DeleteFunc(slices.Concat(next.Copies[i], next.Joining[i]), lost)
		next.Learners[i] = slices.DeleteFunc(next.Learners[i], unfit)
		changed = changed || len(next.Joining[i]) > 0 // a joining host that has died appears in no other list
		next.Joining[i] = nil
	}
	next = next.withLearners(s)
	for i := range next.Copies {
		changed = changed || i >= len(c.Copies) ||
			!slices.Equal(next.Copies[i], c.Copies[i]) || !slices.Equal(next.Learners[i], c.Learners[i])
	}
	next.Epoch++
	return next, changed || next.Data != c.Data || !slices.Equal(next.Full, c.Full)
}

// Succeed names a new primary, which is to recover the state from the current replicas. If the previous primary never opened the state, the
// sources stay as they were. Succeed returns false if some shard has too few live replicas, in which case the task has to wait for a host
// to return.
func (c Config) Succeed(s Site, primary Peer) (Config, bool) {
	next := c.sized(s.Shards)
	next.Epoch, next.Owner = c.Epoch+1, primary
	next.Opened, next.Doubted = false, false
	next.Next = ""
	next.Loading = false
	if c.Opened && c.Owner != primary {
		next.Former = c.Owner
	}
	next.Heir = c.Heir.failed("the source has lost the state or the task")
	for i := range next.Copies {
		sources := next.Copies[i]
		if !c.Opened {
			sources = next.Sources[i]
		}
		next.Sources[i] = sources
		next.Copies[i] = slices.DeleteFunc(slices.Clone(sources), func(p Peer) bool { return !s.alive(p) })
		if !c.enough(s, sources) {
			return c, false
		}
		next.Copies[i] = slices.DeleteFunc(next.Copies[i], func(p Peer) bool { return p == primary })
		next.Joining[i], next.Learners[i] = nil, nil
	}
	return next.withLearners(s), true
}

// revertToFormer makes the former primary the primary again. It does so if the task is assigned there again, or if the former primary is
// alive and either the undamaged sources cannot restore the state or the task has moved on to one of them (see move.go). The new primary has so far only sealed replicas, so to their hosts this is like
// a restart of the former primary. It returns false if the recovery is to continue.
func (c Config) revertToFormer(s Site, home Peer, unsound map[int][]Peer) (Config, bool) {
	if c.Opened || c.Former == "" {
		return c, false
	}
	next, lacks := c.sized(s.Shards), false
	next.Epoch, next.Owner, next.Former = c.Epoch+1, c.Former, ""
	next.Opened, next.Doubted = true, true
	for i, sources := range next.Sources {
		next.Copies[i] = slices.DeleteFunc(sources, func(p Peer) bool { return slices.Contains(unsound[i], p) })
		next.Sources[i], next.Learners[i] = nil, nil
		lacks = lacks || !c.enough(s, next.Copies[i])
	}
	return next, home == c.Former || lacks && s.alive(c.Former) || c.movedOnToSource(home) && s.works(c.Former)
}

// Names reports whether a supervisor must keep its replica of a shard: it is a replica host or a learner, or it is a source of a recovery
// that has not finished. A host may delete a replica only if this is false.
func (c Config) Names(p Peer, shard int) bool {
	lists := [][][]Peer{c.Copies, c.Joining, c.Learners}
	if !c.Opened {
		lists = append(lists, c.Sources)
	}
	return slices.ContainsFunc(lists, func(peers [][]Peer) bool { return shard < len(peers) && slices.Contains(peers[shard], p) })
}
