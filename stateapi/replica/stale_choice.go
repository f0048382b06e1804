// SPDX-License-Identifier: Apache-2.0

// This file continues a state that waits for lost supervisors from the newest data that is left, when an operator asks for that (KeepStale).
//
// The candidates are each whole state that a supervisor has, and the newest replicas of all shards taken together. The newest candidate is
// the one that is complete up to the latest change. Replicas are therefore newer than a whole state only if none of their shards is older.
// The other candidates stay on their disks until the task has committed again, or until a copy of the chosen data replaces them.

package replica

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"
)

// StaleCandidate is data from which an operator can continue a waiting state.
type StaleCandidate struct {
	// Holders are the supervisors with the data. There is only one if Whole is set.
	Holders []Peer `json:"holders"`
	// Whole is set for the data of a former primary, whose shards are all from one moment. Otherwise the candidate consists of replicas.
	Whole bool `json:"whole,omitempty"`
	// Age is the age of the newest shard. Oldest is the age of the replica host whose data ends first, and equals Age for a single holder.
	Age    Age `json:"age"`
	Oldest Age `json:"oldest"`

	shards  []Age    // the age of each shard
	sources [][]Peer // the hosts from which each shard is recovered, unless Whole is set
}

// String describes the candidate for an operator.
func (c StaleCandidate) String() string {
	var names []string
	for _, p := range c.Holders {
		names = append(names, string(p))
	}
	holders := strings.Join(names, ", ")
	switch {
	case c.Whole:
		return fmt.Sprintf("the former primary %s (%s)", holders, c.Age)
	case c.Oldest.Compare(c.Age) == 0:
		return fmt.Sprintf("the replicas on %s (%s)", holders, c.Age)
	}
	return fmt.Sprintf("the replicas on %s (%s; some shards only %s)", holders, c.Age, c.Oldest)
}

// StaleCandidates returns the data from which an operator can continue the state, newest first. It returns nil if the state does not wait,
// or while a supervisor has yet to say what it has. Of two candidates of one age, a whole state comes first.
func (w SetRecord) StaleCandidates() (all []StaleCandidate) {
	if len(w.Missing) == 0 || len(w.PendingHolders()) > 0 {
		return nil
	}
	for _, h := range w.Holdings {
		if len(h.State) > 0 {
			newest := slices.MaxFunc(h.State, Age.Compare)
			all = append(all, StaleCandidate{Holders: []Peer{h.From}, Whole: true, Age: newest, Oldest: newest, shards: h.State})
		}
	}
	// Among whole states of unknown age, the one that became stale last is the newest.
	listedAt := func(c StaleCandidate) int { return slices.Index(w.Config.StalePrimaries, c.Holders[0]) }
	slices.SortStableFunc(all, func(a, b StaleCandidate) int { return cmp.Or(b.Age.Compare(a.Age), listedAt(b)-listedAt(a)) })
	replicas, ok := w.newestReplicas()
	if !ok {
		return all
	}
	if i := slices.IndexFunc(all, replicas.isNewerThan); i >= 0 {
		return slices.Insert(all, i, replicas)
	}
	return append(all, replicas)
}

// isNewerThan reports whether one of the candidate's shards is newer than in another candidate, and none is older.
func (c StaleCandidate) isNewerThan(other StaleCandidate) (newer bool) {
	for shard := range min(len(c.shards), len(other.shards)) {
		order := c.shards[shard].Compare(other.shards[shard])
		if order < 0 {
			return false
		}
		newer = newer || order > 0
	}
	return newer
}

// newestReplicas returns the candidate that consists of the newest replicas of each shard. It returns false if a shard cannot be restored.
func (w SetRecord) newestReplicas() (StaleCandidate, bool) {
	var c StaleCandidate
	for shard := range int(w.Def.Shards) {
		hosts, age, ok := w.newestReplicasOf(shard)
		if !ok {
			return StaleCandidate{}, false
		}
		c.sources = append(c.sources, hosts)
		c.shards = append(c.shards, age)
	}
	c.Holders = slices.Compact(slices.Sorted(slices.Values(slices.Concat(c.sources...))))
	var ages []Age
	for _, p := range c.Holders {
		ages = append(ages, w.HoldingOf(p).newestReplica())
	}
	if len(ages) == 0 {
		return StaleCandidate{}, false
	}
	c.Age = slices.MaxFunc(ages, Age.Compare)
	c.Oldest = slices.MinFunc(ages, Age.Compare)
	return c, true
}

// newestReplica returns the age of the supervisor's newest replica.
func (h Holding) newestReplica() (newest Age) {
	for _, held := range h.Replicas {
		if held.Age.Compare(newest) > 0 {
			newest = held.Age
		}
	}
	return newest
}

