// SPDX-License-Identifier: Apache-2.0

// This file keeps a cycle through several sites from deadlocking.
//
// A Java bolt takes no input while its output is under back-pressure, so a cycle stops once all of its queues are full. Within one cluster,
// topology.max.spout.pending prevents the deadlock, because it counts the tuples that go round. Between sites the limit does not help,
// because a tree ends at the border. The borders therefore use bubble flow control, in which a tuple needs more free space to enter a cycle
// than to go on in it:
//
//   - A channel to a bolt of a cycle is congested when its buffer is above Config.Buffer. While any site has a congested channel, all borders
//     withhold the acks of the spouts that feed a cycle, which then stop at their limit of pending tuples.
//   - The tuples that are already under way are acked as usual, and cause back-pressure only above a further headroom.
//
// A channel without a stream to its receiver gets ordinary back-pressure, so the headroom is still free after an outage. Tuples that
// multiply, or spouts without a limit, can use the headroom up. Nimbus then reports the problem border-deadlock.

package border

import (
	"slices"

	"github.com/gust-stream/gust/federation/multisite"
)

// minHeadroom is the least number of bytes by which a buffer on a cycle of bolts may exceed Config.Buffer without back-pressure, so that
// the tuples in the cycle keep moving. The headroom equals Config.Buffer if that is larger, because an entire buffer may be waiting to
// enter the cycle.
const minHeadroom = 64 << 20

// cycleRole says whether a bolt is on a cycle that crosses sites or feeds one, which decides how its channels avoid a deadlock.
type cycleRole struct {
	// on is true if the bolt is a part of a cycle. feeds is true if the bolt's tuples can reach a cycle whose spouts all have a limit of
	// pending tuples, and so can be stopped.
	on, feeds bool
}

// cycleRolesOf returns whether each component is on a cycle that crosses sites or feeds one, keyed by its first task. The map is empty if
// no cycle crosses sites.
func cycleRolesOf(s multisite.Record) map[int32]cycleRole {
	roles := map[int32]cycleRole{}
	for _, cycle := range s.CrossingCycles() {
		for _, c := range s.Plan.Components {
			role := roles[c.First]
			role.on = role.on || slices.Contains(cycle.Bolts, c.ID)
			role.feeds = role.feeds || slices.Contains(cycle.Fed, c.ID)
			roles[c.First] = role
		}
	}
	return roles
}

// checkCongestion runs once a tick, and notes whether any site has a full buffer on a cycle of bolts. The spouts that feed cycles then get
// no acks.
func (b *Border) checkCongestion() {
	if len(b.cycleRoles) == 0 {
		return
	}
	here := slices.ContainsFunc(b.allQueues(), func(q *outboundQueue) bool {
		q.mu.Lock()
		defer q.mu.Unlock()
		return q.flow.Congested
	})
	b.congested.Store(here || b.cfg.Congested != nil && b.cfg.Congested())
}

// headroom returns how far the buffer may exceed Config.Buffer without back-pressure, so that a cycle of bolts does not deadlock. It is 0
// for a channel that is on no cycle or may shed.
func (q *outboundQueue) headroom() int64 {
	if !q.cycleRoles[q.channel.Bolt].on || q.channel.Shed > 0 {
		return 0
	}
	return max(q.cfg.Buffer, minHeadroom)
}

// ackUnlessEntering acks anchors, and returns the anchors that have to wait. An anchor waits if its acker cannot take a message. While a
// buffer on a cycle of bolts is full, the anchors of local spouts' tuples that feed a cycle wait too, which stops these spouts.
func (q *outboundQueue) ackUnlessEntering(anchors []anchor) []anchor {
	if !q.congested.Load() || !q.cycleRoles[q.channel.Bolt].feeds {
		return q.ack(anchors)
	}
	q.Border.mu.Lock()
	defer q.Border.mu.Unlock()
	var underWay []anchor
	withheld := anchors[:0]
	for _, a := range anchors {
		if q.trees.isIncomingRoot(a.root) {
			underWay = append(underWay, a)
		} else {
			withheld = append(withheld, a)
		}
	}
	return append(withheld, q.ackLocked(underWay)...)
}
