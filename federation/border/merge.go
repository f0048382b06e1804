// SPDX-License-Identifier: Apache-2.0

// This file delivers the batches that lead to an event-time window in the order in which they entered their gateways. It performs no I/O.
//
// Storm's window drops a tuple that is later than its lag, and a broken link makes a whole site late. A merge therefore passes a batch on only
// when every awaited channel has passed its stamp, with a batch or with its clock (stamps.go). The window then sees the interleaving that it would
// have seen in one site, whatever its timestamps are. multisite.Merge says which channels belong together.
//
// While a merge waits, the window cannot ack what it holds. The timeouts of the held tuples are extended by the waiting time, or the tuples
// would be delivered again and count twice. The same holds while the topology is inactive, when no spout would replay them in one site. An
// update would otherwise lose them: the old window acks a second copy as late, and is stopped before it has emitted the first.

package border

import (
	"cmp"
	"math"
	"slices"
	"time"
)

const (
	// Bolts in front of a window turn a quick replay into disorder. A merge with bolts in front of its window is therefore paced: it runs
	// at most maxSpeed times as fast as its stamps, with a burst of maxBurst, and lets none of its lanes get more than maxSpread ahead. A
	// longer pause between two stamps counts as maxSpread.
	maxSpeed  = 15
	maxBurst  = 2 * maxSpeed * tick
	maxSpread = time.Second
	// extendEvery is how much waiting time a merge accumulates before it extends the timeouts of its pending tuples.
	extendEvery = 500 * time.Millisecond
	// skewPeriod is the time over which a source's clock is compared with this gateway's clock.
	skewPeriod = 10 * time.Second
)

// merge delivers the batches of the channels that lead to a connected set of event-time windows, in the order of their stamps. Border.mu
// guards it, and its times are durations since the Border's start.
type merge struct {
	windows []string
	sources []*source
	// waitLimit is how long a silent source is awaited, or 0 for no limit.
	waitLimit time.Duration
	// isPaced is set if tuples pass from one of the merge's bolts to another. maxSpeed then limits the speed of a replay.
	isPaced bool
	// mayHaveFormerSenders is set after a slide or an update, when a site that no longer runs a sender may still have buffered tuples for
	// the merge.
	mayHaveFormerSenders bool
	// versionBegan is when a new version has started in this gateway. It is zero otherwise, and once the merge has started.
	versionBegan stamp

	lastStamp stamp         // of the last batch that was passed on
	budget    time.Duration // how far the stamps may advance now, if isPaced
	polledAt  time.Duration
	frontier  stamp         // the stamp that all awaited sources had passed at polledAt
	lost      time.Duration // the waiting time by which no timeout has been extended yet
	renewedAt time.Duration // when the ackers were last told to keep the trees
	renewals  []ref         // the tuples whose ackers have yet to get a timeout reset
}

// source is one channel of a merge.
type source struct {
	channel
	merge *merge
	in    *receiver // nil until the channel's first stream
	// isPlaced is set if the placement has a task that sends on the channel. Other channels only have tuples from before a slide or an
	// update.
	isPlaced bool
	// isClockless is set if the sending gateway sends no clock on the channel.
	isClockless bool
	// started is set by the channel's first clock, or once its batches use half of the credit; see start.go.
	started bool

	staged  []*batch // the batches that have not been passed on
	passed  stamp    // no later batch has an earlier stamp
	heardAt time.Duration
	// unstampedAt is when the last batch without a stamp arrived, or 0.
	unstampedAt time.Duration
	skew        skew
}

// skew estimates how far a source's clock is ahead. A clock arrives late but never early, so the greatest difference is the best estimate.
type skew struct {
	ahead    time.Duration // the result of the last period
	greatest time.Duration
	began    time.Duration
	samples  int
}

func (k *skew) note(difference, now time.Duration) {
	if k.samples == 0 {
		k.began = now
		k.greatest = difference
	}
	k.samples++
	k.greatest = max(k.greatest, difference)
	if now-k.began < skewPeriod {
		return
	}
	if k.samples > int(skewPeriod/tick/2) { // With fewer samples, the channel had a backlog.
		k.ahead = k.greatest
	}
	k.samples = 0
}

// noteStamp records that the source has just sent a batch or a clock with the stamp at.
func (s *source) noteStamp(at stamp, now time.Duration) {
	s.passed = max(s.passed, at)
	s.heardAt = now
}

// stage holds a received batch until the merge passes it on in the order of the stamps.
func (s *source) stage(b *batch, now time.Duration) {
	s.noteStamp(b.stamp, now)
	if b.open == 0 {
		return
	}
	if b.stamp == 0 {
		s.unstampedAt = now
	}
	s.staged = append(s.staged, b)
}

// restart forgets what a source has sent, because its gateway sends all unreleased batches again.
func (s *source) restart() {
	s.staged = nil
	s.passed = 0
}

// isExpected reports whether the merge can expect a source's clock.
func (s *source) isExpected() bool { return s.isPlaced && !s.isClockless }

// isGivenUp reports whether a source has been silent for longer than the topology allows.
func (s *source) isGivenUp(now time.Duration) bool {
	return s.merge.waitLimit > 0 && now-s.heardAt >= s.merge.waitLimit
}

