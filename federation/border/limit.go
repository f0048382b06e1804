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
	// growEvery is the least time between two periodic increases of a lane's limit. Storm's workers report the fill of their queues at this
	// interval.
	growEvery = 5 * time.Second
	// ackGap is the time without an ack after which a bolt is assumed to need more tuples before it acks, as a window does. Its lane's
	// limit then grows faster.
	ackGap = 4 * time.Second
	// firstTuples is how many of a lane's first tuples are watched to see whether its bolt has begun to ack. While any of these tuples is
	// not done, the bolt may need more tuples before it acks, so the lane's limit may grow beyond what the rate of acks justifies.
	firstTuples = 20
	// maxSetbacks bounds how often the pause of a limit's growth doubles. A setback is a sign that the limit has grown too far, such as
	// many timeouts.
	maxSetbacks = 8
	// forgetAfter is the number of message timeouts for which a limit must have held no tuple back before its setbacks are forgotten, so
	// that it may grow at once.
	forgetAfter = 10
)

// limit is the number of tuples that a lane may have pending. Its times are durations since the Border's start.
type limit struct {
	tuples  int
	fixed   bool
	timeout time.Duration

	// firstTaken counts the lane's deliveries up to firstTuples, and firstOpen counts how many of these tuples are not done. While any is
	// open, the bolt may be waiting for more tuples, and the limit may grow quickly.
	firstTaken, firstOpen int

	reachedAt time.Duration // when the limit last held a tuple back
	grownAt   time.Duration // when the limit last grew or began to hold tuples back; it grows again only growEvery later

	ackedAt    time.Duration
	timedOutAt time.Duration
	// periodAcks counts the acks that came before their tuple's timeout, in the latest period that had any. A period lasts one message
	// timeout.
	periodAcks int
	// lastAcks is the previous value of periodAcks. The higher of the two counts bounds the limit's periodic growth.
	lastAcks      int
	maxPeriodAcks int  // the highest periodAcks so far; it bounds the limit of a bolt that stops acking
	holdsTuples   bool // the bolt has kept a tuple for seconds without any ack and then acked it in time, as a window does

	peak       int // the highest limit that growth has set since the last setback; falling to half of this peak is a setback
	setbacks   int
	resumesAt  time.Duration // when the limit may grow again after a setback
	isQueueing bool          // the workers' queues do not become empty, so a slow ack lowers the limit
}

// newLimit returns a lane's limit on pending tuples. It is constant if fixed is positive, and otherwise adapts to the bolt.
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

// takeFirst counts a delivery, and reports whether it is one of the lane's first few (firstTuples), whose acks show that the bolt has got
// enough tuples to work.
func (l *limit) takeFirst() bool {
	if l.firstTaken == firstTuples {
		return false
	}
	l.firstTaken++
	l.firstOpen++
	return true
}

// reached notes that the limit holds a tuple back, which is a condition for its growth. After a long time below the limit, it also forgets
// the setbacks.
func (l *limit) reached(now time.Duration) {
	idle := now - l.reachedAt
	if idle > forgetAfter*l.timeout {
		l.setbacks = 0
		l.resumesAt = min(l.resumesAt, now)
	}
	if idle > growEvery { // The limit has just begun to hold tuples back, so it may grow only after new reports of empty queues.
		l.grownAt = now
	}
	l.reachedAt = now
}

// acked adapts the limit to a timely ack. A quick ack raises it by one if backlog is set, which means that tuples wait in the lane. A slow
// ack lowers it by one while the workers' queues do not become empty. took is the time from the tuple's delivery to the ack.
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
	// Adding one for each quick ack doubles the limit in each round trip, which may double the time to an ack. An ack therefore counts as
	// quick only within a third of the message timeout.
	case took < l.timeout/3 && backlog:
		l.set(l.tuples + 1)
	case took > l.timeout/2 && l.isQueueing:
		l.set(l.tuples - 1)
	}
}

// ackedLate notes an ack that came after its tuple had been given up for another attempt. If a tuple has timed out recently, the late ack
// shows that tuples wait too long in some queue, and counts as a setback for the limit.
func (l *limit) ackedLate(now time.Duration) {
	if l.timedOutAt > 0 && now-l.timedOutAt < l.timeout {
		l.setBack(now)
	}
}

// timedOut lowers the limit by one after a tuple's timeout. It also counts a setback if the bolt has stopped acking, or the limit has
// fallen to half of the size to which it had grown.
func (l *limit) timedOut(now time.Duration) {
	l.timedOutAt = now
	l.set(l.tuples - 1)
	// A timeout counts as recent only if its tuple was delivered after the last setback's pause. An older tuple may have timed out because
	// of that pause.
	isRecent := now-l.timeout >= l.resumesAt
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

// mayGrow reports whether the limit holds tuples back and is due for its periodic increase. The caller must also check that the workers'
// queues have been empty since the last increase (grownAt).
func (l *limit) mayGrow(now time.Duration) bool {
	isReached := now-l.reachedAt <= 2*tick
	return !l.fixed && isReached && now-l.grownAt >= growEvery && now >= l.resumesAt
}

// grow is the limit's periodic increase, by up to an eighth. If the bolt has stopped acking and so seems to wait for more tuples, the limit
// grows up to fourfold.
func (l *limit) grow(now time.Duration) {
	// The bolt may have an internal queue, which its worker does not report. Tuples would time out in that queue if the limit exceeded the
	// number of acks per message timeout (Little's law), so the growth stops a little below that number.
	drained := max(l.lastAcks, l.periodAcks) * 7 / 8
	next := max(l.tuples, min(l.tuples+max(l.tuples/8, 1), drained))
	if now-l.ackedAt >= ackGap {
		next = max(next, l.sizeForWaitingBolt())
	}
	l.set(next)
	l.grownAt = now
	l.peak = max(l.peak, l.tuples)
}

// sizeForWaitingBolt returns the limit, normally four times the current one, for a bolt that has stopped acking and seems to wait for more
// tuples. A bolt that has worked before may instead be stuck, as a sink is during an outage, and must not get many more tuples than it has
// ever completed within a timeout.
func (l *limit) sizeForWaitingBolt() int {
	next := max(4*l.tuples, initialPending)
	switch {
	// The bolt still holds some of the lane's first tuples. Its acks so far may only be for tuples that a filter in front of a window has
	// dropped, so they do not bound the limit.
	case l.firstOpen > 0:
		return next
	// A bolt that holds tuples, such as a window, may ack them only after the limit has grown fourfold twice more. It therefore gets up to
	// 16 times its highest number of acks per timeout.
	case l.holdsTuples:
		return min(next, 16*l.maxPeriodAcks)
	}
	return min(next, 4*l.maxPeriodAcks)
}
