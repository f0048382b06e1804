// SPDX-License-Identifier: Apache-2.0

// This file lets a new primary accept changes while it is still loading the recovered state, or writing it to its disk.
//
// The sources remain the authoritative state until the record is Opened. The primary therefore acknowledges a change only when every
// source has it, including a source on its own machine, and no working source is removed or replaced meanwhile. If the primary fails or loses
// power, the next recovery finds every acknowledged change in the sources.
//
// The permission to accept changes has an epoch of its own, and is valid only for the process that asked for it. A restarted primary
// reports the state as lost and recovers it in a new epoch, so that no number of a change is used twice.

package replica

import "slices"

// Serves reports whether the primary may accept changes although the state is not on its disk yet.
func (c Config) Serves() bool { return !c.Opened && c.Serving != 0 && c.Serving == c.Epoch }

// ServesWhileLoading reports whether the task runs although its keys may still be arriving.
func (c Config) ServesWhileLoading() bool { return c.Serves() && c.Loading }

// Members returns the hosts to which the primary sends the changes of a shard. During a recovery, these are only the sources.
func (c Config) Members(shard int) (replicas, joining, learners []Peer) {
	if !c.Opened {
		return ofShard(c.Sources, shard), nil, nil
	}
	return c.sourcesOf(shard), ofShard(c.Joining, shard), ofShard(c.Learners, shard)
}

// serve applies the report that a recovering primary has the state in memory: it begins an epoch in which that primary may commit through
// the sources. It returns false if commits have to wait until the state is on that primary's disk.
//
// The first change makes stale the data of the former primary, and of any source that misses the change. That may happen only to
// supervisors that are dead or block commits, because gust does not give up a working copy before its replacement is on disk.
func (c Config) serve(s Site, loading bool) (Config, bool) {
	if c.Opened || c.Serves() || !s.isOut(c.Former) {
		return c, false
	}
	next, ok := c.withWorkingSources(s)
	next.Loading = ok && loading
	return next, ok
}

// withEligibleSources keeps a failed source from blocking a primary that commits while its keys are still arriving, and does nothing at
// other times. It lists in Eligible the sources that are dead or block commits, if every shard has another source. The primary then asks to
// go on without the failed sources. Each of the two steps begins a new epoch, but neither interrupts the transfer of the keys. The caller
// knows that the primary is alive.
func (c Config) withEligibleSources(s Site) Config {
	primary, _ := s.find(c.Owner)
	if !c.ServesWhileLoading() || primary.Unknown || c.Eligible != nil {
		return c
	}
	if !slices.ContainsFunc(slices.Concat(c.Sources...), s.isOut) {
		return c
	}
	reduced, ok := c.withWorkingSources(s)
	next := c.sized(s.Shards).withEligible(s)
	// If the other sources do not suffice, nothing changes. A primary of an older release never asks to go on without a source, so its
	// failed sources are dropped at once.
	if !ok || next.Eligible == nil {
		return reduced
	}
	next.Epoch++
	next.Serving = next.Epoch
	return next
}

// withWorkingSources begins an epoch in which a recovering primary commits through the sources that work, and makes the other sources
// stale. It returns c and false if the working sources do not suffice, or if one of them has a full disk.
func (c Config) withWorkingSources(s Site) (Config, bool) {
	out, _ := partition(slices.Concat(c.Sources...), s.isOut)
	next := c.sized(s.Shards).withStale(out).withStaleFormer()
	for i, sources := range next.Sources {
		if !c.enough(s, sources) || slices.ContainsFunc(sources, s.isFull) || slices.Contains(out, c.Owner) {
			return c, false
		}
		next.Copies[i] = without(slices.Clone(sources), c.Owner)
	}
	next.Eligible = nil
	next.Unsound = nil
	next.Epoch++
	next.Serving = next.Epoch
	return next, true
}
