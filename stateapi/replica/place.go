// SPDX-License-Identifier: Apache-2.0

// This file chooses the peers that keep copies of a task's shards.

package replica

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/cespare/xxhash/v2"
)

// Candidate is a peer that could keep copies.
type Candidate struct {
	Peer   Peer
	Domain string // what fails together, such as a rack; empty: itself
	Full   bool   // its disk has no room: it gives what it has, and takes nothing
}

// Place names the copies of each of a task's shards, at most copies each, never on the owner: those that are kept already and still live, then
// others by rendezvous hashing; both bounded so that no peer holds more than one shard above the task's mean, and from as many failure domains as there
// are. With too few peers a shard has fewer copies. The result depends on the arguments only.
func Place(task string, shards, copies int, owner Peer, live []Candidate, kept [][]Peer) [][]Peer {
	domains := map[Peer]string{}
	for _, c := range live {
		if !c.Full || c.Peer == owner {
			domains[c.Peer] = cmp.Or(c.Domain, string(c.Peer))
		}
	}
	peers := eligible(domains, owner, copies)
	placed := make([][]Peer, shards)
	if len(peers) == 0 {
		return placed
	}
	copies = min(copies, len(peers))
	held := map[Peer]int{}
	mean := shards * copies / len(peers)
	for i := range min(len(kept), shards) {
		for _, p := range kept[i] {
			// Who has too many gives some to peers that came later, or these would be no help when a state has to come back. With several copies that
			// could go on for ever, since a shard's own peers are no choice for it: see level.
			if slices.Contains(peers, p) && len(placed[i]) < copies && (copies > 1 || held[p] <= mean) {
				placed[i] = append(placed[i], p)
				held[p]++
			}
		}
	}
	for i := range placed {
		ranked := rank(task, i, peers)
		// The bound grows with the shards, or one peer that is seldom first leaves too little choice for the last of them.
		most := (i+1)*copies/len(peers) + 1
		for len(placed[i]) < copies {
			p := best(ranked, placed[i], domains, held, most)
			placed[i] = append(placed[i], p)
			held[p]++
		}
	}
	if copies > 1 {
		l := leveling{placed: placed, domains: domains, held: held, mean: mean}
		l.level(task, peers, kept)
	}
	return placed
}

// leveling hands copies from peers with many to peers with few.
type leveling struct {
	placed  [][]Peer
	domains map[Peer]string
	held    map[Peer]int
	mean    int // rounded down
}

// level first confirms the moves that are under way, then finds others. Each goes from above the mean to below, so they come to an end in whatever
// order they are completed.
func (l leveling) level(task string, peers []Peer, kept [][]Peer) {
	for i := range min(len(kept), len(l.placed)) {
		for _, p := range kept[i] {
			if slices.Contains(peers, p) {
				l.hand(i, p)
			}
		}
	}
	for i := range l.placed {
		if slices.ContainsFunc(l.placed[i], func(p Peer) bool { return l.held[p] > l.mean }) {
			for _, p := range rank(task, i, peers) {
				l.hand(i, p)
			}
		}
	}
}

// hand gives a peer the copy of a shard whose keeper has most, if that is more even and leaves the shard in as many domains.
func (l leveling) hand(shard int, to Peer) {
	keepers := l.placed[shard]
	if l.held[to] > l.mean || slices.Contains(keepers, to) {
		return
	}
	beside := func(p Peer) int {
		return len(slices.DeleteFunc(slices.Clone(keepers), func(o Peer) bool { return l.domains[o] != l.domains[p] }))
	}
	from, most := -1, max(l.mean, l.held[to]+1)
	for i, p := range keepers {
		if l.held[p] > most && (l.domains[p] == l.domains[to] || beside(to) < beside(p)) {
			from, most = i, l.held[p]
		}
	}
	if from >= 0 {
		l.held[keepers[from]]--
		l.held[to]++
		keepers[from] = to
	}
}

// rank orders the peers by their rendezvous hash for a shard.
func rank(task string, shard int, peers []Peer) []Peer {
	prefix := task + "/" + strconv.Itoa(shard) + "/"
	ranked := slices.Clone(peers)
	slices.SortFunc(ranked, func(a, b Peer) int {
		ha, hb := xxhash.Sum64String(prefix+string(a)), xxhash.Sum64String(prefix+string(b))
		return cmp.Or(cmp.Compare(hb, ha), cmp.Compare(a, b))
	})
	return ranked
}

// eligible are the peers outside the owner's domain, where there are enough of them, else all but the owner; in order.
func eligible(domains map[Peer]string, owner Peer, copies int) []Peer {
	var all, outside []Peer
	for _, p := range slices.Sorted(maps.Keys(domains)) {
		if p == owner {
			continue
		}
		all = append(all, p)
		if domains[p] != domains[owner] {
			outside = append(outside, p)
		}
	}
	if len(outside) >= copies {
		return outside
	}
	return all
}

// best is the first peer with room in a domain of its own, else the first with room, else the one that holds least.
func best(ranked, taken []Peer, domains map[Peer]string, held map[Peer]int, most int) Peer {
	free := slices.DeleteFunc(slices.Clone(ranked), func(p Peer) bool { return slices.Contains(taken, p) })
	apart := func(p Peer) bool {
		return !slices.ContainsFunc(taken, func(t Peer) bool { return domains[t] == domains[p] })
	}
	if i := slices.IndexFunc(free, func(p Peer) bool { return held[p] < most && apart(p) }); i >= 0 {
		return free[i]
	}
	if i := slices.IndexFunc(free, func(p Peer) bool { return held[p] < most }); i >= 0 {
		return free[i]
	}
	return slices.MinFunc(free, func(a, b Peer) int { return cmp.Compare(held[a], held[b]) })
}
