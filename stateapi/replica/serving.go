// SPDX-License-Identifier: Apache-2.0

// This file lets a new primary accept changes while it is still loading the recovered state, or writing it to its disk.
//
// The sources remain the authoritative state until the record is Opened. The primary therefore acknowledges a change only when every
// source has it, including a source on its own machine, and no live source is removed or replaced meanwhile. If the primary fails or loses
// power, the next recovery finds every acknowledged change in the sources.
//
// The permission has an epoch of its own, and is valid only for the process that asked for it. A restarted primary reports the state as
// lost and recovers it in a new epoch, so that no number of a change is used twice.

package replica

import "slices"

// Serves reports whether the primary may accept changes although the state is not on its disk yet.
func (c Config) Serves() bool { return !c.Opened && c.Serving != 0 && c.Serving == c.Epoch }

// ServesWhileLoading reports whether the task runs although its keys may still be arriving.
func (c Config) ServesWhileLoading() bool { return c.Serves() && c.Loading }

// Members returns the hosts to which the primary sends the changes of a shard.
func (c Config) Members(shard int) (replicas, joining, learners []Peer) {
	of := func(lists [][]Peer) []Peer {
		if shard >= len(lists) {
			return nil
		}
		return lists[shard]
	}
	if !c.Opened {
		return of(c.Sources), nil, nil
	}
	return of(c.Copies), of(c.Joining), of(c.Learners)
}

// serve applies the report that a new primary has the state in memory. It returns false if commits have to wait for that primary's disk.
//
// The first change outdates the data of the former primary and of any source that misses it, so the record stops naming them. It does that
// only to supervisors that are dead, because gust must not give up a complete copy before its replacement is on disk.
func (c Config) serve(s Site, loading bool) (Config, bool) {
	if c.Opened || c.Serves() || s.alive(c.Former) {
		return c, false
	}
	next, ok := c.withLiveSources(s)
	next.Loading = ok && loading
	return next, ok
}

// withoutLostSources drops the dead sources of a load that is in use, if every shard has another, so that commits go on. The primary keeps
// its load across the new epoch. The caller knows that the primary is alive.
func (c Config) withoutLostSources(s Site) Config {
	if !c.ServesWhileLoading() {
		return c
	}
	if !slices.ContainsFunc(slices.Concat(c.Sources...), func(p Peer) bool { return !s.alive(p) }) {
		return c
	}
	next, _ := c.withLiveSources(s)
	return next
}

// withLiveSources begins an epoch in which the primary commits through the sources that are alive. It returns c and false if those do not
// suffice.
func (c Config) withLiveSources(s Site) (Config, bool) {
	next := c.sized(s.Shards)
	dead := func(p Peer) bool { return !s.alive(p) }
	full := func(p Peer) bool { return !s.canHost(p) }
	for i := range next.Sources {
		next.Sources[i] = slices.DeleteFunc(next.Sources[i], dead)
		next.Copies[i] = slices.DeleteFunc(next.Copies[i], dead)
		if !c.enough(s, next.Sources[i]) || slices.ContainsFunc(next.Sources[i], full) {
			return c, false
		}
	}
	next.Epoch++
	next.Serving = next.Epoch
	next.Former = ""
	return next, true
}
