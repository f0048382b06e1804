// SPDX-License-Identifier: Apache-2.0

// This file lets commits go on without a replica host that is dead or blocks them, without giving up the host's data.
//
// Nimbus detects each failure after a delay, so the primary may be lost too although it still counts as alive. The host may then have the
// only copy. Its replicas therefore leave the record in three steps, as in Kafka's KIP-966:
//
//  1. Nimbus moves the host from Copies to Eligible, and names learners. Commits still wait for the host, so it keeps every acknowledged
//     change, and a recovery may use it. If the host returns, Nimbus moves it back.
//  2. A primary that has to wait for the host asks to go on without it (Report.Without). Nimbus moves the host to Stale.
//  3. The host keeps a stale replica until the shard has all its replicas again (stale.go).
//
// A host whose disk is full or slow stays in Copies until its successor is complete (full.go). It skips the first step if it refuses a
// change meanwhile.

package replica

import "slices"

// ofShard returns one shard's entry of lists that are indexed by shard. It returns nil if the lists have no entry for the shard.
func ofShard(lists [][]Peer, shard int) []Peer {
	if shard >= len(lists) {
		return nil
	}
	return lists[shard]
}

// withEntry returns lists with one shard's entry replaced by hosts, and does not change its argument. It returns nil if that leaves all
// entries empty, as they usually are.
func withEntry(lists [][]Peer, shard int, hosts []Peer) [][]Peer {
	if slices.Equal(ofShard(lists, shard), hosts) {
		return lists
	}
	next := make([][]Peer, max(len(lists), shard+1))
	copy(next, lists)
	next[shard] = hosts
	if isEmpty(next) {
		return nil
	}
	return next
}

func isEmpty(lists [][]Peer) bool {
	return !slices.ContainsFunc(lists, func(hosts []Peer) bool { return len(hosts) > 0 })
}

// listsAny reports whether a host is listed for any shard.
func listsAny(lists [][]Peer, host Peer) bool {
	return slices.ContainsFunc(lists, func(hosts []Peer) bool { return slices.Contains(hosts, host) })
}

// partition returns the hosts that match and the other hosts, in new slices.
func partition(hosts []Peer, matches func(Peer) bool) (matching, others []Peer) {
	for _, host := range hosts {
		if matches(host) {
			matching = append(matching, host)
		} else {
			others = append(others, host)
		}
	}
	return matching, others
}

// isOut reports whether a supervisor is dead, or set aside because it blocks commits.
func (s Site) isOut(p Peer) bool {
	host, alive := s.find(p)
	return !alive || host.Blocking
}

// withEligible moves the replica hosts that are dead or block commits from Copies to Eligible, and moves back the hosts that work again. It
// drops the hosts that hold a conflicting history. It changes c's lists in place, so c must be a copy from Config.sized.
func (c Config) withEligible(s Site) Config {
	isRival := func(p Peer) bool {
		host, _ := s.find(p)
		return host.Rival
	}
	for i := range c.Copies {
		hosts := slices.DeleteFunc(slices.Concat(c.Copies[i], ofShard(c.Eligible, i)), isRival)
		out, working := partition(hosts, s.isOut)
		c.Copies[i] = working
		c.Eligible = withEntry(c.Eligible, i, out)
	}
	return c.forOlderPrimary(s)
}

// forOlderPrimary moves hosts to Stale at once if the primary runs an older release, which never asks to go on without them. That concerns
// the eligible hosts, and also the hosts with full disks if that release cannot replace them (Candidate.Legacy). It changes c's lists in
// place.
func (c Config) forOlderPrimary(s Site) Config {
	primary, _ := s.find(c.Owner)
	if primary.IgnoresEligible {
		c = c.withStale(slices.Concat(c.Eligible...))
	}
	if primary.Legacy && c.Opened {
		c = c.withStale(c.fullUnderLegacyPrimary(s))
	}
	return c
}

// forOpenedPrimary prepares the record with which a new primary begins to commit. It makes the eligible hosts stale unless the primary is
// known to run a release that waits for them, and stops listing the eligible and stale data that has been replaced.
func (c Config) forOpenedPrimary(s Site) Config {
	primary, alive := s.find(c.Owner)
	waits := alive && !primary.Unknown && !primary.IgnoresEligible
	if !waits {
		c = c.sized(s.Shards).withStale(slices.Concat(c.Eligible...))
	}
	return c.withoutReplacedData(s)
}

// Dispensable returns the replica hosts that the primary should now ask Nimbus to drop, because they hold up its work. A failed host that
// holds nothing up is not returned, so that the replicas of an idle state stay eligible for a recovery.
func (c Config) Dispensable(o *Primary) []Peer {
	if c.Eligible == nil && len(c.Full) == 0 {
		return nil
	}
	hosts := slices.DeleteFunc(o.refusing(), func(p Peer) bool { return !c.isBeingReplaced(p) })
	waits := slices.ContainsFunc(o.Waiting(), func(p Peer) bool { return listsAny(c.Eligible, p) })
	// Eligible hosts are also dropped before a commit waits for them if they would block other work: a round of erasure coding needs every
	// host, and a primary that is still recovering may read keys from any source.
	if waits || c.Need > 0 || c.Serves() {
		hosts = append(hosts, slices.Concat(c.Eligible...)...)
	}
	slices.Sort(hosts)
	return slices.Compact(hosts)
}

// goesOnWithout applies the primary's request to commit without some hosts, whose replicas become stale. Nimbus agrees to drop an eligible
// host that is still dead or blocking, and a full host that is being replaced. If the primary commits during its recovery, all its failed
// sources are dropped together. goesOnWithout returns false if Nimbus drops no host.
func (c Config) goesOnWithout(s Site, hosts []Peer) (Config, bool) {
	if c.Serves() && c.Eligible != nil {
		return c.withWorkingSources(s)
	}
	if !c.Opened || c.Doubted {
		return c, false
	}
	leaving, _ := partition(hosts, func(p Peer) bool {
		if listsAny(c.Eligible, p) {
			return s.isOut(p)
		}
		return s.isFull(p) && c.isBeingReplaced(p)
	})
	next := c.sized(s.Shards).withStale(leaving)
	next.Epoch++
	return next, len(leaving) > 0
}
