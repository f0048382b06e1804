// SPDX-License-Identifier: Apache-2.0

// This file adapts a lane's limit on pending tuples. It performs no I/O.
//
// A pending tuple either waits in a queue or is held by a bolt. The limit must keep a queue so short that its tuples do not time out. It
// must not restrain a window, a join or a batching sink, which hold their tuples by design, and may ack none until they have got enough.
//
//   - A quick ack raises the limit by one. A timeout lowers it by one, and so does a slow ack while the workers report queues.
//   - While the limit holds tuples back and the queues are empty, it grows every few seconds: by an eighth, or fourfold if no acks come.
//   - A bolt may hide a queue of its own. The growth therefore pauses, for longer each time, if tuples time out in
//     numbers, or are acked after their timeout.

package border

import "time"

// These are the minimum, the initial value and the maximum of a lane's limit on pending tuples.
const (
	minPending     = 1
	initialPending = 256
	maxPending     = 4 << 20
)

const (
	// growEvery is the least time between two steps of growth. Storm's workers report their queues at this interval.
	growEvery = 5 * time.Second
	// ackGap is the time without an ack after which a bolt is taken to wait for more tuples.
	ackGap = 4 * time.Second
	// firstTuples is the number of a lane's first tuples that are watched. While any of them is not done, the bolt may need more tuples
	// before it acks, so the limit may grow without regard to the earlier acks.
	firstTuples = 20
	// maxSetbacks bounds how often the pause of a limit's growth doubles. A setback is a sign that the limit has grown too far, such as
	// many timeouts.
	maxSetbacks = 8
	// forgetAfter is the number of message timeouts for which a limit must have held nothing back before its setbacks are forgotten.
	forgetAfter = 10
)

// limit is the number of tuples that a lane may have pending. Its times are durations since the Border's start.
type limit struct {
	tuples  int
	fixed   bool
	timeout time.Duration

	// firstTaken counts the lane's deliveries up to firstTuples, and firstOpen counts how many of these first tuples are not done.
	firstTaken, firstOpen int

	reachedAt time.Duration // when the limit last held a tuple back
	grownAt   time.Duration // when the limit last grew, or began to hold tuples back

	ackedAt       time.Duration
	timedOutAt    time.Duration
	periodAcks    int  // the acks in time during the period of ackedAt, which is as long as the timeout
	lastAcks      int  // the acks in time during the previous period with acks
	maxPeriodAcks int  // the highest value of periodAcks
	holdsTuples   bool // the bolt has acked a tuple in time that it had kept through an ackGap without acks

	peak       int // the highest value of tuples that a step of growth has set since the last setback
	setbacks   int
	resumesAt  time.Duration // the end of the last pause of the growth
	isQueueing bool          // the workers report queues that do not become empty
}

// newLimit returns a limit that adapts, unless fixed is positive.
func newLimit(timeout time.Duration, fixed int) limit {
	timeout = max(timeout, time.Second)
	if fixed > 0 {
		return limit{tuples: fixed, fixed: true, timeout: timeout}
	}
	return limit{tuples: initialPending, timeout: timeout, peak: initialPending}
}

// begin sets the initial value of an adaptive limit, in place of initialPending.
func (l *limit) begin(tuples int) {
	l.set(tuples)
	l.peak = l.tuples
}

func (l *limit) set(tuples int) {
	if !l.fixed {
		l.tuples = min(max(tuples, minPending), maxPending)
	}
}

// takeFirst reports whether a tuple that is being delivered is among the lane's firstTuples, and counts the tuple if so.
func (l *limit) takeFirst() bool {
	if l.firstTaken == firstTuples {
		return false
	}
	l.firstTaken++
	l.firstOpen++
	return true
}

// reached notes that the limit holds a tuple back.
func (l *limit) reached(now time.Duration) {
	idle := now - l.reachedAt
	if idle > forgetAfter*l.timeout {
		l.setbacks = 0
		l.resumesAt = min(l.resumesAt, now)
	}
	if idle > growEvery { // Earlier reports of empty queues say nothing about these tuples.
		l.grownAt = now
	}
	l.reachedAt = now
}