func (s *source) isAwaited(now time.Duration) bool { return s.isExpected() && !s.isGivenUp(now) }

// isAwaitedForever reports whether the merge waits for a source without a time limit, so that nothing may overtake the source's tuples. s
// may be nil.
func (s *source) isAwaitedForever() bool { return s != nil && s.isExpected() && s.merge.waitLimit == 0 }

// isDrained reports whether a source has no stream, or everything that it has sent has been delivered. A source that is not drained may be
// silent only because it has run out of credit.
func (s *source) isDrained() bool {
	return s.in == nil || !s.in.connected || s.in.delivered >= s.in.received
}

// earliest returns the source of the staged batch with the earliest stamp, if no awaited source can still send an earlier batch. Otherwise
// it returns nil.
func (m *merge) earliest(now time.Duration) (first *source) {
	bound := stamp(math.MaxInt64)
	for _, s := range m.sources {
		switch {
		case len(s.staged) == 0 && s.isAwaited(now):
			bound = min(bound, s.passed)
		case len(s.staged) == 0:
		case first == nil, s.staged[0].stamp < first.staged[0].stamp:
			first = s
		}
	}
	if first == nil || first.staged[0].stamp > bound {
		return nil
	}
	return first
}

// release moves the staged batches that no awaited source can still precede to the lanes of their tasks, as fast as the pacing allows. It
// reports whether it has moved a batch.
func (m *merge) release(all *tasks, t *trees, now time.Duration) (released bool) {
	if m.isStarting(now) {
		return false
	}
	if m.versionBegan != 0 && !m.isPaced {
		defer m.interleave(t, m.stagedTimes(all, m.versionBegan))
		m.versionBegan = 0
	}
	oldest := m.oldestQueued(t)
	for s := m.earliest(now); s != nil; s = m.earliest(now) {
		b := s.staged[0]
		if m.isPaced && b.stamp != 0 {
			oldest = min(oldest, b.stamp)
			if m.budget <= 0 || b.stamp > oldest.add(maxSpread) {
				break
			}
			m.budget -= min(max(b.stamp.sub(m.lastStamp), 0), maxSpread)
			m.lastStamp = b.stamp
		}
		s.staged[0] = nil
		s.staged = s.staged[1:]
		t.enqueue(b)
		released = true
	}
	return released
}

// oldestQueued returns the earliest stamp at the head of one of a paced merge's lanes.
func (m *merge) oldestQueued(t *trees) stamp {
	oldest := stamp(math.MaxInt64)
	if !m.isPaced {
		return oldest
	}
	for _, task := range t.busy {
		l := &t.lanes[task]
		if l.head == len(l.queue) {
			continue
		}
		if b := l.queue[l.head].batch; b.stamp != 0 && b.from.source != nil && b.from.source.merge == m {
			oldest = min(oldest, b.stamp)
		}
	}
	return oldest
}

// restoreOrder restores the order of stamps in a lane's queue, after tuples have been put at its front to be delivered again. first is the
// number of these tuples.
func restoreOrder(queue []ref, first int) {
	byStamp := func(a, b ref) int { return cmp.Compare(a.batch.stamp, b.batch.stamp) }
	newest := slices.MaxFunc(queue[:first], byStamp)
	end := first
	for end < len(queue) && byStamp(queue[end], newest) < 0 {
		end++
	}
	slices.SortStableFunc(queue[:end], byStamp)
}

// poll runs once a tick. It refills the pacing budget, and extends the timeouts by the time that the merge has waited.
func (m *merge) poll(timeout, now time.Duration, isInactive bool) {
	elapsed := now - m.polledAt
	m.polledAt = now
	m.budget = min(m.budget+maxSpeed*elapsed, maxBurst)
	frontier := stamp(math.MaxInt64)
	for _, s := range m.sources {
		if !s.isDrained() {
			s.heardAt = now
		} else if s.isAwaited(now) {
			frontier = min(frontier, s.passed)
		}
	}
	before := m.frontier
	m.frontier = frontier
	if isInactive {
		m.lost += elapsed
	} else if max(frontier, before) < math.MaxInt64 { // Otherwise the merge does not wait, or has just begun to.
		m.lost = max(m.lost+elapsed-max(frontier.sub(before), 0), 0)
	}
	if m.lost < extendEvery {
		return
	}
	// An acker keeps a tree for at least two timeouts.
	renews := now-m.renewedAt >= timeout/2 && len(m.renewals) == 0
	if renews {
		m.renewedAt = now
	}
	m.extend(m.lost, renews)
	m.lost = 0
}

// extend postpones the timeouts of the pending tuples. With renews, it also lists the tuples in renewals, so that their ackers are told to
// keep their trees.
func (m *merge) extend(by time.Duration, renews bool) {
	for _, s := range m.sources {
		if s.in == nil {
			continue
		}
		for _, b := range s.in.batches {
			for i := 0; b.open > b.undelivered && i < len(b.tuples); i++ {
				if b.tuples[i].stage != pending {
					continue
				}
				b.tuples[i].due += by
				if renews {
					m.renewals = append(m.renewals, ref{b, i})
				}
			}
		}
	}
}