// newestReplicasOf returns the hosts from which a shard can be restored with the fewest losses, and the shard's age then. Replicas of unknown
// age are included, because the recovery compares the replicas that it reads. With an erasure code, every host may have a needed piece.
func (w SetRecord) newestReplicasOf(shard int) (hosts []Peer, _ Age, ok bool) {
	offers := w.heldOffers(shard)
	paths := RecoveryPaths(offers)
	if len(paths) == 0 || len(offers) < w.Config.Need {
		return nil, Age{}, false
	}
	newest := paths[0].Last
	for _, o := range offers {
		if o.Last == newest || w.Config.Need > 0 || w.HoldingOf(o.From).Presumed {
			hosts = append(hosts, o.From)
		}
	}
	return hosts, Age{Change: newest, Time: w.firstWritten(shard, newest)}, true
}

// firstWritten returns the earliest time at which a reported replica of a shard got its newest change, if that is the given change. It
// returns 0 if no time is known.
func (w SetRecord) firstWritten(shard int, change uint64) int64 {
	var times []int64
	for _, h := range w.Holdings {
		for _, held := range h.Replicas {
			if held.Shard == shard && held.Age.Change == change {
				times = append(times, held.Age.Time)
			}
		}
	}
	if times == nil {
		return 0
	}
	return slices.Min(times)
}

// heldOffers returns the reported replicas of a shard as offers whose changes are all final, so that RecoveryPaths keeps only the newest.
func (w SetRecord) heldOffers(shard int) (offers []Offer) {
	for _, h := range w.Holdings {
		i := slices.IndexFunc(h.Replicas, func(held HeldReplica) bool { return held.Shard == shard })
		if i < 0 {
			continue
		}
		held := h.Replicas[i]
		last := held.Age.Change
		if h.Presumed && slices.Contains(w.Config.sourcesOf(shard), h.From) { // A current replica has every acknowledged change.
			last = math.MaxUint64
		}
		replica := Replica{Complete: true, Last: last, Written: last}
		offers = append(offers, Offer{From: h.From, Copy: replica, Stripe: held.Stripe, Pieces: held.Pieces})
	}
	return offers
}

// StaleHolders returns the live supervisors from whose stale data KeepStale would continue a state that waits for lost supervisors. It
// returns nil if there is no candidate.
func (w SetRecord) StaleHolders(live []Candidate) []Peer {
	w.Holdings = w.holdings(w.site(View{Live: live}))
	candidates := w.StaleCandidates()
	if len(candidates) == 0 {
		return nil
	}
	return candidates[0].Holders
}

// fromStale applies an operator's decision to continue from the newest stale data.
func (w SetRecord) fromStale(v View) SetRecord {
	s := w.site(v)
	w.Holdings = w.holdings(s)
	candidates := w.StaleCandidates()
	if len(candidates) == 0 {
		return w
	}
	newest := candidates[0]
	if newest.Whole {
		w.Config = w.Config.rewoundTo(s, newest.Holders[0])
	} else {
		w.Config = w.Config.rewoundToReplicas(s, cmp.Or(v.Home, newest.Holders[0]), newest.sources)
	}
	w.Holdings = nil // If the state has to wait again, the supervisors are asked again.
	return w.WithGaps(InputGap{Cause: GapStale, From: newest.completeUntil()})
}

// completeUntil returns the time up to which the candidate has all changes, or 0 if that is unknown. Replicas may have become stale at
// different times, so the shard that was written first counts.
func (c StaleCandidate) completeUntil() int64 {
	if c.Whole {
		return c.Age.Time
	}
	return slices.MinFunc(c.shards, func(a, b Age) int { return cmp.Compare(a.Time, b.Time) }).Time
}

// rewoundToReplicas lets primary recover the state from the chosen hosts of each shard, at an operator's request. The lost sources stay
// sources, in case the chosen replicas turn out to be unusable.
func (c Config) rewoundToReplicas(s Site, primary Peer, chosen [][]Peer) Config {
	sources := c.sources(s.Shards)
	for i, hosts := range chosen {
		_, added := partition(hosts, func(p Peer) bool { return slices.Contains(sources[i], p) })
		sources[i] = append(sources[i], added...)
	}
	next := c.recovering(s, primary, sources).withStaleFormer()
	next.Rewound = next.Epoch
	return next
}

// rewoundTo makes a former primary with stale data the primary again, at an operator's request. The replicas may be ahead of it, so all of
// them become stale.
func (c Config) rewoundTo(s Site, primary Peer) Config {
	next := c.sized(s.Shards).withStale(c.Peers())
	if c.Opened && !c.Lost {
		next.Former = c.Owner
	}
	next.Epoch++
	next.Rewound = next.Epoch
	next.Owner = primary
	next.Opened = true
	next.Doubted = true
	next.Lost = false
	next.Loading = false
	next.Unsound = nil
	next.Next = ""
	next.Heir = c.Heir.failed("an operator has chosen stale data")
	next.Learners = make([][]Peer, s.Shards)
	return next.withStaleFormer()
}
