// SPDX-License-Identifier: Apache-2.0

// This file lets the sites that feed a window start together, as spouts do in one site.
//
// The workers of a new version start seconds apart in different sites, and each spout then reads the records that its source has collected. By
// their stamps, the records of the last spout would come after the others had advanced the watermark. A gateway therefore sends a channel's first
// clock only when the senders of all its streams have had time to read their records, and a merge of several channels passes nothing on before
// that (source.hasStarted). The window then gets the backlogs of all sites within its first seconds, in which it takes tuples in any order
// (the Java class WindowBacklog). After a slide, the same pause lets a site that has lost its senders deliver its buffer in order.

package border

import (
	"errors"
	"io/fs"
	"os"
	"slices"
	"time"
)

const (
	// settleTime is how long a sender is given to send its backlog, after a stream's first tuple or after a slide, before its channel sends
	// the first clock.
	settleTime = 3 * time.Second
	// idleStart is how long after the start of the site's workers a Storm stream without tuples counts as idle, so that it no longer delays
	// its channel's first clock. The wait is twice as long after an update, when its spout is likely to have a backlog.
	idleStart = 10 * time.Second
	// busyStart is how long a channel's first clock waits for a Storm stream that has no new tuples, but had tuples in an open window of
	// the earlier version. The wait is long, because that spout is more likely to be slow to start than to have become idle.
	busyStart = time.Minute
)

// isFirstStart reports whether this version of the topology has not run in this gateway before. It must be called before resume creates
// Config.Dir, whose absence it tests.
func (b *Border) isFirstStart() bool {
	_, err := os.Lstat(b.cfg.Dir)
	return errors.Is(err, fs.ErrNotExist)
}

// hasAllWorkers reports whether every worker of the assignment has reported its tasks.
func (b *Border) hasAllWorkers() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, address := range b.addresses {
		if b.workers[address] == nil {
			return false
		}
	}
	return len(b.addresses) > 0
}

// hasSettled reports whether a channel may send its first clock, which lets the merge at the other end begin. For a new version, each Storm
// stream of the channel must have sent its spout's backlog or be idle. After a slide, settleTime must have passed. workersAt is when the
// workers of a new version had started, or zero.
func (q *outboundQueue) hasSettled(isFirstStart bool, workersAt time.Time) bool {
	if !isFirstStart {
		return !q.tasks.slid || q.now() >= settleTime
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	now := stampOf(time.Now())
	var sinceWorkers time.Duration
	if !workersAt.IsZero() {
		sinceWorkers = time.Since(workersAt)
	}
	return !slices.ContainsFunc(q.ordering.awaited[q.channel], func(id streamID) bool {
		return !streamHasSettled(q.streamStats.find(id), len(q.earlier) > 0, sinceWorkers, now)
	})
}

// streamHasSettled reports whether a Storm stream of a new version has had time to send its spout's backlog or counts as idle, so that it
// no longer delays its channel's first clock. a is nil if the stream has had no tuples.
func streamHasSettled(a *streamCounter, isUpdate bool, sinceWorkers time.Duration, now stamp) bool {
	switch {
	case a == nil && isUpdate:
		return sinceWorkers >= 2*idleStart
	case a == nil:
		return sinceWorkers >= idleStart
	case a.startedAt == 0:
		return sinceWorkers >= busyStart
	}
	return now.sub(a.startedAt) >= settleTime
}

// hasStarted reports whether the tasks that send on a source have started, which a new merge waits for. The source's first clock shows the
// start. So do batches that use half of the credit, because the clock cannot arrive once the credit is used up.
func (s *source) hasStarted() bool {
	isFull := s.in != nil && s.in.bytes >= window/2
	s.started = s.started || isFull
	return s.started
}

// isStarting reports whether a new merge must still hold back all batches, because the tasks that send on an awaited source have not
// started. A merge with one source waits only after a slide or an update.
func (m *merge) isStarting(now time.Duration) bool {
	var awaited, started int
	for _, s := range m.sources {
		if !s.isAwaited(now) {
			continue
		}
		awaited++
		if s.hasStarted() {
			started++
		}
	}
	hasSeveral := awaited > 1 || m.mayHaveFormerSenders
	return hasSeveral && started < awaited
}
