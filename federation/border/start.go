// SPDX-License-Identifier: Apache-2.0

// This file lets the sites that feed a window start together, as spouts do in one site.
//
// The workers of a new version start seconds apart in different sites, and each spout then reads the records that its source has collected. By
// their stamps, those of the last site would come after the others had advanced the watermark. A gateway therefore sends its first clock only
// when its senders have had time to read them, and a merge of several channels passes nothing on before that (source.hasStarted). The window
// then gets the backlogs of all sites at once (backdate.go). After a slide, the same pause lets a site that has lost its senders deliver its buffer in order.

package border

import (
	"errors"
	"io/fs"
	"os"
	"time"
)

const (
	// settleTime is how long after a channel's first tuple its clock starts.
	settleTime = 3 * time.Second
	// idleStart is how long after the start of the site's workers the clock of a channel without tuples starts.
	// It is twice as long after an update, when a source is likely to have collected records.
	idleStart = 10 * time.Second
)

// noteFirstStart reports whether this version of the topology has not run in this gateway before, and then tells the merges. It must be called
// before resume.
func (b *Border) noteFirstStart() bool {
	if _, err := os.Lstat(b.cfg.Dir); !errors.Is(err, fs.ErrNotExist) {
		return false
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	for _, m := range b.ordering.merges {
		m.versionBegan = stampOf(b.began)
	}
	return true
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

// hasSettled reports whether a channel may send its clock. workersAt is when the workers of a new version had started, or zero.
func (q *outboundQueue) hasSettled(isFirstStart bool, workersAt time.Time) bool {
	if !isFirstStart {
		return !q.tasks.slid || q.now() >= settleTime
	}
	q.mu.Lock()
	defer q.mu.Unlock()
	if q.firstTupleAt.IsZero() {
		wait := idleStart
		if len(q.earlier) > 0 {
			wait *= 2
		}
		return !workersAt.IsZero() && time.Since(workersAt) >= wait
	}
	return time.Since(q.firstTupleAt) >= settleTime
}

// hasStarted reports whether a source's senders have started. Its clock cannot arrive once its batches have used up the credit.
func (s *source) hasStarted() bool {
	isFull := s.in != nil && s.in.bytes >= window/2
	s.started = s.started || isFull
	return s.started
}

// isStarting reports whether a merge still waits for the start of one of several sources.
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
	hasSeveral := awaited > 1 || m.mayHaveFormer
	return hasSeveral && started < awaited
}
