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

// These are the minimum, the initial value and the maximum of a limit.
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
	// firstTuples is the number of a lane's first tuples by which it judges whether its bolt works without more.
	firstTuples = 20
	// maxSetbacks bounds the pause of the growth, which doubles with each setback.
	maxSetbacks = 8
	// forgetAfter is the number of message timeouts for which a limit must have held nothing back before its setbacks are forgotten.
	forgetAfter = 10
)

// limit is the number of tuples that a lane may have pending. Its times are those of trees.
type limit struct {
	tuples  int
	fixed   bool
	timeout time.Duration

	// firstTaken counts the first tuples that have been delivered, and firstOpen the ones that are not done.
	firstTaken, firstOpen int

	reachedAt time.Duration // when it last held a tuple back
	grownAt   time.Duration // when it last grew, or began to hold tuples back

	ackedAt       time.Duration
	timedOutAt    time.Duration
	periodAcks    int  // the acks in time during the period of ackedAt, which is as long as the timeout
	lastAcks      int  // the same for the period before
	maxPeriodAcks int  // the highest value of periodAcks
	holdsTuples   bool // the bolt has acked a tuple in time that it had kept through a silence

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

// begin replaces the initial value.
func (l *limit) begin(tuples int) {
	l.set(tuples)
	l.peak = l.tuples
}

func (l *limit) set(tuples int) {
	if !l.fixed {
		l.tuples = min(max(tuples, minPending), maxPending)
	}
}

// takeFirst reports whether a tuple that is being delivered is among the first tuples.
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

// acked notes an ack that came some time after its tuple's delivery. backlog reports whether the lane has queued tuples.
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

// ackedLate notes the ack of an earlier delivery of a tuple. After a timeout, it shows that tuples wait too long in some queue.
func (l *limit) ackedLate(now time.Duration) {
	if l.timedOutAt > 0 && now-l.timedOutAt < l.timeout {
		l.setBack(now)
	}
}

// timedOut notes the timeout of a tuple.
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

// setBack pauses the growth, unless there has been none since the last pause.
func (l *limit) setBack(now time.Duration) {
	if l.peak == 0 {
		return
	}
	l.peak = 0
	l.resumesAt = now + l.timeout<<l.setbacks
	l.setbacks = min(l.setbacks+1, maxSetbacks)
}

// mayGrow reports whether a step of growth is due, provided that the queues have been empty since grownAt.
func (l *limit) mayGrow(now time.Duration) bool {
	isReached := now-l.reachedAt <= 2*tick
	return !l.fixed && isReached && now-l.grownAt >= growEvery && now >= l.resumesAt
}

// grow takes a step of growth.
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
	case l.firstOpen > 0: // Its acks so far may be those of a filter in front of it.
		return next
	case l.holdsTuples: // Its acks lag two steps of growth behind.
		return min(next, 16*l.maxPeriodAcks)
	}
	return min(next, 4*l.maxPeriodAcks)
}