// acked adapts the limit to an ack. took is the time from the tuple's delivery to the ack. backlog reports whether the lane has queued
// tuples.
func (l *limit) acked(now, took time.Duration, backlog bool) {
	if now/l.timeout != l.ackedAt/l.timeout {
		l.lastAcks = l.periodAcks
		l.periodAcks = 0
	}
	l.holdsTuples = l.holdsTuples || min(took, now-l.ackedAt) >= ackGap
	l.ackedAt = now
	l.periodAcks++
	l.maxPeriodAcks = max(l.maxPeriodAcks, l.periodAcks)
	switch {
	case took < l.timeout/3 && backlog: // This doubles the limit in each round trip, and a third leaves room for the last doubling.
		l.set(l.tuples + 1)
	case took > l.timeout/2 && l.isQueueing:
		l.set(l.tuples - 1)
	}
}

// ackedLate notes the ack of an earlier delivery of a tuple. Soon after a timeout, the late ack shows that tuples wait too long in some
// queue.
func (l *limit) ackedLate(now time.Duration) {
	if l.timedOutAt > 0 && now-l.timedOutAt < l.timeout {
		l.setBack(now)
	}
}

// timedOut lowers the limit after a tuple's timeout. It also pauses the growth if the bolt has stopped acking, or the limit has fallen to
// half of its peak.
func (l *limit) timedOut(now time.Duration) {
	l.timedOutAt = now
	l.set(l.tuples - 1)
	isRecent := now-l.timeout >= l.resumesAt // An earlier tuple may have waited for the very growth that has now resumed.
	isStuck := now-l.ackedAt >= l.timeout
	hasCollapsed := isStuck || l.tuples <= l.peak/2
	if isRecent && hasCollapsed {
		l.setBack(now)
	}
}

// setBack pauses the limit's growth, for longer after each setback. It does nothing if the limit has not grown since the last setback.
func (l *limit) setBack(now time.Duration) {
	if l.peak == 0 {
		return
	}
	l.peak = 0
	l.resumesAt = now + l.timeout<<l.setbacks
	l.setbacks = min(l.setbacks+1, maxSetbacks)
}

// mayGrow reports whether the limit holds tuples back and is due to grow. The caller must also check that the workers' queues have been
// empty since grownAt.
func (l *limit) mayGrow(now time.Duration) bool {
	isReached := now-l.reachedAt <= 2*tick
	return !l.fixed && isReached && now-l.grownAt >= growEvery && now >= l.resumesAt
}

// grow raises the limit by up to an eighth, or to sizeForWaitingBolt if that is more and the bolt has not acked for an ackGap.
func (l *limit) grow(now time.Duration) {
	// By Little's law, more tuples than are acked within a timeout would not leave a hidden queue in time.
	drained := max(l.lastAcks, l.periodAcks) * 7 / 8
	next := max(l.tuples, min(l.tuples+max(l.tuples/8, 1), drained))
	if now-l.ackedAt >= ackGap {
		next = max(next, l.sizeForWaitingBolt())
	}
	l.set(next)
	l.grownAt = now
	l.peak = max(l.peak, l.tuples)
}

// sizeForWaitingBolt returns the limit for a bolt that seems to wait for more tuples. A bolt that has worked before may instead be stuck, as a sink is
// during an outage, and must not get many more tuples than it has ever completed within a timeout.
func (l *limit) sizeForWaitingBolt() int {
	next := max(4*l.tuples, initialPending)
	switch {
	case l.firstOpen > 0: // The acks so far may come from a filter in front of the bolt.
		return next
	case l.holdsTuples: // The bolt's acks lag two steps of growth behind.
		return min(next, 16*l.maxPeriodAcks)
	}
	return min(next, 4*l.maxPeriodAcks)
}
